#!/usr/bin/env python3
"""test_configuration.py: configuration files, the hook, the status socket and `cert`.

Usage: test_configuration.py BUILD [CASE...]. Prints TAP. Recorders run in temporary
directories and listen on loopback only.
"""

import csv
import json
import re
import shutil
import signal
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

from harness import (
    BUILD,
    HANG_LIMIT_S,
    NAMES,
    Recorder,
    compile_library,
    copy_live_directory,
    free_ports,
    preload_variables,
    run_program,
    tap,
    wait_until,
)

LONG_NAME = "building_north_floor_three_room_twelve_sensor_temperature"


def run(work, program, *words, text=""):
    return run_program(program, *map(str, words), cwd=work, input=text)


@contextmanager
def recorder(work, state, *words, **variables):
    """Yields a running qresd, which must exit successfully."""
    with Recorder(BUILD, work) as running:
        running.state = state  # relative, as the length of the path is tested
        process = running.start(*words, **variables)
        process.wait_for_log("recording to")
        yield process
        process.terminate()
        assert process.wait(HANG_LIMIT_S) == 0, process.log


def status(work, state):
    return json.loads(
        run(work, "qres", "node", "status", "--json", "--state", state).stdout)


# ---- configuration files ------------------------------------------------------------


def show(work, text):
    (work / "q.ini").write_bytes(text.encode())
    return run(work, "qresd", "--config", "q.ini", "--show")


def shown_lines(done):
    """The output of --show without the origin of each value."""
    assert done.returncode == 0, done.stderr
    return [line.rsplit(" ; ", 1)[0].rstrip() if ".ini:" in line else line
            for line in done.stdout.splitlines()]


def names_and_lines_of_any_length(work):
    for size in 42, 43, 49, 50, 100:
        name = "n" * size
        assert f"[stream {name}]" in shown_lines(
            show(work, f"[stream {name}]\nudp = 1\n"))
    names = [f"{LONG_NAME}_a", f"{LONG_NAME}_b", f"home/{LONG_NAME}"]
    lines = shown_lines(show(work, "".join(f"[stream {x}]\nudp = 1\n" for x in names)))
    assert all(f"[stream {name}]" in lines for name in names), lines
    for size in *range(186, 202), 4000, 70000:
        path = "p" * size
        lines = shown_lines(show(
            work, f"; {path}keep-days = 1\n[stream a]\nfollow = {path}"))
        assert f"follow = {path}" in lines, size
        assert not any("keep-days" in line for line in lines), size


def syntax(work):
    stream = "[stream a]\n"
    for text, expected, warning in (
            ("  keep-days = 3\n\tkeep-size: 4\n  [stream a]\n  udp = 1\n"
             "  by-name = yes\n",
             ["keep-days = 3", "keep-size = 4", "udp = 1", "by-name = yes"], ""),
            ("\ufeff[stream a] ; oven\r\n  # note\r\nudp=1 ; note\r\n",
             ["udp = 1"], ""),
            ("join = a\n  b.join\n  listen = 9\n",
             ["join = a", "join = b.join", "listen = 9"], ""),
            (stream + "follow = a;b#c\n", ["follow = a;b#c"], ""),
            (stream + 'follow = "a"\n', ['follow = "a"'], ""),
            (stream + 'follow = "a ;b" ; note\n', ['follow = "a ;b"'], ""),
            ("exec = sh -c 'a ; b' ; it's\n", ["exec = sh ***"], ""),
            (stream + "follow = a ;b.csv\n", ["follow = a"],
             'q.ini:2: warning: the value is cut short by the comment "b.csv"'),
            (stream + "follow = a # oven\n", ["follow = a # oven"],
             "q.ini:2: warning: # is part of the value"),
            (stream + "stdin = no\nudp = 1\n", ["udp = 1"], ""),
            ("  [stream a]\n[stream b]\nudp = 1\n", ["[stream b]"],
             "q.ini:1: warning: no source"),
            ("[privacy] epsilon = 4\n", [], "q.ini:1: warning: ignored")):
        done = show(work, text)
        assert set(expected) <= set(shown_lines(done)), (text, done.stdout)
        assert warning in done.stderr and bool(warning) == bool(done.stderr), done
    (work / "a ;b").write_text("t\n1.5\n")
    show(work, stream + 'follow = "a ;b"\n')
    done = run(work, "qresd", "--config", "q.ini", "--test")
    assert done.returncode == 0 and "1.5" in done.stdout, done


