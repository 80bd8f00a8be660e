"""The dashboard, a browser, metrics and alert receivers."""
