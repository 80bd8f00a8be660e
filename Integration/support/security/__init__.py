"""Certificates, tokens and brokers that require them."""