def errors_name_their_line(work):
    comment = "; " + "c" * 1000 + "\n"
    for text, expected in (
            (comment + "kep-days = 1\n", 'q.ini:2: unknown key "kep-days"'),
            ("nonsense\nkep-days = 1\n", "q.ini:1: syntax error"),
            ("keep-days = 1\n  2\n", "q.ini:2: syntax error"),
            (comment + "[stream a]\n[stream b]\nudp = 1\n",
             "q.ini:2: the section has no source"),
            ("\n[stream a\n", "q.ini:2: expected ]"),
            (f"[stream {'n' * 101}]\nudp = 1\n", "expected 1 to 100"),
            ("\nstate = a\0b\n", "q.ini:2: contains a zero byte"),
            (f"listen = {'1' * 90}:9\n", "q.ini:1: invalid listen address"),
            ("\n;" + "c" * 2**20, "q.ini:2: the line is longer")):
        done = show(work, text)
        assert done.returncode == 2 and expected in done.stderr, (expected, done.stderr)
    done = run(work, "qresd", "--config", ".", "--stdin", "x", "--show")
    assert done.returncode == 2 and "Is a directory" in done.stderr, done
    deep = work / ("d" * 200) / "named.ini"
    deep.parent.mkdir()
    deep.write_text("nonsense\n")
    assert "named.ini:1: " in run(work, "qresd", "--config", deep).stderr


def stream_under_a_truncated_name(work):
    """Release 0.3 recorded [stream LONG_NAME] as its first 42 bytes."""
    old = LONG_NAME[:42]
    (work / "q.ini").write_text(f"state = s\nspeaks = {old}\n"
                                f"[stream {LONG_NAME}]\nstdin = yes\n")
    done = run(work, "qresd", "--config", "q.ini", "--show")
    assert (done.returncode, done.stderr) == (0, ""), done
    run(work, "qresd", "--state", "s", "--stdin", old, text="v\n1.5\n")
    done = run(work, "qresd", "--config", "q.ini", text="v\n2.5\n")
    assert done.returncode == 0, done
    for name, value in (old, "1.5"), (LONG_NAME, "2.5"):
        rows = run(work, "qres", "query", "--state", "s", name).stdout.splitlines()
        assert [row.split(",")[1] for row in rows] == ["v", value], rows


# ---- the table of settings ----------------------------------------------------------

# Satisfies what the keys require of each other. The stream is named a.
ENABLED = {
    "udp": "7", "join": "j", "privacy": "2", "masked": "yes", "record-events": "e",
    "http": "7", "token-file": "t", "mqtt": "mqtts://localhost", "mqtt-cert-file": "c",
    "mqtt-key-file": "k", "receive": "r", "receive-secret-file": "s",
    "forward": "mqtts://localhost/f", "forward-secret-file": "s",
    "forward-cert-file": "c", "forward-key-file": "k",
    "ntfy": "/n", "webhook": "/w", "smtp": "smtp://localhost", "email": "a@b",
    "email-from": "c@d", "tls-cert-file": "c", "tls-key-file": "k",
    "heartbeat": "/h"}
UPLINKS = {"uplinks": "yes", "schema": "60s temp"}
# By key, or else by type.
SAMPLES = ENABLED | UPLINKS | {
    "speaks": "a:x", "predictor": "a:x=g", "time-zone": "+02:00", "date-order": "dmy",
    "decimal-mark": "comma",
    "keep-size": str(2**63 - 1), "anomaly-sensitivity": "2", "late-after": "2d",
    "contacts": "127.0.0.1:7", "notify-repeat": "4h",
    "series": "a:x hold=1h", "notify-to": "ntfy,a@b", "notify-daily": "08:00",
    "dashboard-url": "https://example.org/qres",
    "rule": "a: a:x > 1", "integer": "17", "number": "0.125", "size": "4096",
    "interval": "7s", "address": "9", "path": "a ;b", "boolean": "yes", "`yes`": "yes"}
