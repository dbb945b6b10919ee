#!/usr/bin/env python3
"""test_https.py: the recorder's HTTPS server and the renewal of its certificate.

Usage: test_https.py BUILD [CASE...]. Prints TAP.
"""

import http.client
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import sys
from pathlib import Path

from harness import HANG_LIMIT_S, main, run_program, temporary_node
from influx_recorder import T0, Influx, column
from mqtt_peers import make_certificate


class Https(Influx):
    """Its files are links, as Certbot's are, and its chain has an intermediate."""

    def __init__(self, node):
        self.folder = node.folder
        self.authority = str(self.folder / "root.crt")
        make_certificate(self.folder, "root")
        self.run(
            *shlex.split("openssl req -x509 -newkey ed25519 -nodes -subj /CN=issuer"),
            *shlex.split(
                "-CA root.crt -CAkey root.key -keyout issuer.key -out issuer.crt"
            ),
        )
        for name in "old", "new":
            make_certificate(self.folder, name, "issuer", "IP:127.0.0.1")
            with (self.folder / f"{name}.crt").open("a") as chain:
                chain.write((self.folder / "issuer.crt").read_text())
        self.context = ssl.create_default_context(cafile=self.authority)
        self.context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
        super().__init__(
            node,
            *("--tls-cert-file", self.install("old.crt")),
            *("--tls-key-file", self.install("old.key")),
        )
        self.url = f"https://127.0.0.1:{self.port}"

    def install(self, name):
        link = (self.folder / name).with_stem("live")
        link.unlink(missing_ok=True)
        link.symlink_to(name)
        return str(link)

    def run(self, *words):
        return subprocess.run(
            words,
            cwd=self.folder,
            check=True,
            capture_output=True,
            text=True,
            timeout=HANG_LIMIT_S,
            env={"SSL_CERT_FILE": self.authority},
        ).stdout

    def connect(self):
        plain = socket.create_connection(("127.0.0.1", self.port), HANG_LIMIT_S)
        return self.context.wrap_socket(
            plain, server_hostname="127.0.0.1", suppress_ragged_eofs=False
        )

    def subject(self):
        with self.connect() as client:
            return client.getpeercert()["subject"][0][0][1]


def write_request(text):
    return (
        "POST /write?precision=s HTTP/1.1\r\nHost: localhost\r\n"
        f"Content-Length: {len(text)}\r\n\r\n{text}"
    ).encode()


def write(client, text):
    client.sendall(write_request(text))
    response = http.client.HTTPResponse(client)
    response.begin()
    assert response.status == 204, response.read()


def real_clients_write_and_query(node):
    server = Https(node)
    server.run("curl", "-f", "--tlsv1.3", "-d", "m v=1", server.url + "/write")
    server.run("curl", "-f", "--tls-max", "1.2", "-d", "m v=2", server.url + "/write")
    with temporary_node() as site:
        sender = Influx(
            site,
            "--forward",
            server.url + "/write?db=site",
            "--forward-ca-file",
            server.authority,
        )
        assert sender.write("m v=4").status == 204
        shell = f"influx -ssl -host 127.0.0.1 -port {server.port} -format csv -execute"
        node.wait_for(
            lambda: "m,0,7" in server.run(*shell.split(), "SELECT sum(v) FROM m")
        )
        sender.stop()
    with server.connect() as client:
        client.sendall(
            b"GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\n"
            b"Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
            b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
        )
        assert b" 101 " in client.recv(4096)
        client.sendall(b"\x89\x82\0\0\0\0hi" + b"\x88\x80\0\0\0\0")  # ping, close
        assert b"\x88" in client.makefile("rb").read()
    server.stop()


def pipelined_requests_cross_records(node):
    server = Https(node)
    with server.connect() as client:
        client.sendall(
            b"".join(write_request(f"#{'x' * 3000}\nm v={i}i") for i in range(10))
            + b"GET /ping HTTP/1.0\r\n\r\n"
        )
        assert client.makefile("rb").read().count(b" 204 ") == 11
    assert column(node, "m", "v") == [str(i) for i in range(10)]
    server.stop()


