"""notification_peers.py: servers on loopback that receive notifications."""

import email
import email.policy
import json
import logging
import ssl
import subprocess
import threading
import time
import warnings
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult
from harness import HANG_LIMIT_S, free_ports, read_response, send_request, wait_until
from mqtt_peers import make_certificate

USER, PASSWORD = "qres@example.org", "s3cret:pass word"

logging.getLogger("mail.log").disabled = True
warnings.filterwarnings("ignore", module="aiosmtpd")


def server_tls(folder):
    """A context whose certificate is signed by ca.crt."""
    make_certificate(folder, "ca")
    make_certificate(folder, "server", "ca", "IP:127.0.0.1")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.crt", folder / "server.key")
    return context


class WebhookHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])).decode())
        status = self.server.status
        body.update(path=self.path, headers=self.headers, arrival_s=time.time())
        (self.server.posts if status == 200 else self.server.refused).append(body)
        self.send_response(status)
        if status == 429:
            self.send_header("Retry-After", "600")
        # Like many error pages, the reply quotes the request.
        reply = f"{self.server.prefix}{self.path} {self.headers}".encode()
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    def log_message(self, *_):
        pass


class Webhook(ThreadingHTTPServer):
    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), WebhookHandler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"http{'s' * bool(tls)}://127.0.0.1:{self.server_port}"
        self.status, self.prefix, self.posts, self.refused = 200, "", [], []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def wait(self, count):
        wait_until(lambda: len(self.posts) >= count, lambda: f"more than {self.posts}")
        return self.posts[count - 1]


class Mailbox:
    """A handler for aiosmtpd. It knows every recipient but nobody@."""

    def __init__(self):
        (self.port,) = free_ports(1)
        self.envelopes, self.logins = [], []

    def authenticate(self, server, session, envelope, mechanism, login):
        self.logins.append(server.transport.get_extra_info("ssl_object") is not None)
        return AuthResult(success=login == (USER.encode(), PASSWORD.encode()),
                          handled=False)

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("nobody@"):
            return "550 5.1.1 User unknown"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        self.envelopes.append(envelope)
        return "250 OK"

    def messages(self):
        return [email.message_from_bytes(each.content, policy=email.policy.strict)
                for each in self.envelopes]


@contextmanager
def mail_server(**options):
    box = Mailbox()
    controller = Controller(box, "127.0.0.1", box.port, ready_timeout=HANG_LIMIT_S,
                            server_hostname="mail.test", auth_require_tls=False,
                            authenticator=box.authenticate, **options)
    controller.start()
    try:
        yield box
    finally:
        controller.stop()


@contextmanager
def ntfy_server(program, folder, anonymous="read-only", daily_limit=0):
    """Yields its URL, a token, and a function that lists a topic."""
    (port,) = free_ports(1)
    config, log = folder / "ntfy.yml", folder / "ntfy.log"
    limits = ("visitor-request-limit-burst: 10000\n"
              f"visitor-message-daily-limit: {daily_limit}" if daily_limit else
              "visitor-request-limit-exempt-hosts: 127.0.0.1")
    config.write_text(f"listen-http: 127.0.0.1:{port}\nauth-file: {folder}/users.db\n"
                      f"{limits}\nauth-default-access: {anonymous}\n")

    def run(command, *words):
        done = subprocess.run([program, command, "-c", config, *words], text=True,
                              env={"NTFY_PASSWORD": PASSWORD}, check=True,
                              capture_output=True)
        return (done.stdout + done.stderr).split()

    def poll(topic):
        answer = read_response(send_request(port, "GET", f"/{topic}/json?poll=1"))
        return [json.loads(line) for line in answer.text.split("\n") if line]

    with log.open("w") as out, subprocess.Popen([program, "serve", "-c", config],
                                                stderr=out, env={}) as process:
        try:
            wait_until(lambda: "Listening" in log.read_text(), log.read_text)
            run("user", "add", "--role", "admin", USER)
            token = next(w for w in run("token", "add", USER) if w.startswith("tk_"))
            yield f"http://127.0.0.1:{port}", token, poll
        finally:
            process.kill()
