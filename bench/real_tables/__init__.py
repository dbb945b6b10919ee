"""__init__.py: the modules of run_real_tables.py."""
