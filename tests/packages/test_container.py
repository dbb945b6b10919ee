#!/usr/bin/env python3
"""test_container.py: the container and the Home Assistant add-on, without an engine.

Usage: test_container.py BUILD|--minimal [CASE...]. Prints TAP; requires root.

With BUILD, the images are overlays on this machine with the programs of that build.
With --minimal, the whole recipe runs in a new minimal Debian from $DEBIAN_MIRROR or
debootstrap's default. The cases run in a network that has only a loopback device.
"""

from __future__ import annotations

import asyncio
import ctypes
import json
import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap
from image_root import PATH, Image, build_stages, run
from recorder_fixture import (
    HANG_LIMIT_S,
    Process,
    read_response,
    send_request,
    wait_until,
)

try:
    import aiohttp
    import ingress_mock
    import yaml
except ImportError as error:
    print(f"skipped: {error.name} is missing")
    sys.exit(77)

ROOT = Path(__file__).resolve().parents[2]
TOKEN = "writer-0123456789"
WRITE_TOKEN = "device-0123456789"
READ_TOKEN = "r$host\"';\\n{}#:&`0123456789"  # special to sh, nginx or curl
RULE = "rule = hot: oven:value > 200"
CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWNET = 0x20000, 0x4000000, 0x40000000
LIBC = ctypes.CDLL(None)
NODE = shutil.which("node")


class Engine:
    """Runs one container at a time; all of them share the volume `data`."""

    def __init__(self, work: Path, stages: dict[str, Image]) -> None:
        self.stages = stages
        self.context = work / "context"
        self.config = yaml.safe_load((self.context / "config.yaml").read_text())
        self.folder = Path(tempfile.mkdtemp(dir=work))
        self.data, self.ssl = self.folder / "data", self.folder / "ssl"
        self.ssl.mkdir()
        self.exchange = self.folder / "config"
        self.exchange.mkdir()
        run("cp", "-a", stages["recorder"].root / "data", self.data)
        self.process: Process | None = None

    def create(self, stage: str = "recorder") -> None:
        self.image = self.stages[stage].derive(Path(tempfile.mkdtemp(dir=self.folder)))
        root = self.image.root
        (root / "ssl").mkdir(exist_ok=True)
        run("mount", "--bind", self.data, root / "data")
        run("mount", "--bind", "-o", "ro", self.ssl, root / "ssl")
        (root / "config").mkdir(exist_ok=True)
        run("mount", "--bind", self.exchange, root / "config")
        run("mount", "-t", "tmpfs", "tmpfs", root / "tmp")
        if stage == "recorder":
            run("mount", "-o", "remount,bind,ro", root)

    def create_addon(self, **options: object) -> None:
        path = self.data / "options.json"
        path.write_text(json.dumps(self.config["options"] | {"token": TOKEN} | options))
        path.chmod(0o600)
        run("chown", "-R", "0:0", self.data)
        self.create("addon")

    def launch(self, *words: str, **variables: str) -> Process:
        command = self.image.command(*self.image.entry_point, *words, **variables)
        self.process = Process(command, stdout=subprocess.PIPE)
        return self.process

    def start(self, *words: str, **variables: str) -> None:
        self.launch(*words, **variables).wait_for_log("listening on")
        assert self.health() == 0, self.process.log

    def refuses(self, message: str, *words: str, **variables: str) -> None:
        process = self.launch(*words, **variables)
        assert process.finish() != 0 and message in process.log, process.log

    def health(self) -> int:
        command = self.image.command(*self.image.health_check)
        done = subprocess.run(command, capture_output=True, timeout=HANG_LIMIT_S)
        return done.returncode

    def processes(self, name: str) -> dict[int, int]:
        """The user of each process of the container with this name."""
        found = {}
        for path in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                status = (path / "status").read_text()
                if status.split()[1] == name and self.image.root.samefile(
                    path / "root"
                ):
                    found[int(path.name)] = int(re.search(r"Uid:\s(\d+)", status)[1])
        return found

    def send(self, number: int, name: str = "tini") -> None:
        for pid in self.processes(name):
            with suppress(ProcessLookupError):
                os.kill(pid, number)

    def stop(self) -> None:
        self.send(signal.SIGTERM)
        assert self.process.finish() == 0, self.process.log

    def kill(self) -> None:
        if self.process and self.process.poll() is None:
            self.send(signal.SIGKILL)
            self.process.finish()

    def back_up(self) -> Path:
        """As the Supervisor does, in `App.backup` of supervisor/apps/app.py."""
        assert self.config["backup"] == "hot"
        if self.process.poll() is None:
            run(*self.image.command(self.config["backup_pre"]))

        def excluded(folder: str, names: list[str]) -> list[str]:
            seen = "/data/apps/data/local_qres" / Path(folder).relative_to(self.data)
            return [name for name in names for pattern in self.config["backup_exclude"]
                    if (seen / name).match(pattern)]

        target = Path(tempfile.mkdtemp(dir=self.folder)) / "data"
        return shutil.copytree(self.data, target, ignore=excluded)

    def restore(self, backup: Path) -> None:
        shutil.rmtree(self.data)
        shutil.copytree(backup, self.data)
        self.create_addon()
        self.start()

    def make_certificate(self, key: str = "privkey.pem") -> str:
        run(
            *("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes"),
            *("-subj", "/CN=home.example", "-keyout", self.ssl / key),
            *("-out", self.ssl / "fullchain.pem"),
        )
        return (self.ssl / "fullchain.pem").read_text()


