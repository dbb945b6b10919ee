#!/usr/bin/env python3
"""test_secrets.py: state directories and secrets are private unless opened.

Usage: test_secrets.py BUILD [CASE...]. Prints TAP. The cases with public addresses
run only in a network namespace of their own, which has no other interface than lo.
"""

import fcntl
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
from pathlib import Path

from forward_peers import Mock, Site, forward, lines, secret_file
from harness import BUILD, main, tap

UNSHARE = ["unshare", "-n" if os.getuid() == 0 else "-rn"]
IS_ISOLATED = "QRES_TEST_HAS_NETWORK" in os.environ
PUBLIC = "192.0.2.1"
PUBLIC_NAME = "0xc0000201"  # the resolver makes it PUBLIC without a name server
SECRET = "me:0123456789abcdef"
NOBODY = 65534


def configure_loopback():
    set_flags, set_address, up = 0x8914, 0x8916, 1
    with socket.socket() as handle:
        fcntl.ioctl(handle, set_flags, struct.pack("16sH22x", b"lo", up))
        fcntl.ioctl(handle, set_address, struct.pack(
            "16sHH4s16x", b"lo:1", socket.AF_INET, 0, socket.inet_aton(PUBLIC)))


def require_isolation():
    if not IS_ISOLATED:
        raise tap.Skip("not applicable: cannot create a network namespace")


def require_other_user(path):
    try:
        os.chown(path, NOBODY, NOBODY)
    except OSError:
        raise tap.Skip("not applicable: a second user requires root") from None


def run_as_nobody(node, program, *words):
    node.folder.chmod(0o755)
    if not (node.folder / program).exists():
        shutil.copy(BUILD / program, node.folder)
    return subprocess.run([f"./{program}", *words], cwd=node.folder, input="1.5\n",
                          text=True, capture_output=True, user=NOBODY, group=NOBODY,
                          extra_groups=[])


def mode(path):
    return path.stat().st_mode & 0o7777


def problems(node):
    alerts = node.status().get("unprotected", ())
    return {each["cause"]: each["text"] for each in alerts}


def apply_remedy(node, text):
    subprocess.run(re.search("`(chmod .*)`", text)[1], shell=True, check=True,
                   cwd=node.folder)


# ---- state directories ---------------------------------------------------------------


def new_directories_are_private(node):
    for words in [], ["--tend"], ["--trust-clock"]:
        node.state = node.folder / "".join(["parent/state", *words])
        node.record("1.5\n", *words)
        assert not node.state.exists() or mode(node.state) == 0o700, words
        assert mode(node.folder / "parent") == 0o755
    node.state = node.folder / "state"
    assert node.record("1.5\n") == 0
    for name, expected in ("new", 0o700), ("prepared", 0o750):
        backup, restored = node.folder / name, node.folder / f"{name}-restored"
        if name == "prepared":
            backup.mkdir()
            restored.mkdir()
        assert node.qres("backup", "--state", node.state, backup).returncode == 0
        assert node.qres("restore", "--state", restored, backup).returncode == 0
        assert mode(backup) == mode(restored) == expected, name


def existing_directories_are_closed(node):
    assert node.record("1.5\n") == 0
    elsewhere = (node.state / "archive").rename(node.folder / "disk")
    (node.state / "archive").symlink_to(elsewhere)
    node.state.chmod(0o2775)
    assert node.record("2.5\n") == 0 and "warning" not in node.said, node.said
    assert (mode(node.state), mode(elsewhere)) == (0o2770, 0o750)
    assert node.rows()[1:] == ["1.5", "2.5"]


def directories_with_other_uses_stay_open(node):
    for name, kept in ("sticky", 0o1777), ("home", 0o755), ("project", 0o755):
        node.state = node.folder / name
        (node.state / "archive").mkdir(parents=True)
        node.state.chmod(kept)
        if name == "project":
            (node.state / "notes").write_text("")
        process = node.start("--stdin", "x", HOME=str(node.folder / "home"))
        assert node.end(process, "1.5\n") == 0 and "warning" not in node.said, node.said
        opened = [path.name for path in node.state.iterdir()
                  if mode(path) & 0o007 and path.name != "retention-clock"]
        assert mode(node.state) == kept, name
        assert opened == ["notes"] * (name == "project"), opened
    (node.state / "notes").unlink()