def a_slow_reader_gets_a_large_response(node):
    server = Https(node)
    text = "x" * 4000
    with server.connect() as client, server.connect() as other:
        write(client, "".join(f"m,t={text} v={i}i {T0 + i}\n" for i in range(3000)))
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 131072)
        client.sendall(b"GET /api/v1/streams/m/samples HTTP/1.0\r\n\r\n")
        received = client.recv(1)
        for _ in range(10):
            write(other, "n v=1")
        received += client.makefile("rb").read()
    rows = received.decode().split("\r\n\r\n")[1].splitlines()[1:]
    assert [r.split(",")[1:] for r in rows] == [[text, str(i)] for i in range(3000)]
    server.stop()


def renewal_keeps_connections(node):
    server = Https(node)
    with server.connect() as client:
        for name in "absent.crt", "new.crt":
            server.install(name)
            assert server.subject() == server.subject() == "old"
        server.process.send_signal(signal.SIGHUP)
        node.hear(server.process, "cannot serve HTTPS")
        assert node.heard.count("keeping the previous TLS certificate") == 2
        server.install("new.key")
        assert server.subject() == "new"
        for kind in "crt", "key":
            shutil.copyfile(node.folder / f"old.{kind}", node.folder / f"new.{kind}")
        assert server.subject() == "old"
        write(client, "m v=1")
    server.process.send_signal(signal.SIGHUP)
    node.hear(server.process, "reloading the configuration")
    assert server.subject() == "old"
    server.stop()


def other_clients_store_nothing(node):
    server = Https(node)
    response = server.ask("POST", "/write", b"m v=1\n" * 50000)
    assert response.status == 503 and "use https://" in response.text
    old = shlex.split("openssl s_client -tls1_1 -cipher DEFAULT@SECLEVEL=0 -connect")
    done = subprocess.run(
        [*old, f"127.0.0.1:{server.port}"], input=b"", capture_output=True, check=False
    )
    assert b"alert protocol version" in done.stderr, done.stderr
    with socket.create_connection(("127.0.0.1", server.port)) as stalled:
        stalled.sendall(b"\x16\x03")
        with server.connect() as client:
            client.sendall(write_request("m v=12")[:-1])
        with server.connect() as client:
            write(client, "m v=3i")
        server.stop()
    assert column(node, "m", "v") == ["3"]


def invalid_files_prevent_the_start(node):
    server = Https(node)
    server.stop()
    server.run(
        *shlex.split("openssl pkey -in old.key -aes128 -passout pass:word -out aes")
    )
    start = "qresd", "--state", node.state, "--http", "0", "--influx", "yes"
    done = run_program(*start, "--tls-cert-file", "old.crt")
    assert done.returncode == 2 and "tls-key-file" in done.stderr
    for certificate, key, message in (
        ("absent", "old.key", "absent: cannot read: No such file"),
        ("old.key", "old.crt", "old.key: expected a certificate"),
        ("old.crt", "new.key", "new.key: expected the certificate's"),
        ("old.crt", "issuer.key", "issuer.key: expected the certificate's"),
        ("old.crt", "aes", "aes: expected the certificate's unencrypted key"),
    ):
        done = run_program(
            *start,
            *("--tls-cert-file", node.folder / certificate),
            *("--tls-key-file", node.folder / key),
        )
        assert done.returncode == 3 and message in done.stderr, done


def only_a_certificate_loads_openssl(node):
    for kind in Influx, Https:
        server = kind(node)
        libraries = Path(f"/proc/{server.process.pid}/maps").read_text()
        assert ("libcrypto" in libraries) == (kind is Https)
        server.stop()


CASES = (
    real_clients_write_and_query,
    pipelined_requests_cross_records,
    a_slow_reader_gets_a_large_response,
    renewal_keeps_connections,
    other_clients_store_nothing,
    invalid_files_prevent_the_start,
    only_a_certificate_loads_openssl,
)

if __name__ == "__main__":
    if not all(map(shutil.which, ("curl", "influx", "openssl"))):
        print("1..0 # SKIP requires curl, influx and openssl")
        sys.exit(77)
    sys.exit(main(CASES))