@contextmanager
def temporary_engine(work: Path, stages: dict[str, Image]) -> Iterator[Engine]:
    engine = Engine(work, stages)
    try:
        yield engine
    finally:
        engine.kill()


def write(token: str, value: int = 1, port: int = 8086, **headers: str) -> int:
    path = f"/write?db=home&precision=s&p={quote(token)}"
    line = f"oven value={value} {1700000000 + value}"
    return read_response(send_request(port, "POST", path, line, headers)).status


def values(token: str) -> list[int]:
    path = f"/query?db=home&q=SELECT+value+FROM+oven&p={quote(token)}"
    reply = read_response(send_request(8086, "GET", path)).json()
    return [row[1] for row in reply["results"][0]["series"][0]["values"]]


def served_certificate() -> str:
    return ssl.get_server_certificate(("127.0.0.1", 8086))


def definition_is_consistent(engine):
    context, config = engine.context, engine.config
    texts = context / "translations/en.yaml"
    run("yamllint", "--strict", "-d", "default", context / "config.yaml", texts)
    translated = yaml.safe_load(texts.read_text())
    assert translated["configuration"].keys() == config["schema"].keys()
    assert translated["network"].keys() == config["ports"].keys()
    assert set(config["ports"].values()) == {None}
    # The Supervisor treats each such file as an add-on.
    found = [p.name for p in context.rglob("config.*") if p.suffix != ".in"]
    assert found == ["config.yaml"], found
    engine.create()
    assert engine.launch("--version").finish() == 0
    assert engine.process.output == f"qresd {config['version']}\n"


def repository_names_the_image(engine):
    script = ROOT / "packaging/home_assistant/make_addon.sh"
    store = engine.folder / "store"
    url, image = "https://git.example/Owner/QRES", "images.example/owner/qres-addon"
    mistakes = [url], [url + "#b", image], [url, image + ":1"], [url, image.upper()]
    for words in mistakes:
        done = subprocess.run([script, store, *words], capture_output=True)
        assert done.returncode == 2 and not store.exists(), words
    run(script, store, url, image)
    paths = [store / "repository.yaml", *store.rglob("config.*")]
    assert [yaml.safe_load(path.read_text()) for path in paths] == [
        {"name": "QRES", "url": url},
        engine.config | {"url": url, "image": image},
    ]
    assert "image" not in engine.config
    for name in ("icon.png", "DOCS.md", "CHANGELOG.md", "translations/en.yaml"):
        assert (store / "qres" / name).read_bytes() == (
            engine.context / name
        ).read_bytes()


