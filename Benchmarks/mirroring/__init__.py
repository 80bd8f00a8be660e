"""The benchmark of mirrors. `Benchmarks/mirror` runs it."""
