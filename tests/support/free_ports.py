"""free_ports.py: UDP and TCP ports of this machine that nobody else gets meanwhile.

Systems give sockets without a port one from 32768 on: a port from there, free a
moment ago, may be taken when the program that a test starts wants it.
"""

from __future__ import annotations

import random
import socket
import sys
from contextlib import ExitStack

CLAIMS: list[socket.socket] = []


def claim(port: int) -> None:
    """Keeps parallel tests off a port until this process ends; OSError if one has it."""
    if sys.platform == "linux":  # abstract names vanish with their process
        lock = socket.socket(socket.AF_UNIX)
        try:
            lock.bind(f"\0qres-test-port-{port}")
        except OSError:
            lock.close()
            raise
        CLAIMS.append(lock)


def free_ports(count: int, host: str = "127.0.0.1", width: int = 1) -> list[int]:
    """Ports of a loopback address; each is the first of `width` that are free."""
    ports: set[int] = set()
    draws = random.SystemRandom()
    while len(ports) < count:
        port = draws.randrange(10000, 32768 - width, width)
        with ExitStack() as stack:
            try:
                for each in range(port, port + width):
                    claim(each)
                    for kind in socket.SOCK_DGRAM, socket.SOCK_STREAM:
                        probe = socket.socket(socket.AF_INET, kind)
                        stack.enter_context(probe).bind((host, each))
            except OSError:
                continue
        ports.add(port)
    return list(ports)
