"""No single point of failure: three hosts, each with a broker, a platform and a database."""
