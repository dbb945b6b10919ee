"""__init__.py: the parts of run_interfaces.py."""
