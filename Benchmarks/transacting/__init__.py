"""The parts of Benchmarks/transactions."""
