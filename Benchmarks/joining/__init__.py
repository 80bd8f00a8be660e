"""The parts of Benchmarks/groups."""