def has_the_files_loaded_on_demand(engine):
    image = engine.stages["recorder"]
    program = (image.root / "usr/bin/qresd").read_bytes()
    names = set(re.findall(rb"lib[\w-]+\.so(?:\.\d+)+", program))
    assert {b"libcurl.so.4", b"libmosquitto.so.1", b"libssl.so.3"} <= names, names
    known = subprocess.check_output(image.command("ldconfig", "-p")).split()
    assert names <= set(known), names - set(known)
    assert (image.root / "usr/share/zoneinfo/Europe/Berlin").exists()
    assert (image.root / "etc/ssl/certs/ca-certificates.crt").exists()


def keeps_rows_and_tokens_in_the_volume(engine):
    engine.create()
    engine.start()
    assert set(engine.processes("qresd").values()) == {7380}
    token, reader = (
        (engine.data / n).read_text()[:-1] for n in ("token", "read-token")
    )
    assert [write(""), write(reader), write(token)] == [401, 403, 204]
    device = (engine.data / "write-token").read_text()[:-1]
    assert write(device) == 204
    assert token not in engine.process.log
    engine.send(signal.SIGHUP)
    engine.process.wait_for_log(r"(?s)reloading.*recording to")
    engine.stop()
    assert engine.health() == 1
    engine.create()
    engine.start()
    assert write(token, 2) == 204
    engine.kill()
    engine.start()
    assert values(reader) == [1, 2]
    engine.stop()
    assert engine.launch("qres", "query", "oven").finish() == 0
    assert len(engine.process.output.splitlines()) == 3


def accepts_secrets_and_another_user(engine):
    (engine.ssl / "secret").write_text(READ_TOKEN)
    engine.create()
    engine.refuses("both QRES_TOKEN", QRES_TOKEN=TOKEN, QRES_TOKEN_FILE="/ssl/secret")
    engine.refuses("/none: cannot read the token", QRES_TOKEN_FILE="/none")
    engine.refuses("at least 16", QRES_TOKEN="short")
    engine.refuses("keep-days", "--keep-days", "many")
    engine.create()
    engine.image.user = "1234:1234"
    engine.refuses("chown -R 1234:1234")
    run("chown", "-R", "1234:1234", engine.data)
    engine.start(QRES_TOKEN=TOKEN, QRES_READ_TOKEN_FILE="/ssl/secret", QRES_PORT="9000")
    assert [write(READ_TOKEN, port=9000), write(TOKEN, port=9000)] == [403, 204]
    engine.stop()


async def use_dashboard(engine: Engine, scheme: str) -> None:
    """The requests of a browser that has logged in to Home Assistant."""
    url = ingress_mock.URL
    site = {"Host": "home.example:8123", "Origin": "https://home.example:8123"}
    site["Cookie"] = ingress_mock.COOKIE
    async with (
        asyncio.timeout(HANG_LIMIT_S),
        ingress_mock.serve(),
        aiohttp.ClientSession(headers=site) as browser,
        aiohttp.ClientSession() as integration,
    ):
        page = await browser.get(url)
        (policy,) = page.headers.getall("Content-Security-Policy")
        assert re.match("default-src 'self'.*frame-ancestors 'self'", policy), policy
        links = re.findall(r'(?:src|href)="([^"]+)"', await page.text())
        assert links and all(link.startswith("./") for link in links), links
        for link in [*links, "./api/status"]:
            reply = await browser.get(url + link[2:])
            assert reply.status == 200 and await reply.read(), link

        async with browser.ws_connect(url + "api/v1/events") as events:
            start_s = int(time.time()) - 300
            lines = [f"door value={i % 3 + i // 299 * 9000} {start_s + i}"
                     for i in range(300)]
            reply = await integration.post(
                f"{scheme}://127.0.0.1:8086/write?db=home&precision=s",
                data="\n".join(lines),
                auth=aiohttp.BasicAuth("homeassistant", TOKEN),
                headers={"Host": "local-qres:8086"},
                ssl=False,
            )
            assert reply.status == 204, engine.process.log
            assert (await events.receive_json())["stream"] == "door"

        query = partial(browser.post, url + "api/v1/query?db=home")
        assert (await browser.post(url + "write", data="door value=1")).status == 403
        assert (await query(data={"q": "DELETE FROM door"})).status == 403
        count = {"q": "SELECT count(value) FROM door"}
        for headers in (
            {},
            {"Host": "home.example", "Authorization": "Basic b3RoZXI6cHJveHk="},
            {"Host": "inner:8123", "X-Forwarded-Host": "home.example"},
            {"Host": "[fd00::1]:8123", "Origin": "http://[fd00::1]:8123"},
        ):
            text = await (await query(data=count, headers=headers)).text()
            assert ",300]" in text, (headers, text)
        for origin in ("https://other.example", "https://home", "null"):
            assert (await query(data=count, headers={"Origin": origin})).status == 403


