#!/usr/bin/env python3
"""test_contacts.py: members find each other by host name, and after they move.

Usage: test_contacts.py BUILD [CASE...]. Prints TAP. hosts_file.c is the resolver.
"""

import os
import signal
import sys
from pathlib import Path

from committee_swarm import CommitteeSwarm
from harness import BUILD, NAMES, free_ports, swarm_directory, tap, wait_until
from preload_library import named_library
from recorder_fixture import preload_variables
from recorder_group import RecorderGroup
from test_swarm_create import save_model

HUB = "hub.test"


class NamedSwarm(CommitteeSwarm):
    """Members talk directly. The join files give member 1 by the name HUB."""

    __exit__ = RecorderGroup.__exit__

    def __init__(self, directory, *creation):
        directory.mkdir()
        RecorderGroup.__init__(self, BUILD, directory)
        self.numbers, self.udp, self.http = (1, 2), free_ports(4), {}
        self.host = "127.0.0.1"
        self.skip_syncs()
        self.preloads.append(named_library("hosts_file"))
        self.environment |= preload_variables(self.preloads[-1])
        creation = creation or (
            "create",
            "--members=2",
            "--bits=64",
            *save_model(directory, 1),
        )
        done = self.run(
            "qres",
            "swarm",
            *creation,
            "fleet",
            "--round=1",
            f"--contacts={HUB}:{self.udp[0]}",
            check=True,
        )
        assert f"warning: cannot resolve contact {HUB}" in done.stderr

    def check_step(self, applied):
        model = self.step({number: [applied] for number in self.members})
        assert model["applied_steps"] == applied, model


def a_name_is_resolved_late_and_again(directory):
    with NamedSwarm(directory) as swarm:
        swarm.start(1)
        swarm.start(2)
        swarm.recorders[2].wait_for_log(f"cannot resolve contact {HUB}")
        assert f"no answer from {HUB}:" in swarm.qres(
            "node", "status", "--state=state2"
        )
        (directory / HUB).write_text("127.0.0.1")
        swarm.check_step(1)
        swarm.stop_all()
        swarm.host = "127.0.0.3"
        swarm.start(2)
        swarm.start(1)
        (directory / HUB).write_text("127.0.0.2 127.0.0.3")
        swarm.check_step(2)


def a_name_may_have_an_ipv6_address(directory):
    with NamedSwarm(directory) as swarm:
        (directory / HUB).write_text("::1")
        swarm.start(2)
        swarm.recorders[2].wait_for_log("listens only on IPv4")
        swarm.stop(2)
        interfaces = Path("/proc/net/if_inet6")
        if not interfaces.exists() or " lo" not in interfaces.read_text():
            raise tap.Skip("no IPv6 on loopback")
        swarm.host = "[::1]"
        swarm.start_all()
        swarm.check_step(1)


def a_hanging_lookup_delays_no_step_reload_or_stop(directory):
    with NamedSwarm(directory) as swarm:
        os.mkfifo(directory / HUB)
        config = directory / "qresd.conf"
        config.touch()
        swarm.start(1)
        swarm.start(2, "--config", str(config), port=swarm.udp[3])
        config.write_text(f"contacts = {HUB}:{swarm.udp[0]},127.0.0.1:{swarm.udp[0]}\n")
        swarm.members[2].send_signal(signal.SIGHUP)
        wait_until(lambda: swarm.policy(1)["current"], "member 2")
        swarm.check_step(1)


def gossiping_nodes_are_added_after_the_contact_moved(directory):
    with NamedSwarm(directory, "init", "--nodes=1") as swarm:
        (directory / "new.test").write_text("127.0.0.1")
        swarm.qres("swarm", "add", "fleet", f"--contacts=new.test:{swarm.udp[0]}")
        swarm.qres("swarm", "add", "fleet")
        swarm.qres(
            "swarm",
            "replace",
            "fleet/node-02.join",
            f"--contacts=127.0.0.1:{swarm.udp[2]}",
        )
        swarm.start(1)
        for number in (3, 4):
            swarm.start(number)
            wait_until(lambda n=number: swarm.metric(n, "qres_peers"), "a link")


CASES = [
    a_name_is_resolved_late_and_again,
    a_name_may_have_an_ipv6_address,
    a_hanging_lookup_delays_no_step_reload_or_stop,
    gossiping_nodes_are_added_after_the_contact_moved,
]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory, parallel=4))
