"""Raw Kafka requests, for cases that client libraries cannot produce."""
