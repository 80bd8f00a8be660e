"""Third-party servers and tools: Apache Kafka, object stores and PostgreSQL."""
