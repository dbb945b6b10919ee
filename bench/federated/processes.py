"""processes.py: runs clients as processes, in a swarm or under a Flower server.

A measured run executes this module as process 1 of new network and process namespaces.
There the kernel counts the bytes of either system, and a relay can delay its packets.
"""
import fcntl
import functools
import json
import os
import pickle
import re
import select
import struct
import subprocess
import sys
import tempfile
import time
from collections import deque
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np

from . import with_flower

CLIENT = (sys.executable, "-m", "federated.client_process")
# Options of `swarm create`. The other systems are "flower" and "secagg".
SWARMS = {"swarm": [], "rounded": ["--bits", "4"], "untrusted": ["--untrusted"],
          "masked": ["--masked"]}
# With a delay: the step that `create` chooses for members on several machines.
FAR_OPTIONS = "--round", "10", "--early-steps"
# A queue that counts one IP protocol, with the headers of each Ethernet frame.
COUNTER = """ip link set lo up mtu 1500
tc qdisc add dev lo root handle 1: htb
tc class add dev lo parent 1: classid 1:1 htb rate 1tbit burst 1g cburst 1g quantum 1500
tc filter add dev lo parent 1: {match} flowid 1:1"""
# Diverts that protocol through the relay, because not every kernel has netem.
DETOUR = """ip link set relay up txqueuelen 30000
sysctl net.ipv4.conf.relay.route_localnet=1 net.ipv4.conf.relay.accept_local=1
sysctl net.ipv4.conf.relay.rp_filter=0 net.ipv4.conf.all.rp_filter=0
tc qdisc add dev lo ingress
tc filter add dev lo ingress {match} action mirred egress redirect dev relay"""
# From linux/if_tun.h. With offloads, a read returns a whole run of TCP or UDP segments.
TUNSETIFF, TUN_FLAGS = 0x400454CA, 0x5001  # IFF_TUN, IFF_NO_PI, IFF_VNET_HDR
TUNSETOFFLOAD, OFFLOADS = 0x400454D0, 0x63  # TUN_F_CSUM, _TSO4, _USO4, _USO6
PACKET_SIZE_MAX = 1 << 17


class Run(NamedTuple):
    records: list[dict[str, Any]]  # each client's times and models
    total_s: float  # with the start and the end of all processes
    sent: float  # bytes from all nodes, per member and step


def run_command(*words: object) -> str:
    done = subprocess.run([str(word) for word in words], cwd=Path(__file__).parents[1],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          env={**os.environ, "PATH": os.environ["PATH"] + ":/usr/sbin"})
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(done.args)} failed:\n{done.stdout}")
    return done.stdout


def relay_packets(device: int, delay_s: float) -> None:
    """Returns each packet to the TUN device after the delay, without end."""
    queue: deque[tuple[float, bytes]] = deque()
    while True:
        wait_s = max(0, queue[0][0] - time.monotonic()) if queue else None
        if select.select([device], [], [], wait_s)[0]:
            queue.append((time.monotonic() + delay_s, os.read(device, PACKET_SIZE_MAX)))
        if queue and queue[0][0] <= time.monotonic():
            os.write(device, queue.popleft()[1])


def prepare_network(protocol: int, round_trip_ms: int) -> None:
    commands = COUNTER.splitlines()
    if round_trip_ms:
        device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"relay", TUN_FLAGS))
        fcntl.ioctl(device, TUNSETOFFLOAD, OFFLOADS)
        commands += DETOUR.splitlines()
        if os.fork() == 0:  # ends with the namespace
            try:
                relay_packets(device, round_trip_ms / 2000)
            finally:
                os._exit(1)
    match = f"protocol ip u32 match ip protocol {protocol} 0xff"
    for command in commands:
        run_command(*command.format(match=match).split())


def train(qres: Path, system: str, directory: Path, is_far: bool = False) -> float:
    """Runs the clients that are stored in a directory, and returns the seconds."""
    members, rounds, examples_max = json.loads((directory / "plan.json").read_text())
    if system in SWARMS:
        started = time.monotonic()
        run_command(qres, "swarm", "create", directory / "swarm", "--members", members,
                    "--model", directory / "initial.npz", *SWARMS[system],
                    *(FAR_OPTIONS if is_far else ()))
        run_command(qres, "swarm", "run", directory / "swarm", "--", *CLIENT, directory)
        return time.monotonic() - started
    flwr, make_server = with_flower.load(), None
    if system == "secagg":
        from .flower_secagg import Server

        make_server = functools.partial(Server, examples_max=float(examples_max))
    starters = [functools.partial(run_command, *CLIENT, directory, member, system)
                for member in range(members)]
    started = time.monotonic()
    with_flower.run_server(flwr, starters, np.load(directory / "initial.npz")["arr_0"],
                           rounds, is_relayed=False, make_server=make_server)
    return time.monotonic() - started


def measure_here(qres: Path, system: str, directory: Path, round_trip_ms: int) -> None:
    prepare_network(17 if system in SWARMS else 6, round_trip_ms)
    total_s = train(qres, system, directory, round_trip_ms > 0)
    sent, = re.findall(r"Sent (\d+) bytes",
                       run_command("tc", "-s", "class", "show", "dev", "lo"))
    (directory / "totals.json").write_text(json.dumps([total_s, int(sent)]))


def run_clients(qres: Path, system: str, clients: Sequence[Any],
                round_trip_ms: int | None) -> Run:
    """Without a round trip, it needs no namespaces and counts no bytes."""
    members, rounds = len(clients), clients[0].rounds
    with tempfile.TemporaryDirectory() as scratch:
        directory = Path(scratch)
        for member, client in enumerate(clients):
            (directory / str(member)).write_bytes(pickle.dumps(client))
        np.savez(directory / "initial.npz", clients[0].initial)
        (directory / "plan.json").write_text(json.dumps(
            [members, rounds, max(client.count for client in clients)]))
        if round_trip_ms is None:
            total_s, sent = train(qres, system, directory), 0
        else:
            run_command("unshare", "-rnp", "--kill-child", "--mount-proc",
                        sys.executable, "-m", __name__, qres, system, directory,
                        round_trip_ms)
            total_s, sent = json.loads((directory / "totals.json").read_text())
        return Run([dict(np.load(directory / f"{i}.npz")) for i in range(members)],
                   total_s, sent / members / rounds)


if __name__ == "__main__":
    measure_here(Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3]), int(sys.argv[4]))
