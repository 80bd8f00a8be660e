"""Starts compose.yaml, breaks it and checks it, for scripts/test-compose."""