def another_user_gets_the_remedy(node):
    require_other_user(secret_file(node))
    assert node.record("1.5\n") == 0
    for words in (["query", "x"], ["query"], ["query", "--influxql", "SHOW DATABASES"],
                  ["check"], ["node", "status"], ["forecast", "x"], ["backup", "copy"]):
        done = run_as_nobody(node, "qres", *words, "--state", "state")
        assert done.returncode != 0 and "with sudo" in done.stderr, done
    if shutil.which("setfacl"):
        done = run_as_nobody(node, "qres", "query", "x", "--state", "state")
        command = re.search("`sudo (.*)`", done.stderr)[1]
        subprocess.run(command, shell=True, check=True, cwd=node.folder)
        assert node.record("2.5\n") == 0
        done = run_as_nobody(node, "qres", "query", "x", "--state", "state")
        assert len(done.stdout.splitlines()) == 3, done


def a_directory_of_another_user_is_used(node):
    require_other_user(secret_file(node))
    node.state.mkdir()
    node.state.chmod(0o777)
    done = run_as_nobody(node, "qresd", "--state", "state", "--stdin", "x")
    assert done.returncode == 0 and mode(node.state / "archive") == 0o750, done


# ---- secret files --------------------------------------------------------------------

BROKER = "--mqtt mqtts://127.0.0.1:1 --mqtt-events e"
SECRET_KEYS = {
    "token-file": "--http 0",
    "read-token-file": "--http 0 --token-file private",
    "write-token-file": "--http 0 --token-file private",
    "tls-key-file": "--http 0 --tls-cert-file private",
    "join": "",
    "mqtt-credentials-file": BROKER,
    "mqtt-key-file": f"{BROKER} --mqtt-cert-file private",
    "receive-secret-file": f"{BROKER} --receive q",
    "forward-credentials-file": "--forward http://127.0.0.1:1",
    "forward-key-file": "--forward https://127.0.0.1:1 --forward-cert-file private",
    "forward-secret-file": "--forward mqtt://127.0.0.1:1",
    "ntfy-credentials-file": "--ntfy http://127.0.0.1:1/t",
    "webhook-credentials-file": "--webhook http://127.0.0.1:1",
    "heartbeat-credentials-file": "--heartbeat http://127.0.0.1:1",
    "smtp-credentials-file": "--email a@b.test --smtp smtp://127.0.0.1:1",
    "webhook": "",
}


def a_fresh_recorder_refuses_each_exposed_file(node):
    secret_file(node, "private", SECRET)
    for index, (key, others) in enumerate(SECRET_KEYS.items()):
        text = "http://127.0.0.1:1/hook" if key == "webhook" else SECRET
        path = Path(secret_file(node, "it's $a secret", text))
        path.chmod((0o644, 0o640, 0o602)[index % 3])
        assert node.record("1.5\n", *others.split(), f"--{key}", path) == 3, node.said
        assert f"{key}: other users can access" in node.said, node.said
        assert not node.state.exists()
        apply_remedy(node, node.said)
        assert mode(path) == 0o600


def a_recorder_with_rows_reports_an_exposed_file(node):
    hook, login = Mock(), Path(secret_file(node, text=SECRET))
    options = "--webhook", hook.url, "--webhook-credentials-file", login
    assert node.record("1.5\n") == 0
    login.chmod(0o644)
    assert node.record("", "--test", *options) == 3, node.said
    assert node.end(node.start("--check-notifications", *options)) == 3, node.said
    process = node.start("--stdin", "x", *options)
    node.wait_for(lambda: hook.lines)
    alert = json.loads(hook.lines[0])
    assert (alert["kind"], alert["series"]) == (
        "unprotected", "secret:webhook-credentials-file"), alert
    assert hook.requests[0][1]["Authorization"].startswith("Basic ")
    apply_remedy(node, problems(node)[alert["series"]])
    process.send_signal(signal.SIGHUP)
    node.wait_for(lambda: hook.lines[1:])
    assert json.loads(hook.lines[1])["kind"] == "protected" and not problems(node)
    assert node.end(process, "2.5\n") == 0 and node.rows()[1:] == ["1.5", "2.5"]


