"""Fault injection: full disks, power failures and network partitions."""
