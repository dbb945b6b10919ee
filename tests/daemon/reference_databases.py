"""reference_databases.py: InfluxDB and VictoriaMetrics as peers of the recorder."""

import sys

from harness import ROOT, free_ports

sys.path.insert(0, str(ROOT / "bench"))

import ingest_servers
from ingest_servers import InfluxDB, VictoriaMetrics

__all__ = ["InfluxDB", "VictoriaMetrics"]

# A parallel test could take a port that the system chose before the server binds it.
ingest_servers.free_port = lambda: free_ports(1)[0]