def a_member_with_rows_uses_an_exposed_join_file(node):
    assert node.qres("swarm", "init", "pair", "--nodes", "2").returncode == 0
    join = next((node.folder / "pair").glob("*.join"))
    assert node.record("1.5\n") == 0
    join.chmod(0o644)
    require_isolation()
    process = node.start("--stdin", "x", "--join", join, "--listen", "127.0.0.1:7399")
    node.wait_for(lambda: "secret:join" in problems(node))
    assert node.end(process, "2.5\n") == 0, node.said


def a_file_of_root_may_be_lent_to_a_group(node):
    login = Path(secret_file(node, text=SECRET))
    require_other_user(login)
    node.state.mkdir()
    os.chown(node.state, NOBODY, NOBODY)
    os.chown(login, 0, NOBODY)
    words = ("--state", "state", "--stdin", "x", "--webhook", "http://127.0.0.1:1",
             "--webhook-credentials-file", login.name)
    for bits in 0o644, 0o660:
        login.chmod(bits)
        done = run_as_nobody(node, "qresd", *words)
        assert f"`sudo chown {NOBODY} secret && sudo chmod 600 secret`" in done.stderr
    login.chmod(0o640)
    done = run_as_nobody(node, "qresd", *words)
    assert done.returncode == 0 and "other users" not in done.stderr, done


# ---- credentials in clear text -------------------------------------------------------


def logins_reach_only_private_addresses_in_clear_text(node):
    require_isolation()
    secret_file(node, text=SECRET)
    forms = ("--mqtt-events e --mqtt mqtt{}://{} --mqtt-credentials-file secret",
             "--forward http{}://{} --forward-credentials-file secret",
             "--forward mqtt{}://{} --forward-credentials-file secret "
             "--forward-secret-file secret",
             "--webhook http{}://{}/a --webhook-credentials-file secret")
    public = [PUBLIC, PUBLIC_NAME, "172.32.0.1", "100.128.0.1", "[2001:db8::1]",
              f"[::ffff:{PUBLIC}]"]
    private = ["localhost", "10.0.0.1", "172.31.0.1", "192.168.0.1", "100.64.0.1",
               "[fd00::1]", "[::ffff:10.0.0.1]", "0x0a000001"]

    def start(form, suffix, host):
        # A missing file ends a recorder that has accepted its settings.
        node.record("", *form.format(suffix, host).split(), "--http", "0",
                    "--token-file", "missing")
        shutil.rmtree(node.state, ignore_errors=True)
        return node.said

    for form in forms:
        for host in public if form is forms[0] else public[:2]:
            assert "+insecure:// to accept" in start(form, "", host), node.said
        for suffix, host in ("s", PUBLIC), ("+insecure", PUBLIC), ("", private[1]):
            assert "missing: No such" in start(form, suffix, host), node.said
    for host in private:
        assert "missing: No such" in start(forms[0], "", host), node.said
    assert "missing: No such" in start("--forward http{}://{}", "", PUBLIC)


class PublicMock(Mock):
    def server_bind(self):
        self.socket.bind((PUBLIC, 0))
        self.server_port = self.socket.getsockname()[1]


def forwarding_keeps_its_rows_until_clear_text_is_accepted(node):
    require_isolation()
    mock, site = PublicMock(), Site(node, "north")
    login = "--forward-credentials-file", secret_file(node, text=SECRET)
    address = f"://{PUBLIC_NAME}:{mock.server_port}"
    site.start().put(lines(0, 1))
    site.node.shut_down(site.process)
    site.start(*forward(f"http{address}", *login)).put(lines(1, 2))
    site.wait(sent=0, problem="http+insecure://")
    node.wait_for(lambda: problems(site.node))
    assert "http+insecure://" in problems(site.node)["clear-text"]
    assert not mock.requests
    site.node.shut_down(site.process)
    site.start(*forward(f"http+insecure{address}", *login)).put(lines(2, 3))
    node.wait_for(lambda: any("n=2i" in line for line in mock.lines))
    assert len(mock.lines) == 3 and not problems(site.node), mock.lines


def a_notification_never_takes_a_login_to_a_public_address(node):
    require_isolation()
    hook = PublicMock()
    assert node.record("1.5\n") == 0
    process = node.start(
        "--stdin", "x", "--webhook", f"http://{PUBLIC_NAME}:{hook.server_port}",
        "--webhook-credentials-file", secret_file(node, text=SECRET))
    process.wait_for_log("(?s)(in clear text.*){2}")  # the alert, and its delivery
    assert "clear-text" in problems(node) and not hook.requests


# ---- settings and programs -----------------------------------------------------------


