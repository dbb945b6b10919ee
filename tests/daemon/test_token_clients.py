#!/usr/bin/env python3
"""test_token_clients.py: the influx client and Prometheus use named tokens.

Usage: test_token_clients.py BUILD [CASE...]. Prints TAP.
"""

import os
import shutil
import subprocess
import sys

from harness import HANG_LIMIT_S, free_ports, main
from token_site import TokenSite, create, token_command


def influx(site, token, text):
    words = "-host", "127.0.0.1", "-port", str(site.port), "-database", "plant"
    login = "-username", "any", "-password", token
    done = subprocess.run(
        ["influx", *words, *login, "-format", "csv", "-execute", text],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        env={**os.environ, "HOME": str(site.node.folder)},
        timeout=HANG_LIMIT_S,
        check=False,
    )
    return done.stdout


def influx_client_has_the_rights_of_its_token(node):
    site = TokenSite(node)
    writer, reader, admin = (
        create(node, role, role, "--database", "plant")
        for role in ("write", "read", "full")
    )
    assert site.put(None, "vault v=7", "bank").status == 204
    assert influx(site, writer, "INSERT oven v=21.5 1700000000000000000") == ""
    assert "can only add rows" in influx(site, writer, "SELECT * FROM oven")
    assert influx(site, reader, "SELECT * FROM /.*/").split() == [
        "name,time,v",
        "oven,1700000000000000000,21.5",
    ]
    assert influx(site, reader, "SHOW DATABASES").split()[1:] == ["databases,plant"]
    assert "read-only" in influx(site, reader, "INSERT oven v=1")
    assert "limited to other" in influx(site, admin, "DROP DATABASE bank")
    assert "ERR" not in influx(site, admin, "DROP MEASUREMENT oven")
    assert site.values(None, "SHOW MEASUREMENTS", db="") == [["vault"]]
    assert token_command(node, "revoke", "read").returncode == 0
    assert "revoked" in influx(site, reader, "SHOW DATABASES")


def prometheus_scrapes_and_writes_within_its_scopes(node):
    site = TokenSite(node)
    assert site.put(None, "oven v=1").status == 204
    assert site.put(None, "vault v=1", "bank").status == 204
    scraper = create(node, "scraper", "read", "--database", "plant")
    writer = create(node, "prometheus", "write", "--database", "metrics")
    (port,) = free_ports(1)
    (node.folder / "prometheus.yml").write_text(f"""
global: {{scrape_interval: 1s}}
scrape_configs:
  - job_name: qresd
    authorization: {{credentials: {scraper}}}
    static_configs: [targets: ["127.0.0.1:{site.port}"]]
remote_write:
  - url: http://127.0.0.1:{site.port}/api/v1/prom/write?db=metrics
    basic_auth: {{username: any, password: {writer}}}
    queue_config: {{batch_send_deadline: 100ms, max_shards: 1}}
""")
    command = "prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb"
    with (node.folder / "prometheus.log").open("w") as log:
        words = [*command.split(), f"--web.listen-address=127.0.0.1:{port}"]
        node.started.append(subprocess.Popen(words, cwd=node.folder, stderr=log))

    def has_scrape(value):
        text = f"SELECT value FROM up WHERE value = {value}"
        return site.query(None, text, db="metrics").text.count("values")

    node.wait_for(lambda: has_scrape(1))
    assert token_command(node, "revoke", "scraper").returncode == 0
    node.wait_for(lambda: has_scrape(0))
    text = 'SHOW TAG VALUES WITH KEY = "stream"'
    assert {name for _, name in site.values(None, text, db="metrics")} == {"oven"}
    assert site.writer("prometheus")["series"] > 5


CASES = (
    influx_client_has_the_rights_of_its_token,
    prometheus_scrapes_and_writes_within_its_scopes,
)

if __name__ == "__main__":
    if not (shutil.which("influx") and shutil.which("prometheus")):
        print("SKIPPED: requires influx and prometheus")
        sys.exit(77)
    sys.exit(main(CASES))
