"""Clients, processes and test data for the social platform."""