def ingress_reads_without_a_login(engine):
    engine.create_addon(read_token=READ_TOKEN, write_token=WRITE_TOKEN)
    engine.start()
    assert set(engine.processes("qresd").values()) == {7380}
    assert set(engine.processes("nginx").values()) == {33}
    asyncio.run(use_dashboard(engine, "http"))
    claim = {"X-Forwarded-For": ingress_mock.SUPERVISOR_ADDRESS, "X-Ingress-Path": "/"}
    for port, status in ((8099, 403), (8086, 401)):
        assert (
            read_response(send_request(port, "GET", "/", None, claim)).status == status
        )
    assert [write(""), write(READ_TOKEN), write(WRITE_TOKEN)] == [401, 403, 204]
    engine.send(signal.SIGTERM, "nginx")
    wait_until(lambda: engine.health() == 1, "a failed health check")
    engine.stop()


def alerts() -> list[dict]:
    login = {"Authorization": f"Bearer {TOKEN}"}
    reply = read_response(send_request(8086, "GET", "/api/v1/alerts", None, login))
    return [alert for alert in reply.json()["alerts"] if alert.get("rule") == "hot"]


def start_with_an_alert(engine: Engine) -> None:
    engine.create_addon(read_token=READ_TOKEN, write_token=WRITE_TOKEN, settings=[RULE])
    engine.start()
    path = f"/write?p={WRITE_TOKEN}"
    read_response(send_request(8086, "POST", path, "oven value=250"))
    wait_until(alerts, lambda: engine.process.log)


def create_token(engine: Engine) -> str:
    """A named token that can acknowledge the oven's alerts."""
    words = "qres token create night --role operate --stream oven"
    command = engine.image.command(*words.split())
    return subprocess.check_output(command, text=True, timeout=HANG_LIMIT_S).strip()


async def press_buttons() -> None:
    site = {"Cookie": ingress_mock.COOKIE, "Origin": "http://127.0.0.1:8123"}
    acknowledge = f"api/v1/alerts/{alerts()[0]['id']}/acknowledge"
    async with ingress_mock.serve(), aiohttp.ClientSession(headers=site) as browser:
        for path, headers, status in (
            (acknowledge, {}, 403),
            (acknowledge, {"X-QRES-Token": "mistyped"}, 401),
            (acknowledge, {"X-QRES-Token": READ_TOKEN}, 403),
            (acknowledge, {"X-QRES-Token": WRITE_TOKEN}, 403),
            (acknowledge, {"X-QRES-Token": TOKEN, "Origin": "http://a.example"}, 403),
            ("write", {"X-QRES-Token": TOKEN}, 403),
            ("query?q=DROP+MEASUREMENT+oven", {"X-QRES-Token": TOKEN}, 403),
            (acknowledge, {"X-QRES-Token": TOKEN}, 204),
            (acknowledge.replace("/ack", "/unack"), {}, 403),
        ):
            reply = await browser.post(ingress_mock.URL + path, headers=headers)
            assert reply.status == status, (path, headers, await reply.text())
            assert not {"WWW-Authenticate", "Set-Cookie"} & set(reply.headers)


def panel_changes_need_the_full_token(engine):
    start_with_an_alert(engine)
    asyncio.run(press_buttons())
    assert alerts()[0]["acknowledged_ms"]
    assert TOKEN not in (engine.image.root / "run/ingress/recorder.conf").read_text()
    engine.stop()


