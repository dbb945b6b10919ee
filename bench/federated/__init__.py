"""The parts of bench/run_federated.py."""
