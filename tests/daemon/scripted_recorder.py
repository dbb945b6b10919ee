"""scripted_recorder.py: the wire formats of /api/v1/model, for mock recorders."""

from __future__ import annotations

import json
import struct
from http.server import BaseHTTPRequestHandler

BINARY = "application/vnd.qres.model"
# A recorder sends all these fields, also for a swarm with the older policy.
POLICY = {
    "swarm": "s", "protocol": "committee", "weights": 1, "coefficients": 1,
    "projection": "fixed", "seed": "00" * 16, "initial": "00" * 32, "gain": 1,
    "momentum": 0, "norm": 1000, "fraction_bits": 8, "bits": 4, "masked": False,
    "transition_proofs": False, "carries_loss": False, "weighted": False,
    "step_seconds": 1, "paced": False, "waiting": False, "current": True,
    "sent_bytes": 0, "extended": False, "early_steps": False, "metrics_max": 0,
    "deadline_seconds": None, "applied_steps": 0, "binary": True}


class RecorderHandler(BaseHTTPRequestHandler):
    """Uses JSON or the binary form, as the client chooses. Reads `server.policy`."""

    def read_submission(self) -> dict:
        """Returns a submission of either form as its JSON object."""
        content = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Content-Type"] != BINARY:
            return json.loads(content)
        end = 4 + int.from_bytes(content[:4], "little")
        unit = 2.0**-self.server.policy["fraction_bits"]
        change = [units * unit for units, in struct.iter_unpack("<i", content[end:])]
        return {**json.loads(content[4:end]), "change": change}

    def respond(self, status: int, content: object) -> None:
        body = json.dumps(content).encode()
        self.send_body(status, "application/json", body)

    def respond_with_model(self, model: dict) -> None:
        if self.headers["Accept"] != BINARY:
            return self.respond(200, model)
        fields = dict(model)
        values = b"".join(struct.pack("<i", z) for z in fields.pop("coefficients"))
        head = json.dumps(fields).encode()
        self.send_body(200, BINARY, struct.pack("<I", len(head)) + head + values)

    def send_body(self, status: int, kind: str, body: bytes) -> None:
        self.wfile.write(f"HTTP/1.1 {status} X\r\nContent-Type: {kind}\r\n"
                         f"Content-Length: {len(body)}\r\n\r\n".encode() + body)
