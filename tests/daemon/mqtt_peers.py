"""mqtt_peers.py: a Mosquitto broker, a publisher and a proxy, all on loopback."""

from __future__ import annotations

import contextlib
import getpass
import os
import shutil
import socket
import subprocess
import threading
from collections.abc import Iterable
from pathlib import Path
from typing import BinaryIO, Self

from harness import HANG_LIMIT_S, free_ports, wait_until

CONNECT, CONNACK, PUBLISH, PUBACK, SUBSCRIBE, SUBACK = 1, 2, 3, 4, 8, 9
MOSQUITTO = shutil.which("mosquitto", path=f"{os.environ['PATH']}:/usr/sbin")


def pack(first: int, body: bytes) -> bytes:
    size, header = len(body), bytes([first])
    while size > 127:
        header += bytes([size & 127 | 128])
        size >>= 7
    return header + bytes([size]) + body


def string(text: str) -> bytes:
    return len(text.encode()).to_bytes(2, "big") + text.encode()


def read_packet(file: BinaryIO) -> tuple[int, bytes]:
    def take(count: int) -> bytes:
        data = file.read(count)
        if len(data) != count:
            raise ConnectionError("closed")
        return data

    first, size, shift = take(1)[0], 0, 0
    while (byte := take(1)[0]) & 128:
        size |= (byte & 127) << shift
        shift += 7
    return first, take(size | byte << shift)


class Broker:
    """`port` admits everyone; `extra` may configure a listener on `second`."""

    def __init__(self, folder: Path, extra: str = "") -> None:
        self.port, self.second = free_ports(2)
        self.url = f"mqtt://127.0.0.1:{self.port}"
        self.log = folder / "broker.log"
        self.config = folder / "broker.conf"
        self.config.write_text(
            f"per_listener_settings true\nuser {getpass.getuser()}\n"
            f"persistence true\npersistence_location {folder}/\n"
            "max_queued_messages 0\nset_tcp_nodelay true\n"
            f"listener {self.port} 127.0.0.1\nallow_anonymous true\n"
            + extra.replace("SECOND", f"listener {self.second} 127.0.0.1")
        )
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        assert MOSQUITTO is not None
        with self.log.open("w") as log:
            self.process = subprocess.Popen([MOSQUITTO, "-c", self.config], stderr=log)

        def is_running() -> bool:
            assert self.process.poll() is None, self.log.read_text()
            return " running" in self.log.read_text()

        wait_until(is_running, "the broker")

    def stop(self) -> None:
        """In order, so that it saves its sessions."""
        if self.process is not None:
            self.process.terminate()
            self.process.wait(HANG_LIMIT_S)

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def publish(
        self, messages: Iterable[tuple[str, str | bytes]], retain: bool = False
    ) -> None:
        """Returns when the broker has acknowledged all of them."""
        with Client(self.port) as client:
            for topic, payload in messages:
                client.publish(topic, payload, retain)


class Client:
    """MQTT 3.1.1 with a clean session."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), HANG_LIMIT_S)
        self.file = self.socket.makefile("rb")
        self.socket.sendall(pack(16, string("MQTT") + b"\4\2\0\0" + string("")))
        assert read_packet(self.file) == (CONNACK << 4, b"\0\0")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.file.close()
        self.socket.close()

    def publish(self, topic: str, payload: str | bytes, retain: bool = False) -> None:
        data = payload.encode() if isinstance(payload, str) else payload
        self.socket.sendall(pack(0x32 | retain, string(topic) + b"\0\1" + data))
        assert read_packet(self.file)[0] == PUBACK << 4

    def retain_unqueued(self, topic: str, payload: str) -> None:
        """With QoS 0, which the broker does not queue for absent subscribers."""
        self.socket.sendall(pack(0x31, string(topic) + payload.encode()))
        self.publish("barrier", "")

    def subscribe(self, topic: str) -> None:
        self.socket.sendall(pack(0x82, b"\0\1" + string(topic) + b"\0"))
        assert read_packet(self.file)[0] == SUBACK << 4

    def receive(self) -> bytes:
        """The payload of the next message."""
        first, body = read_packet(self.file)
        assert first >> 4 == PUBLISH
        return body[2 + int.from_bytes(body[:2], "big") :]


class Proxy:
    """Counts the packets that pass, and can imitate other brokers.

    `old` is how it treats MQTT 5: "refuse" or "close". `window` replaces the
    client's Receive Maximum. With `deny`, all subscriptions appear refused.
    """

    def __init__(
        self, broker: Broker, old: str = "", window: int = 0, deny: bool = False
    ) -> None:
        self.target, self.old, self.window, self.deny = broker.port, old, window, deny
        self.server = socket.create_server(("127.0.0.1", 0))
        self.url = f"mqtt://127.0.0.1:{self.server.getsockname()[1]}"
        self.acknowledged = 0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            client = self.server.accept()[0]
            threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client: socket.socket) -> None:
        with client, client.makefile("rb") as file, contextlib.suppress(OSError):
            first, body = read_packet(file)
            if self.old and body[6] == 5:
                client.sendall(pack(32, b"\0\1") if self.old == "refuse" else b"")
                return
            if self.window:
                assert body[11] == 0x21  # the first property
                body = body[:12] + self.window.to_bytes(2, "big") + body[14:]
            with socket.create_connection(("127.0.0.1", self.target)) as broker:
                answers = threading.Thread(target=self.answer, args=(broker, client))
                answers.daemon = True
                answers.start()
                with contextlib.suppress(OSError):
                    while True:
                        broker.sendall(pack(first, body))
                        self.acknowledged += first >> 4 == PUBACK
                        first, body = read_packet(file)
                broker.shutdown(socket.SHUT_WR)
                answers.join()

    def answer(self, broker: socket.socket, client: socket.socket) -> None:
        with broker.makefile("rb") as file, contextlib.suppress(OSError):
            while True:
                first, body = read_packet(file)
                if self.deny and first >> 4 == SUBACK:
                    body = body[:-1] + b"\x87"
                client.sendall(pack(first, body))
        with contextlib.suppress(OSError):
            client.shutdown(socket.SHUT_RDWR)


def make_certificate(folder: Path, name: str, issuer: str = "", host: str = "") -> None:
    """Writes NAME.crt and NAME.key; without an issuer, it is an authority."""
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    command += f" -days 2 -subj /CN={name} -keyout {name}.key -out {name}.crt"
    if issuer:
        command += f" -CA {issuer}.crt -CAkey {issuer}.key"
        command += " -addext basicConstraints=CA:FALSE"
    if host:
        command += f" -addext subjectAltName={host}"
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
