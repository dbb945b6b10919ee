"""__init__.py: the codecs, inputs and reports of run_peers.py."""
