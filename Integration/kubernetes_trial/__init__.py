"""The chart on a real Kubernetes: see scripts/test-kubernetes."""