def reports_omit_the_arguments_of_exec(node):
    (node.folder / "q.ini").write_text(
        'exec = "/no such/notify" --token hunter2 #hunter2 ;hunter2\n'
        "rule = any: x:* > 0\nhttp = 0\n[stream x]\nstdin = yes\n")
    assert node.end(node.start("--config", "q.ini", "--show")) == 0
    shown = node.printed
    assert 'exec = "/no such/notify" *** ' in shown, shown
    assert "hunter2" not in shown + node.said
    process = node.start("--config", "q.ini")
    process.write("1.5\n")
    process.wait_for_log("cannot run the exec program")
    settings = node.request("GET", "/api/config").json()["settings"]
    assert settings["exec"] == '"/no such/notify" ***', settings
    for path in "/api/status", "/api/v1/rules", "/api/v1/dashboard", "/metrics":
        assert "hunter2" not in node.request("GET", path).text, path
    node.crash(process)
    assert "hunter2" not in node.said, node.said
    (node.folder / "q.ini").write_text(re.sub("(?m)^state = .*", "", shown))
    assert node.end(node.start("--config", "q.ini")) == 2
    assert "put them back" in node.said, node.said


def no_means_no(node):
    def show(text):
        (node.folder / "q.ini").write_text(text)
        return node.end(node.start("--config", "q.ini", "--show"))

    for word in "no", "No", "false", "off", "0", '"no"':
        assert show(f"[stream a]\npost = {word}\n[stream b]\nstdin = {word}\n"
                    "udp = 5140\n") == 0 and not node.said, node.said
        assert node.printed.split("[stream ")[1:] == ["b]\nudp = 5140\n"], node.printed
    assert show("[stream a]\nstdin = never\n") == 2 and "yes or no" in node.said
    assert show("exec = no\nmqtt-events = no\nrecord-events = no\nreceive = no\n"
                "[stream a]\nstdin = true\n") == 0, node.said
    assert not re.search("^(exec|mqtt-events|record-events|receive) ", node.printed,
                         re.MULTILINE)
    show("http = 0\n[stream a]\npost = no\n[stream b]\npost = yes\n")
    node.start("--config", "q.ini")
    refused, accepted = (
        node.request("POST", f"/api/v1/streams/{name}/samples", "v\n1.5\n",
                     {"Content-Type": "text/csv"}) for name in "ab")
    assert refused.status == 404 and accepted.status < 300, accepted.text


def names_are_not_options(node):
    program = node.folder / "notify"
    program.write_text('#!/bin/sh\nprintf "%s|%s|%s\\n" "$@" >>told\n')
    program.chmod(0o700)
    told = node.folder / "told"
    told.touch()
    node.start("--influx", "yes", "--http", "0", "--exec", program, "--notify", "rules",
               "--rule", "hot: *:* > 1")
    assert node.request("POST", "/write?db=a", "-m -v=5\n--x=y @f=5\n").status == 204
    node.wait_for(lambda: len(told.read_text().splitlines()) == 2)
    events = sorted(line.split("|") for line in told.read_text().splitlines())
    assert [stream for _, stream, _ in events] == ["%2D-x%3Dy", "%2Dm"], events
    assert not any(text[0] in "-@" for *_, text in events), events


if __name__ == "__main__":
    if IS_ISOLATED:
        configure_loopback()
    elif shutil.which("unshare") and subprocess.call([*UNSHARE, "true"]) == 0:
        os.environ["QRES_TEST_HAS_NETWORK"] = "1"
        os.execvp("unshare", [*UNSHARE, sys.executable, "-B", *sys.argv])
    os.umask(0o022)
    sys.exit(main([
        new_directories_are_private,
        existing_directories_are_closed,
        directories_with_other_uses_stay_open,
        another_user_gets_the_remedy,
        a_directory_of_another_user_is_used,
        a_fresh_recorder_refuses_each_exposed_file,
        a_recorder_with_rows_reports_an_exposed_file,
        a_member_with_rows_uses_an_exposed_join_file,
        a_file_of_root_may_be_lent_to_a_group,
        logins_reach_only_private_addresses_in_clear_text,
        forwarding_keeps_its_rows_until_clear_text_is_accepted,
        a_notification_never_takes_a_login_to_a_public_address,
        reports_omit_the_arguments_of_exec,
        no_means_no,
        names_are_not_options,
    ]))