# The keys of releases 0.3 to 0.7. Files have them, so none may ever be refused.
RELEASED = """stdin follow udp post by-name state keep-days keep-hours-days keep-size
watch-days exec join listen speaks http token-file read-token-file dashboard
first-estimate record-events events-size privacy privacy-delta privacy-releases
privacy-bound privacy-days masked proofs-always preset token-always http-read-only key
time time-zone date-order influx max-streams max-series anomaly-sensitivity mqtt topic
mqtt-client-id mqtt-credentials-file mqtt-ca-file mqtt-cert-file mqtt-key-file
mqtt-events mqtt-naming sync max-body max-rate max-query-seconds max-query-points
http-hosts uplinks schema uplink-port max-devices link predictor forward
forward-interval forward-credentials-file forward-ca-file forward-cert-file
forward-key-file forward-secret-file site receive receive-secret-file forward-kind
arrival-time tls-cert-file tls-key-file notify late-after
anomaly-shape anomaly-peers rule series write-token-file acknowledge contacts
model-history model-history-size submission-expiry notify-repeat ntfy
ntfy-credentials-file ntfy-ca-file webhook webhook-credentials-file webhook-ca-file
email email-from smtp smtp-credentials-file smtp-ca-file privacy-blocks eviction-order
exec-retry ntfy-name webhook-name notify-to dashboard-url webhook-template-file
webhook-accept-redirect smtp-hello-name heartbeat heartbeat-interval
heartbeat-credentials-file heartbeat-ca-file notify-daily webhook-group"""
# Their other names, below [privacy].
RELEASED_ALIASES = {"privacy": "epsilon"} | {
    f"privacy-{name}": name
    for name in ("delta", "releases", "bound", "days", "blocks")}


def setting_rows(work: Path) -> dict[str, dict[str, str]]:
    lines = run(work, "qresd", "help", "settings").stdout.splitlines()
    return {row["name"]: row
            for row in csv.DictReader(lines, delimiter="\t", quoting=csv.QUOTE_NONE)}


def shown_values(done: subprocess.CompletedProcess[str]) -> list[tuple[str, str]]:
    assert done.returncode == 0, done
    return re.findall(r'^(\S+) = "?(.*?)"?(?: +; .*)?$', done.stdout, re.MULTILINE)


def sample_settings(row: dict[str, str]) -> dict[str, str]:
    """A value for the row's key, and the keys that it requires."""
    name = row["name"]
    value = (row["choices"].split()[0] if row["choices"]
             else SAMPLES.get(name, SAMPLES.get(row["type"], "word")))
    given = ENABLED | (UPLINKS if row["topic"] == "Uplink" else {}) | {name: value}
    if name in ("stdin", "follow", "post", "topic"):
        del given["udp"]
    return given


def every_released_key_is_accepted_in_a_file(work: Path) -> None:
    rows = setting_rows(work)
    assert not set(RELEASED.split()) - set(rows), "a retired key must not stop a start"
    for name, key in (*((name, name) for name in RELEASED.split()),
                      *RELEASED_ALIASES.items()):
        given = sample_settings(rows[name])
        sections = {"": "", "[privacy]\n": "", "[stream a]\n": ""}
        for each, value in given.items():
            is_of_stream = rows[each]["topic"] in ("Stream", "Uplink")
            section = ("[stream a]\n" if is_of_stream
                       else "[privacy]\n" if each == name != key else "")
            text = f'"{value}"' if ";" in value else value
            sections[section] += f"{key if each == name else each} = {text}\n"
        done = show(work, "".join(head + lines for head, lines in sections.items()))
        assert (rows[name]["alias"] or name, given[name]) in shown_values(done), key
    for head in "", "[security]\n":
        done = show(work, head + "separate-databases = no\n")
        assert done.returncode == 0 and done.stderr.count("retired key") == 1, done
    for key in "keep", "keep-day", "kep-days":  # no release completed a key in a file
        done = show(work, f"{key} = 3\n")
        assert done.returncode == 2 and f'unknown key "{key}"' in done.stderr, done


def every_setting_is_shown_and_read_back(work: Path) -> None:
    rows = setting_rows(work)
    for name, row in rows.items():
        given = sample_settings(row)
        value = given[name]
        words = [f"--{key}=a" if (rows[key]["argument"], text) == ("STREAM", "yes")
                 else f"--{key}=a={text}" if rows[key]["argument"].startswith("STREAM=")
                 else f"--{key}={text}" for key, text in given.items()]
        done = run(work, "qresd", "--show", *words)
        assert (row["alias"] or name, value) in shown_values(done), (name, done)
        assert shown_values(show(work, done.stdout)) == shown_values(done), name