def panel_in_a_browser(engine):
    async def browse() -> int:
        script = ROOT / "tests/web/addon_panel.mjs"
        async with ingress_mock.serve():
            words = (NODE, script, TOKEN, WRITE_TOKEN, create_token(engine))
            process = await asyncio.create_subprocess_exec(*words, stdout=sys.stderr)
            return await process.wait()

    start_with_an_alert(engine)
    assert asyncio.run(browse()) == 0
    assert alerts()[0]["acknowledged_ms"] and alerts()[0]["silenced_until_ms"]
    engine.stop()


def addon_moves_its_data(engine):
    start_with_an_alert(engine)
    asyncio.run(press_buttons())
    old_alerts = alerts()
    engine.kill()  # the row is only in the write-ahead log
    engine.create_addon(export=True)
    assert engine.launch().finish() == 0, engine.process.log
    exported = (engine.exchange / "export.tar.gz").read_bytes()
    shutil.rmtree(engine.data / "state")
    engine.create_addon(settings=[RULE])
    engine.start()
    assert write(TOKEN, 7) == 204
    engine.stop()
    (engine.exchange / "import.tar.gz").write_bytes(exported[:-4])
    engine.refuses("cannot import")
    (engine.exchange / "import.tar.gz").write_bytes(exported)
    engine.start()
    assert values(TOKEN) == [250] and alerts() == old_alerts, engine.process.log
    assert not (engine.exchange / "import.tar.gz").exists()
    engine.stop()
    (replaced,) = engine.exchange.glob("replaced-*")
    replaced.rename(engine.exchange / "import.tar.gz")
    engine.start()
    assert values(TOKEN) == [7]
    engine.stop()


def addon_applies_options_and_restores(engine):
    engine.create_addon(
        settings=["keep-size = 2G", "[stream box]", "post = yes"],
        secrets=[{"name": "login", "value": READ_TOKEN}],
    )
    engine.start()
    secret = engine.image.root / "run/qres/secrets/login"
    assert secret.read_text() == READ_TOKEN + "\n"
    assert (secret.stat().st_uid, secret.stat().st_mode & 0o777) == (7380, 0o600)
    login = {"Authorization": f"Bearer {TOKEN}"}
    reply = read_response(send_request(8086, "GET", "/api/v1/streams", None, login))
    assert '"box"' in reply.text, reply.text
    for host in ("homeassistant.local", "local-qres.local.hass.io"):
        assert write(TOKEN, Host=host) == 204
    engine.stop()
    engine.restore(engine.back_up())
    assert write(TOKEN, 2) == 204
    engine.kill()
    engine.start()
    assert set(values(TOKEN)) == {1, 2}
    engine.stop()


def addon_records_during_a_backup(engine):
    engine.create_addon()
    engine.start()
    recorders = engine.processes("qresd")
    assert write(TOKEN, 1) == 204
    engine.back_up()
    (engine.data / "backup/qres-backup/list").write_text("damaged")
    engine.back_up()
    assert write(TOKEN, 2) == 204
    running = engine.back_up()
    assert not (running / "state.live").exists()
    assert write(TOKEN, 3) == 204 and values(TOKEN) == [1, 2, 3]
    assert recorders.keys() & engine.processes("qresd").keys()
    engine.stop()
    stopped = engine.back_up()
    for backup, expected in (running, [1, 2]), (stopped, [1, 2, 3]):
        engine.restore(backup)
        assert values(TOKEN) == expected
        assert write(TOKEN, 4) == 204
        later = engine.back_up()
        engine.stop()
    engine.restore(later)
    assert values(TOKEN) == [1, 2, 3, 4]
    engine.stop()


def addon_restarts_a_crashed_recorder(engine):
    engine.create_addon()
    engine.start()
    assert write(TOKEN, 1) == 204
    engine.send(signal.SIGKILL, "qresd")
    engine.process.wait_for_log(r"(?s)status 137; restarting.*listening on")
    assert write(TOKEN, 2) == 204 and values(TOKEN) == [1, 2]
    engine.send(signal.SIGHUP)
    engine.process.wait_for_log(r"(?s)reloading.*recording to")
    engine.stop()
    assert engine.process.log.count("restarting") == 1, engine.process.log


