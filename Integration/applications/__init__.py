"""Other projects' applications with exactly-once results, under faults. `scripts/test-applications` runs them."""
