"""__init__.py: the parts of bench/run_federated.py."""
