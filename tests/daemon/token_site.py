"""token_site.py: a recorder with named tokens, and streams for them to miss."""

import json
from urllib.parse import urlencode

from harness import run_program
from influx_recorder import T0, Influx


def token_command(node, *words):
    return run_program("qres", "token", "--state", node.state, *words)


def create(node, name, role, *limits):
    done = token_command(node, "create", name, "--role", role, *limits)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def login(token, **headers):
    return {"Authorization": f"Bearer {token}", **headers} if token else headers


class TokenSite(Influx):
    """The token None makes a request of the recorder's own user."""

    def call(self, token, route, body=None, **headers):
        method, path = route.split()
        return self.ask(method, path, body, login(token, **headers))

    def get(self, token, path):
        response = self.call(token, f"GET {path}")
        assert response.status == 200, (path, response.text)
        return response.json()

    def put(self, token, text, database="plant"):
        return self.write(text, f"/write?precision=s&db={database}", login(token))

    def query(self, token, text, **words):
        words = urlencode({"db": "plant", "q": text, **words})
        return self.call(token, f"POST /query?{words}")

    def values(self, token, text, **words):
        (result,) = json.loads(self.query(token, text, **words).text)["results"]
        assert "error" not in result, (text, result)
        return [row for each in result.get("series", []) for row in each["values"]]

    def writer(self, name):
        writers = self.get(None, "/api/status")["writers"]
        return next(each for each in writers if each["name"] == name)


def rows(head, first, end):
    """One series for each number."""
    return "".join(f"{head},n={i} v={i} {T0}\n" for i in range(first, end))