def help_has_every_option_and_default(work: Path) -> None:
    usage = run(work, "qresd", "--help", "all").stdout
    completion = run(work, "qresd", "help", "bash").stdout
    options = re.findall(r"--([a-z-]+)", re.findall(r"list='(--.*?)'", completion)[-1])
    listed = re.findall(r"^  (?:-h, )?--(\S+)", usage, re.MULTILINE)
    assert sorted(listed) == sorted(options), listed
    other = re.findall(r"^  (?:-h, )?--(\S+)", usage.split("\nOther:\n")[1], re.M)
    assert other == ["help", "version"], "add new options to help_sections"
    shown = dict(shown_values(show(work, "join = j\nprivacy = 2\n")))
    for row in setting_rows(work).values():
        default = row["initial"] or row["unset"]
        text = f"{row['help']} (default: {default})" if default else row["help"]
        assert text and text in " ".join(usage.split()), row
        if row["name"] == "privacy-blocks":
            assert row["alias"] not in shown, shown
        elif row["name"].startswith("privacy-"):  # privacy_budget.c has the defaults
            assert float(shown[row["alias"]]) == float(default), row


# ---- the hook -----------------------------------------------------------------------


def run_hook(work, script, arguments=""):
    """The log of a recorder whose sensor gets stuck."""
    hook = work / "my hook"
    hook.write_text(f"#!/bin/sh\n{script}\n")
    hook.chmod(0o755)
    (work / "hook").unlink(missing_ok=True)
    (work / "hook").symlink_to(hook)
    rows = "".join(f"{i % 9}\n" for i in range(600)) + "5\n" * 1000
    (work / "q.ini").write_text(f"exec = {arguments or './hook'}\n"
                                "[stream x]\nstdin = yes\n")
    shutil.rmtree(work / "s", ignore_errors=True)
    with recorder(work, "s", "--config", "q.ini") as process:
        process.stdin.write("v\n" + rows)
        process.stdin.close()
        process.wait(HANG_LIMIT_S)
    return process.log


def hook_errors_are_logged(work):
    log = run_hook(work, "echo one >&2; echo two >/dev/stderr; printf end >&2; exit 3")
    for line in "one", "two", "end", "the exec program exited with status 3":
        assert f"qresd: ./hook: {line}\n" in log, log
    log = run_hook(work, "head -c 200000 /dev/zero | tr '\\0' @ >&2; kill -KILL $$")
    assert "./hook: the exec program was terminated by signal 9" in log, log[-300:]
    assert log.count("@") == 200000 * log.count("exec program was terminated by")


def hook_outlives_the_recorder(work):
    """Writing to standard error does not kill what the hook left running."""
    try:
        run_hook(work, "(while [ -e hook ] && [ ! -e go ]; do sleep 0.05; done; "
                       "echo late >&2 && touch done) &")
    finally:
        (work / "go").touch()
    wait_until((work / "done").exists)


def hook_arguments(work):
    many = [f"w{i}" for i in range(40)]
    pairs = [('"a b"', ["a b"]), ("'c \"d\" ; e'", ['c "d" ; e']), ('""', [""]),
             ('--to="f g"', ["--to=f g"]), (r'"h \" i"', ['h " i']),
             ("it's Bob's", ["it's", "Bob's"]), ('{"k":"v"}', ['{"k":"v"}']),
             (r"a\b $HOME", [r"a\b", "$HOME"]), (" ".join(many), many),
             ('"open end', ['"open', "end"])]
    run_hook(work, 'printf "%s\\n" "$@" >"$$.words"',
             '"./my hook" ' + " ".join(text for text, _ in pairs))
    words = next(work.glob("*.words")).read_text().splitlines()
    assert words[:-3] == [word for _, words in pairs for word in words], words
    assert words[-3:-1] == ["still", "x"], words


# ---- the status socket --------------------------------------------------------------


