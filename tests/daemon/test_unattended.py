#!/usr/bin/env python3
"""test_unattended.py: a fleet trains for 1,000 steps through faults, and names them.

Usage: test_unattended.py BUILD. Prints TAP. It runs in real time, for about 20
minutes, and requires the right to create network namespaces.

Each member has a namespace, with a recorder and the loop of the training guide. The
test causes faults and restarts a killed recorder, as a service manager would. It never
restarts a script, and the one that hangs does so to the end.
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import time
from contextlib import ExitStack

import swarm_package
from harness import BUILD, NAMES, read_statuses, swarm_directory, tap, wait_until

STEPS = 1000
OUTAGE_S = 600
RESTART_S = 5  # RestartSec of qresd.service
NAMING_S = 300
ALWAYS_ON = 5
NODES = range(1, 8)
# Nodes 1 and 2 have no fault, and at least one more always-on member works.
KILLED, BAD_UPLINK, CUT_SEAT, CUT_GUEST, HUNG = 3, 4, 5, 6, 7

# Each step takes at least 0.7 s, so the outages end before the training does.
SCRIPT = f"""
import os, time
import numpy as np
import qres

member = int(os.environ["QRES_MEMBER"])
x = np.random.default_rng(member).normal(size=(60, 200))
y = x @ np.linspace(-1, 1, 200)

swarm = qres.Swarm()
model = swarm.join()
for step in swarm.steps({STEPS}):
    loss = np.mean((x @ model["w"] - y) ** 2)
    for _ in range(10):
        model["w"] -= 0.1 * x.T @ (x @ model["w"] - y) / len(y)
    time.sleep(86400 if os.path.exists(f"hang{{member + 1}}") else 0.7)
    model = swarm.average(model, loss=loss, examples=len(y))