def addon_refuses_invalid_options(engine):
    for options, message in (
        ({"token": ""}, "invalid option token"),
        ({"read_token": "with spaces 0123456789"}, "invalid option read_token"),
        ({"read_token": TOKEN}, "are equal"),
        ({"write_token": TOKEN}, "equals another token"),
        ({"ssl": True}, "cannot read /ssl/fullchain.pem"),
        ({"settings": ["keep-days = many"]}, "keep-days"),
    ):
        engine.create_addon(**options)
        engine.refuses(message)


def addon_renews_its_certificate(engine):
    first = engine.make_certificate()
    engine.create_addon(ssl=True)
    engine.start(QRES_CERTIFICATE_POLL_S="0.2")
    asyncio.run(use_dashboard(engine, "https"))
    second = engine.make_certificate(key="late.pem")
    copy = engine.image.root / "run/qres/certificate.pem"
    wait_until(lambda: copy.read_text() == second, "the copy of the certificate")
    assert served_certificate() == first
    (engine.ssl / "late.pem").rename(engine.ssl / "privkey.pem")
    wait_until(lambda: served_certificate() == second, lambda: engine.process.log)
    engine.stop()


CASES = [
    definition_is_consistent,
    repository_names_the_image,
    has_the_files_loaded_on_demand,
    keeps_rows_and_tokens_in_the_volume,
    accepts_secrets_and_another_user,
    ingress_reads_without_a_login,
    panel_changes_need_the_full_token,
    *([panel_in_a_browser] if "QRES_WEB" in os.environ else []),
    addon_moves_its_data,
    addon_applies_options_and_restores,
    addon_records_during_a_backup,
    addon_restarts_a_crashed_recorder,
    addon_refuses_invalid_options,
    addon_renews_its_certificate,
]


def build_on_minimal_root(work: Path) -> dict[str, Image]:
    base = work / "base"
    mirror = os.environ.get("DEBIAN_MIRROR", "").split()
    run("debootstrap", "--variant=minbase", "bookworm", base, *mirror)
    shutil.copy("/etc/hosts", base / "etc")
    policy = base / "usr/sbin/policy-rc.d"  # as in Debian's image: start no service
    policy.write_text("#!/bin/sh\nexit 101\n")
    policy.chmod(0o755)
    return build_stages(work / "context", Image([base]), work, None)


def build_on_this_machine(work: Path, build: Path) -> dict[str, Image]:
    base = Image([Path("/")]).derive(work / "base")
    shutil.rmtree(base.root / "data", ignore_errors=True)  # only in the overlay
    base.copy(build, ["qres", "qresd"], "/usr/bin/")
    base.copy(ROOT / "web/dist", ["."], "/usr/share/qres/dashboard/")
    base.copy(ROOT / "packaging", ["qresd.ini"], "/etc/qres/")
    return build_stages(work / "context", base, work, "apt-get|/source|--from=build")


def isolate_network() -> None:
    assert LIBC.unshare(CLONE_NEWNET | CLONE_NEWUTS) == 0
    socket.sethostname("local-qres")
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", ingress_mock.SUPERVISOR_ADDRESS, "dev", "lo")


def main() -> int:
    is_minimal = sys.argv[1] == "--minimal"
    os.environ["PATH"] = PATH
    os.umask(0o022)
    tools = ["debootstrap"] if is_minimal else ["curl", "jq", "nginx", "tini"]
    for tool in [*tools, "ip", "openssl", "yamllint"]:
        if not shutil.which(tool):
            print(f"skipped: {tool} is missing")
            return 77
    if LIBC.unshare(CLONE_NEWNS) != 0:
        print("1..0 # SKIP not applicable: this user may not mount an overlay")
        return 77
    run("mount", "--make-rprivate", "/")
    work = Path(tempfile.mkdtemp())
    run("mount", "-t", "tmpfs", "tmpfs", work)
    try:
        run(ROOT / "packaging/home_assistant/make_addon.sh", work / "context")
        if is_minimal:
            stages = build_on_minimal_root(work)
        else:
            stages = build_on_this_machine(work, Path(sys.argv[1]).resolve())
        isolate_network()
        fixture = partial(temporary_engine, work, stages)
        return tap.run(CASES, sys.argv[2:], fixture=fixture)
    finally:
        run("umount", "--lazy", work)
        work.rmdir()


if __name__ == "__main__":
    sys.exit(main())
