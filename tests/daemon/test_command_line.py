#!/usr/bin/env python3
"""test_command_line.py: spellings of options, generated documents and addresses.

Usage: test_command_line.py BUILD [CASE...]. Prints TAP. Recorders run in temporary
directories and listen on loopback only; no name is looked up beyond localhost.
"""

import http.client
import json
import re
import shutil
import signal
import socket
import subprocess
import sys
from contextlib import contextmanager
from unittest import SkipTest

from harness import BUILD, HANG_LIMIT_S, NAMES, Recorder, free_ports, run_program, tap


def run(work, program, *words):
    return run_program(program, *map(str, words), cwd=work, input="")


def show(work, *words):
    return run(work, "qresd", "--state", "state", "--show", *words)


def accepts_all_forms_of_options(work):
    for words, line in [
            ("--stdin a --keep-days=3", "keep-days = 3 "),
            ("--stdin=a --keep-size 1K", "keep-size = 1024 "),
            ("--stdin a --keep-days 3 --", "keep-days = 3 "),
            ("--stdin a --exec --help", "exec = --help "),
            ("--follow=a=b=c", "[stream a]\nfollow = b=c")]:
        done = show(work, *words.split())
        assert done.returncode == 0 and line in done.stdout, (words, done)
    for words in ("--help --nonsense", "word --help", "--version --keep-days 0"):
        done = run(work, "qresd", *words.split())
        assert done.returncode == 0 and "qresd" in done.stdout, (words, done)


def reports_usage_errors(work):
    for words, message in [
            ("--stdn a", 'unknown option --stdn; did you mean "--stdin"?'),
            ("-stdin a", 'unknown option -stdin; did you mean "--stdin"?'),
            ("-http 0", 'unknown option -http; did you mean "--http"?'),
            ("--stdi a", 'unknown option --stdi; did you mean "--stdin"?'),
            ("--stdin a --keep 3", "unknown option --keep"),
            ("--=a", "unknown option --"),
            ("--nonsense --help", "unknown option --nonsense"),
            ("--stdin", "missing value: expected --stdin STREAM"),
            ("--test=yes", "--test does not accept a value, but 'yes' was given"),
            ("--udp 5140", "invalid --udp value '5140': expected STREAM=PORT"),
            ("--stdin a word", "unexpected argument 'word'"),
            ("--stdin a -- --test", "unexpected argument '--test'"),
            ("help none", "expected man or bash")]:
        done = run(work, "qresd", *words.split())
        assert done.returncode == 2 and message in done.stderr, (words, done)


def simulator_suggests_corrections(work):
    for words, message in [
            ("rum", 'did you mean "run"?'),
            ("help replai", 'did you mean "replay"?'),
            ("run agree --node 5", 'did you mean "--nodes"?'),
            ("run agree -j1000001", "expected an integer from 1 to 1000000"),
            ("run agree" + " --set a=b" * 17, "too many --set options: at most 16")]:
        done = run(work, "qres-sim", *words.split())
        assert done.returncode == 2 and message in done.stderr, (words, done)


def described_options(text):
    return re.findall(r"^  (?:-h, )?(--[a-z-]+)", text, re.M)


def short_help_leads_to_every_option(work):
    def helped(*words):
        done = run(work, "qresd", *words)
        assert done.returncode == 0 and not done.stderr, (words, done)
        return done.stdout

    short, options = helped("--help"), described_options(helped("--help", "all"))
    assert short == helped("-h") == helped("help") == helped("--help", "--state", "x")
    assert short.count("\n") <= 66, short
    summary, index = short.split("\nAll options:\n")
    assert re.findall(r"--[a-z-]+", index) == options, index
    assert set(re.findall(r"--[a-z-]+", summary)) <= set(options), summary
    *topics, last = re.findall(r"\w+", summary.rpartition(":")[2])
    sections = "".join(helped("-h", topic) for topic in topics)
    assert last == "all" and described_options(sections) == options[:-2], sections
    assert helped("--help", "keep-size") == helped("help", "storage")
    # Release 0.6 ignored the word, so the exit code is 0.
    done = run(work, "qresd", "--help", "none")
    assert (done.returncode, done.stdout) == (0, short), done
    assert "unknown help topic 'none'" in done.stderr, done


def manual_lists_every_option(work):
    options = described_options(run(work, "qresd", "--help", "all").stdout)
    manual = run(work, "qresd", "help", "man").stdout
    listed = re.findall(r"^\.TP\n(?:\S+, )?\\fB(--[a-z-]+)",
                        manual.replace("\\-", "-"), re.M)
    assert "--privacy-days" in options and listed == options, listed
    assert ".SH SIGNALS" in manual
    if shutil.which("mandoc"):
        subprocess.run(["mandoc", "-Tlint", "-Wstyle"], input=manual, text=True,
                       check=True)


