"""Load generators, resource usage and benchmark reports."""