print("error", np.abs(model["w"] - np.linspace(-1, 1, 200)).max())
"""


def run(*words, **options):
    done = subprocess.run([*map(str, words)], text=True, capture_output=True, **options)
    assert done.returncode == 0, done
    return done.stdout


class Fleet:
    """Namespace 0 holds the bridge, and the others hold the nodes."""

    def __init__(self, directory, stack):
        self.directory, self.stack = directory, stack
        self.recorders, self.scripts = {}, {}
        self.connect()
        directory.mkdir()
        swarm_package.install(directory)
        (directory / "train.py").write_text(SCRIPT)
        (directory / "hook").write_text('file=$1; shift; echo "$@" >>"$file"\n')
        python = swarm_package.find_python()
        run(python, "-c", "import numpy as np; np.savez('initial', w=np.zeros(200))",
            cwd=directory)
        run(BUILD / "qres", "swarm", "create", "fleet", "--members", len(NODES),
            "--always-on", ALWAYS_ON, "--model", "initial.npz", "--round", 1,
            "--early-steps", "--contacts", "192.0.2.1:7300,192.0.2.2:7300",
            cwd=directory)
        for node in NODES:
            (directory / f"events{node}").touch()
            self.start_recorder(node)
        for node in NODES:
            self.scripts[node] = self.start(
                node, "script", "env", f"QRES_MEMBER={node - 1}", "OMP_NUM_THREADS=1",
                python, "-u", "train.py")

    def space(self, node):
        return f"qres-test-{os.getpid()}-{node}"

    def ip(self, node, words):
        run("ip", "-n", self.space(node), *words.split())

    def connect(self):
        if not (shutil.which("ip") and shutil.which("tc")):
            raise tap.Skip("requires ip and tc; install iproute2")
        for node in 0, *NODES:
            added = subprocess.run(["ip", "netns", "add", self.space(node)], text=True,
                                   capture_output=True)
            if added.returncode != 0:
                raise tap.Skip(f"no network namespaces: {added.stderr.strip()}")
            self.stack.callback(run, "ip", "netns", "delete", self.space(node))
        self.ip(0, "link add name hub up type bridge")
        for node in NODES:
            self.ip(0, f"link add name port{node} up master hub type veth "
                    f"peer name eth0 netns {self.space(node)}")
            self.ip(node, f"address add 192.0.2.{node}/24 dev eth0")
            self.ip(node, "link set dev eth0 up")
            self.ip(node, "link set dev lo up")

    def start(self, node, name, *words):
        with (self.directory / f"{name}{node}.log").open("a") as log:
            process = subprocess.Popen(
                ["ip", "netns", "exec", self.space(node), *words], cwd=self.directory,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def start_recorder(self, node):
        self.recorders[node] = self.start(
            node, "recorder", BUILD / "qresd", "--join", f"fleet/node-0{node}.join",
            "--state", f"state{node}", "--listen", f"192.0.2.{node}:7300",
            "--http", "127.0.0.1:7380", "--exec", f"/bin/sh hook events{node}")
        wait_until(lambda: self.status(node), lambda: self.read(f"recorder{node}.log"))

    def set_cut(self, node, is_cut):
        self.ip(0, f"link set dev port{node} {'nomaster' if is_cut else 'master hub'}")

    def tc(self, node, words):
        run("tc", "-n", self.space(node), "qdisc", *words.split())

    def read(self, name):
        return (self.directory / name).read_text()

    def status(self, node):
        statuses = read_statuses(self.directory / f"state{node}")
        return statuses[0].get("node") if statuses else None

    def applied_steps(self, node=1):
        return self.status(node)["committee"]["applied_steps"]

    def check(self, node):
        return subprocess.run(
            [BUILD / "qres", "node", "status", "--check", "--state", f"state{node}"],
            cwd=self.directory, text=True, capture_output=True)

    def wait(self, condition, what, limit_s=NAMING_S):
        """No script may fail meanwhile."""
        end_s = time.monotonic() + limit_s
        while not condition():
            for node, script in self.scripts.items():
                assert not script.poll(), self.read(f"script{node}.log")
            assert time.monotonic() < end_s, (
                what, [self.check(node).stdout for node in NODES])
            time.sleep(1)
        print(f"# step {self.applied_steps()}: {what}", flush=True)

    def expect_named(self, node, text):
        """Both healthy members name the node in their status, events and log."""
        text = f"the models leave out node {node}: {text}"
        self.wait(lambda: all(
            text in self.check(n).stdout and text in self.read(f"events{n}")
            and text in self.read(f"recorder{n}.log") for n in (1, 2)), text)

    def expect_stalled(self, node, text):
        self.wait(lambda: text in self.check(node).stdout and text in self.read(
            f"events{node}"), f"node {node} reports: {text}")
        assert self.check(node).returncode == 1

    def expect_recovered(self, node):
        first_step = self.status(1)["vector"]["model"]["step"]
        self.wait(lambda: self.check(node).returncode == 0 and not any(
            f"leave out node {node}" in self.check(n).stdout for n in (1, 2))
            and (self.status(node)["spoken"] or 0) > first_step,
            f"node {node} contributes again")


def cause_faults(fleet):
    fleet.wait(lambda: fleet.applied_steps() >= 20, "all members train")
    for node in CUT_SEAT, CUT_GUEST:
        fleet.set_cut(node, True)
    outage_end_s = time.monotonic() + OUTAGE_S
    (fleet.directory / f"hang{HUNG}").touch()
    fleet.expect_named(CUT_SEAT, "it is always on but unreachable")
    for node in CUT_SEAT, CUT_GUEST:
        fleet.expect_stalled(node, "aggregators respond")
    fleet.expect_named(HUNG, "it is still training")
    fleet.expect_stalled(HUNG, "restart its script")

    # The bucket holds one frame of 576 bytes plus its Ethernet header.
    fleet.tc(BAD_UPLINK, "add dev eth0 root tbf rate 10mbit burst 590 limit 100000")
    fleet.expect_named(BAD_UPLINK, "its changes do not reach the aggregators")
    fleet.expect_stalled(BAD_UPLINK, "large UDP datagrams")
    fleet.tc(BAD_UPLINK, "delete dev eth0 root")
    fleet.expect_recovered(BAD_UPLINK)

    fleet.recorders[KILLED].kill()
    time.sleep(RESTART_S)
    fleet.start_recorder(KILLED)
    fleet.expect_recovered(KILLED)
    fleet.recorders[KILLED].kill()  # this restart takes as long as a reboot
    fleet.expect_named(KILLED, "it is always on but unreachable")
    fleet.start_recorder(KILLED)
    fleet.expect_recovered(KILLED)

    fleet.wait(lambda: time.monotonic() >= outage_end_s, "the outages end", OUTAGE_S)
    for node in CUT_SEAT, CUT_GUEST:
        fleet.set_cut(node, False)
    for node in CUT_SEAT, CUT_GUEST:
        fleet.expect_recovered(node)


def trains_through_faults(directory):
    with ExitStack() as stack:
        fleet = Fleet(directory, stack)
        cause_faults(fleet)
        working = [node for node in NODES if node != HUNG]
        fleet.wait(lambda: all(fleet.scripts[n].poll() == 0 for n in working),
                   "the scripts have ended", 2 * STEPS)
        fleet.wait(lambda: len({fleet.status(n)["vector"]["model"]["digest"]
                                for n in NODES}) == 1, "all members have one digest")
        assert fleet.applied_steps() == STEPS
        errors = {fleet.read(f"script{n}.log").split()[-1] for n in working}
        assert len(errors) == 1 and float(errors.pop()) < 0.01, errors

        # A member that is not always on may be absent, and nobody else was accused.
        events = fleet.read("events1")
        for node in NODES:
            starts = events.count(f"the models leave out node {node}:")
            assert starts == (node in (KILLED, BAD_UPLINK, CUT_SEAT, HUNG)), events
            ends = events.count(f"node {node} is no longer left out")
            assert ends == (node in (KILLED, BAD_UPLINK, CUT_SEAT)), events
        for node in NODES:
            assert "discarded" not in fleet.read(f"events{node}").replace(
                "may have been discarded", "")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    sys.exit(tap.run([trains_through_faults], NAMES, fixture=swarm_directory))