def completes_options_and_choices(work):
    (work / "qresd.bash").write_text(run(work, "qresd", "help", "bash").stdout)
    for words, expected in [("--kee", "--keep-days --keep-hours-days --keep-size"),
                            ("--stdin a --wat", "--watch-days"),
                            ("--preset p", "production"), ("--config q", "")]:
        script = (f". ./qresd.bash; COMP_WORDS=(qresd {words}); "
                  f'COMP_CWORD={len(words.split())}; _qresd; echo "${{COMPREPLY[*]}}"')
        found = subprocess.check_output(["bash", "-c", script], cwd=work, text=True)
        assert found.strip() == expected, (words, found)


@contextmanager
def recorder(work, *words):
    """Yields a running qresd, and a function that waits for a pattern in its log."""
    def logged(pattern):
        return running.wait_for_log(f"(?s){pattern}")

    with Recorder(BUILD, work) as running:
        process = running.start(*words, stdin=subprocess.DEVNULL)
        logged("recording to")
        yield process, logged
        running.stop()


def require_ipv6():
    try:
        with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as probe:
            probe.bind(("::1", 0))
    except OSError as error:
        raise SkipTest(f"not applicable: no IPv6: {error}") from error


def send(number, port, text):
    family = socket.AF_INET6 if ":" in number else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as sender:
        sender.sendto(text.encode(), (number, port))


def ask(number, port, host):
    connection = http.client.HTTPConnection(number, port, timeout=HANG_LIMIT_S)
    try:
        connection.request("GET", "/health", headers={"Host": host})
        return connection.getresponse().status
    finally:
        connection.close()


def check_udp(work, host, number):
    """The socket survives a reload; a reload that cannot resolve it is refused."""
    port, = free_ports(1)
    (work / "q.ini").write_text(f"[stream a]\nudp = {host}:{port}\n")
    with recorder(work, "--config", "q.ini") as (process, logged):
        send(number, port, "1,2\n")
        (work / "q.ini").write_text(f"sync = 2s\n[stream a]\nudp = {host}:{port}\n")
        process.send_signal(signal.SIGHUP)
        logged("reloading the configuration")
        send(number, port, "3,4\n")
        logged("recording to.*recording to")
        (work / "q.ini").write_text(f"[stream a]\nudp = [::1%nonesuch]:{port}\n")
        process.send_signal(signal.SIGHUP)
        logged("udp: cannot resolve")
        send(number, port, "5,6\n")
    rows = run(work, "qres", "query", "a", "--state", "state").stdout
    assert all(row in rows for row in ("1,2", "3,4", "5,6")), rows


def check_http(work, host, number):
    with recorder(work, "--post", "a", "--http", f"{host}:0") as (_, logged):
        port = int(logged(r"listening on http://\S+:(\d+)\n")[1])
        assert ask(number, port, f"{host}:{port}") == 200
        assert ask(number, port, f"other.example:{port}") == 403


def check_listen(work, host, shown):
    init = run(work, "qres", "swarm", "init", "s", "--nodes", 1)
    assert init.returncode == 0, init.stderr
    port, = free_ports(1)
    join = next(work.glob("s/*.join"))
    with recorder(work, "--join", join, "--listen", f"{host}:{port}"):
        status = run(work, "qres", "node", "status", "--json", "--state", "state")
        assert json.dumps(f"{shown}:{port}") in status.stdout, status


def listens_on_names(work):
    check_udp(work, "localhost", "127.0.0.1")
    check_http(work, "localhost", "127.0.0.1")
    check_http(work, "[::ffff:127.0.0.1]", "127.0.0.1")
    # The resolver converts this name itself; Host would not accept it by default.
    check_http(work, "0x7f000001", "127.0.0.1")
    check_listen(work, "localhost", "127.0.0.1")


def listens_on_ipv6(work):
    require_ipv6()
    check_udp(work, "[::1]", "::1")
    for name, host, number in (("b", "[::1]", "::1"), ("c", "[0:0:0:0:0:0:0:1]", "::1"),
                               ("d", "[::ffff:127.0.0.1]", "127.0.0.1")):
        port, = free_ports(1)
        with recorder(work, "--udp", f"{name}={host}:{port}"):
            send(number, port, "7,8\n")
        assert "7,8" in run(work, "qres", "query", name, "--state", "state").stdout
    check_http(work, "[::1]", "::1")
    check_listen(work, "[::1]", "[::1]")


def requires_a_token_beyond_loopback(work):
    """--show opens no socket. The resolver converts the name 0x0 to 0.0.0.0."""
    for host in ("localhost", "127.0.0.2", "[::1]", "[0::1]", "[::ffff:127.0.0.1]"):
        done = show(work, "--post", "a", "--http", f"{host}:7380")
        assert done.returncode == 0, (host, done)
    for host in ("0.0.0.0", "0x0", "[::]", "[::ffff:0.0.0.0]", "[::ffff:192.0.2.7]"):
        done = show(work, "--post", "a", "--http", f"{host}:7380")
        assert done.returncode == 2 and "token-file" in done.stderr, (host, done)


CASES = (accepts_all_forms_of_options, reports_usage_errors,
         simulator_suggests_corrections, short_help_leads_to_every_option,
         manual_lists_every_option, completes_options_and_choices, listens_on_names,
         listens_on_ipv6, requires_a_token_beyond_loopback)


if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=tap.temporary_directory))