def status_with_a_long_path(work):
    (work / "a.csv").touch()
    for size in 99, 110, 600:
        state = Path(*["d" * 49] * (size // 50), "e" * (size % 50 + 1))
        (work / state).mkdir(parents=True)
        with recorder(work, state, "--follow", "x=a.csv") as process:
            assert status(work, state)[0]["pid"] == process.pid
            process.send_signal(signal.SIGHUP)
            wait_until(lambda: process.log.count("recording to") == 2)
            assert status(work, state)[0]["pid"] == process.pid
        assert not [path for path in work.rglob("*") if path.is_socket()]


def status_without_sockets(work):
    """bind() fails as it does on exFAT."""
    environment = preload_variables(compile_library(
        "#include <errno.h>\nint bind(void) { errno = EPERM; return -1; }\n"))
    with recorder(work, "s", "--stdin", "x", **environment) as process:
        for words in ["status"], ["status", "--json"], ["leave"]:
            done = run(work, "qres", "node", *words, "--state", "s")
            assert done.returncode == 1 and "no recorder" not in done.stderr, done
            assert "is running" in done.stderr and "not permitted" in done.stderr, done
        copy_live_directory(work / "s", work / "crashed")
        (work / f"crashed/run/{process.pid}").rename(work / "crashed/run/1")
    for state in "s", "crashed":
        done = run(work, "qres", "node", "status", "--state", state)
        assert done.returncode == 1 and "no recorder is running" in done.stderr, done


# ---- cert install -------------------------------------------------------------------


def member_options():
    return ["--stdin", "x", "--join", "own/node-01.join",
            "--listen", f"127.0.0.1:{free_ports(1)[0]}"]


def create_swarms(work, nodes=4):
    """The swarms own and other, and in `work`/s a stopped member of own."""
    for name in "own", "other":
        run(work, "qres", "swarm", "init", name, "--nodes", nodes)
        run(work, "qres", "cert", "revoke", name, *range(2, nodes + 1))
        shutil.copy(work / name / "node-02.revoked", work / f"{name}.revoked")
    assert run(work, "qresd", "--state", "s", *member_options()).returncode == 0


def install(work, state, *files):
    return run(work, "qres", "cert", "install", *files, "--state", state)


def assert_refused(work, state, *files, reason="--state"):
    before = set(work.rglob("*"))
    done = install(work, state, *files)
    assert (done.returncode, done.stdout) == (1, "") and reason in done.stderr, done
    assert set(work.rglob("*")) == before


def install_requires_a_member(work):
    create_swarms(work)
    run(work, "qresd", "--state", "archive-only", "--stdin", "x", text="v\n1\n")
    (work / "empty").mkdir()
    (work / "mistaken/swarm/revoked").mkdir(parents=True)
    for state in "missing", "empty", "archive-only", "mistaken", "own", "own.revoked":
        assert_refused(work, state, "own.revoked")
    assert_refused(work, "s", "other.revoked")
    assert_refused(work, "s", "own.revoked", "other.revoked")
    done = install(work, "s", "own.revoked")
    assert (done.returncode, done.stdout) == (0, ""), done
    assert "no effect until the member in s is started" in done.stderr, done
    with recorder(work, "s", *member_options()):
        assert status(work, "s")[0]["node"]["revoked"] == [2]
        done = install(work, "s", "own/node-03.revoked")
        assert (done.returncode, done.stderr) == (0, ""), done
        assert done.stdout.startswith("node 3 is revoked"), done


def install_for_a_member_of_release_03(work):
    """Its directory lacks the policy, so join files identify the swarm."""
    create_swarms(work)
    next(work.glob("s/swarm/*/policy")).unlink()
    assert_refused(work, "s", "other/node-02.revoked")
    for file, is_verified in ("own/node-02.revoked", True), ("own.revoked", False):
        done = install(work, "s", file)
        assert done.returncode == 0, done
        assert ("not verified" not in done.stderr) == is_verified, done
    shutil.copy(work / "own/node-01.join", work / "s")
    assert_refused(work, "s", "other.revoked")


def install_within_the_limit(work):
    """Members hold 128 revocations and ignore further ones."""
    create_swarms(work)
    run(work, "qres", "cert", "revoke", "own", "--force", *range(5, 131))
    files = sorted(work.glob("own/*.revoked"))
    assert_refused(work, "s", *files, reason="limit of 128")
    assert install(work, "s", files[0], *files[:128]).returncode == 0
    assert_refused(work, "s", files[128], reason="limit of 128")
    assert install(work, "s", files[0]).returncode == 0


CASES = (names_and_lines_of_any_length, syntax, errors_name_their_line,
         every_setting_is_shown_and_read_back,
         every_released_key_is_accepted_in_a_file, help_has_every_option_and_default,
         stream_under_a_truncated_name, hook_errors_are_logged,
         hook_outlives_the_recorder, hook_arguments, status_with_a_long_path,
         status_without_sockets)
SWARM_CASES = (install_requires_a_member, install_for_a_member_of_release_03,
               install_within_the_limit)


def main():
    cases = CASES + SWARM_CASES
    return tap.run(cases, NAMES, fixture=tap.temporary_directory, parallel=4)


if __name__ == "__main__":
    sys.exit(main())
