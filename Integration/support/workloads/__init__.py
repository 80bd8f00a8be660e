"""Producers and consumers built on third-party Kafka clients."""
