#!/usr/bin/env python3
"""freeze_0_4.py: records how qres and qresd 0.4 wrote parts of released/0.4/stored.

Usage: freeze_0_4.py BUILD SOURCE OUT [PART...], with the build and the source tree of
commit 33d22f35. Each part becomes a directory in OUT. All data are invented. Never
replace the stored directories: later files prove nothing about released ones.
"""

import gzip
import json
import math
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path

from features_0_4 import PREDICTORS, build_library
from site_0_4 import DAY_S, SAMPLES, WRITTEN_S, Receiver, Site, free_ports
from test_released_mqtt import TOPICS, Broker, messages

BUILD, SOURCE, OUT = (Path(word).resolve() for word in sys.argv[1:4])


def save(path, value):
    text = json.dumps(value, indent=1) + "\n" if ".json" in path.name else value
    data = text.encode()
    path.write_bytes(gzip.compress(data, mtime=0) if path.suffix == ".gz" else data)


def save_state(site, out):
    shutil.copytree(site.state, out / "state", ignore=shutil.ignore_patterns("run"))


def qres(site, *words):
    done = site.qres(*map(str, words))
    assert done.returncode == 0, done.stderr
    return done.stdout


def alerts(work, out):
    """Six hourly sensors, of which three fail, and two tanks, which both fail."""
    draws = random.Random(1)

    def hall(hours):
        lines = []
        for hour in hours:
            for device in range(6):
                value = (20 + 4 * math.sin(hour / 3.82) + 2 * math.sin(hour / 31)
                         + device / 5 + draws.gauss(0, 0.1))
                if device == 0 and -60 <= hour < 0:
                    value += 4
                if device == 1 and -30 <= hour < 0:
                    value = 21
                if device != 2 or not -20 <= hour < 0:
                    lines.append(f"hall,id={device} temp={value:.2f} "
                                 f"{WRITTEN_S + 3600 * hour}\n")
        return "".join(lines)

    seconds = iter(range(WRITTEN_S - 3000, WRITTEN_S))

    def tank(device, values):
        return "".join(f"tank,id={device} level={value:.2f} {next(seconds)}\n"
                       for value in values)

    with Site(BUILD, work) as site:
        site.set_clock(WRITTEN_S)
        site.serve("--influx", "yes")
        site.post("/write?precision=s", hall(range(-20 * 24, 0)))
        site.stop()
        site.set_clock(WRITTEN_S, speed=20)
        site.serve("--influx", "yes")
        site.post("/write?precision=s", tank(
            1, [draws.gauss(50, 1) for _ in range(600)] + [50] * 300))
        for value in range(20):
            site.post("/write?precision=s", tank(1, [50]) + tank(2, [value]))
            time.sleep(0.06)  # the recorder learns the usual pause between rows

        def has_all_kinds():
            site.post("/write?precision=s", tank(1, [50]))
            return {alert[0] for alert in site.alerts("?active=yes")} == {
                "still", "silent", "suspect", "frozen", "missing"}

        site.until(has_all_kinds, "the alerts")
        active = site.alerts("?active=yes")
        site.stop()
        save_state(site, out)
    save(out / "active.json", active)
    save(out / "input.json.gz", {
        "stuck": tank(1, [50] * 400), "repaired": tank(1, [51]) + tank(2, [7]),
        "healthy": hall(range(5 * 24))})


def mqtt(work, out):
    """A recorder acknowledges 20 messages and is killed. A tap keeps its requests."""
    sent = bytearray()

    def copy(source, sink, kept):
        with suppress(OSError):
            while data := source.recv(65536):
                kept += data
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

    def tap():
        client, address = server.accept()[0], ("127.0.0.1", broker.port)
        upstream = socket.create_connection(address)
        threading.Thread(target=copy, args=(upstream, client, bytearray())).start()
        copy(client, upstream, sent)

    with (Broker(work) as broker, Site(BUILD, work) as site,
          socket.create_server(("127.0.0.1", 0)) as server):
        threading.Thread(target=tap).start()
        site.set_clock(WRITTEN_S)
        site.serve("--mqtt", f"mqtt://127.0.0.1:{server.getsockname()[1]}", *TOPICS,
                   "--topic", "retired=old/+device")
        site.until(lambda: site.get("/api/status")["mqtt"]["subscriptions"] == 3,
                   "the subscriptions")
        requests = sent.hex()
        broker.publish(messages(range(10)))
        site.until(lambda: broker.process.log.count("Received PUBACK") == 20,
                   "the acknowledgements")
        client_id = site.get("/api/status")["mqtt"]["client_id"]
        site.kill()
        save_state(site, out)
    save(out / "session.json", {"client_id": client_id, "requests": requests})


def predictive(work, out):
    """Two senders, one of them one-way. A recorder stops in the middle of both."""
    draws = random.Random(2)
    source = [(WRITTEN_S - DAY_S + 60 * i, round(1000 + 3 * math.sin(i / 50), 2),
               round(8 * math.sin(i / 9) + draws.gauss(0, 0.05), 1))
              for i in range(400)]
    save(work / "in.csv", "time,pressure,temp\n" + "".join(
        f"{at},{pressure:.2f},{temp:.1f}\n" for at, pressure, temp in source))
    (out / "links").mkdir()
    senders = {"roof": ["--bound", "0,0.2,0.5"],
               "shed": ["--bound", "0,0.5,0", "--one-way", "--wait", 3]}
    datagrams = {}
    with Receiver(BUILD, work, out / "links") as site:
        for device, options in senders.items():
            process = subprocess.Popen(
                [BUILD / "qres", "stream", "send", "in.csv", "--view", "f64", "--pace",
                 "2", "--device", device, "--link", out / f"links/{device}.link",
                 "--udp", f"127.0.0.1:{site.sender.getsockname()[1]}",
                 *map(str, options)], cwd=work)
            datagrams[device] = list(iter(lambda: site.sender.recv(2048).hex(), ""))
            assert process.wait() == 0
            site.sender.settimeout(0.1)
            with suppress(TimeoutError):  # the end is announced several times
                while True:
                    site.sender.recv(2048)
            site.sender.settimeout(60)
        before, after = [], []
        for each in datagrams.values():
            before += each[:len(each) * 3 // 5]
            after += each[len(each) * 3 // 5:]
        site.listen(WRITTEN_S)
        site.send(before)
        waiting = {name: each["rows_waiting"] for name, each in site.devices().items()}
        assert all(waiting.values()), waiting
        site.stop()
        save_state(site, out)
        stored_count = len(site.query("weather")) - 1
        site.listen(WRITTEN_S + 10)
        site.send(after)
        site.stop()
        rows = site.query("weather")
    (work / "new").mkdir()
    with Receiver(BUILD, work / "new", out / "links") as site:
        site.listen(WRITTEN_S)
        site.send(datagrams["roof"][:1])
        site.send(datagrams["roof"][2:3])
        request = site.sender.recv(2048).hex()
    # Each value is within the bound that its status states.
    for device in senders:
        own = [row.split(",") for row in rows if f",{device}," in row]
        assert len(own) > 330, len(own)
        for row, original in zip(own, source, strict=False):
            for value, status, exact in zip(row[2::2], row[3::2], original[1:],
                                            strict=True):
                bound = 0 if status == "exact" else float(status.split()[1])
                assert abs(float(value) - exact) <= bound + 1e-9, (row, original)
    save(out / "streams.json.gz", {
        "before": before, "after": after, "request": request, "rows": rows,
        "received_count": stored_count + sum(waiting.values())})


def predictors(work, out):
    """Two columns use a gene, and one is in a storm. A third uses a library."""
    draws = random.Random(3)
    shape = [draws.randint(-1500, 1500) for _ in range(200)]

    def table(values):
        return "v\n" + "".join(f"{value / 100:.2f}\n" for value in values)

    def cycle(count):
        return [shape[i % 200] + draws.randint(-3, 3) for i in range(count)]

    def noise(count, size=9000):
        return [draws.randint(-size, size) for _ in range(count)]

    def freezer(count, defrosts=True):
        return [-1800 + 2000 * (defrosts and 500 <= i % 1000 < 600)
                + draws.randint(-3, 3) for i in range(count)]

    shutil.copy(SOURCE / "examples/cycle_predictor.c", out)
    for header in subprocess.check_output(
            ["cc", "-MM", "-Iinclude", "examples/cycle_predictor.c"], cwd=SOURCE,
            text=True).split():
        if header.endswith(".h"):
            (out / header).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(SOURCE / header, out / header)
    save(out / "echo.asm", "lag r0 200\npredict r0\n")
    with Site(BUILD, work) as site:
        qres(site, "gene", "asm", out / "echo.asm", "-o", "echo.gene")
        shutil.copy(work / "echo.gene", out)
        build_library(out / "cycle_predictor.c", out / "include", work)
        site.set_clock(WRITTEN_S)
        site.serve(*PREDICTORS)
        site.post(SAMPLES.format("calm"), table(noise(2000, 3)), "text/csv")
        site.post(SAMPLES.format("stormy"), table(cycle(2000) + noise(64)),
                  "text/csv")
        site.post(SAMPLES.format("freezer"), table(freezer(2000)), "text/csv")
        active = site.alerts("?active=yes")
        assert [alert[:2] for alert in active] == [["storm", "stormy"]], active
        site.stop()
        save_state(site, out)
    save(out / "active.json", active)
    save(out / "input.json.gz", {
        "quiet": table(noise(300, 3)), "noise": table(noise(48)),
        "recovery": table(cycle(2000)), "defrosts": table(freezer(2000)),
        "no defrost": table(freezer(540, defrosts=False))})


def vector(work, out):
    """Five members average 200 weights, which require two shards."""
    ports = free_ports(5, width=2)
    weights = [[round(math.sin(i * 0.7) + 0.1 * member * math.cos(i + member), 4)
                for i in range(200)] for member in range(5)]
    with ExitStack() as stack, ThreadPoolExecutor(5) as pool:
        sites = [stack.enter_context(Site(BUILD, work, f"state{number}"))
                 for number in range(1, 6)]
        sites[0].set_clock(WRITTEN_S)
        qres(sites[0], "swarm", "init", "pumps", "--nodes", 5, "--vector", 200,
             "--round", 1, "--norm", 50, "--contacts", f"127.0.0.1:{ports[0]}")
        for number, site in enumerate(sites, 1):
            site.environment = sites[0].environment
            site.serve("--join", f"pumps/node-0{number}.join", "--listen",
                       f"127.0.0.1:{ports[number - 1]}",
                       *["--record-events", "node.events"] * (number == 2))
        for site in sites:
            site.until(lambda site=site: len(
                site.get("/api/status")["node"]["members"]) == 5, "the members")
        models = list(pool.map(lambda site, own: site.post(
            "/api/v1/model?timeout=200", json.dumps({"weights": own, "error": 0.25}),
            "application/json").json(), sites, weights))
        assert len({model["digest"] for model in models}) == 1
        local = sites[1].get("/api/v1/model?view=local")
        for site in sites:
            site.stop()
    for number in range(1, 6):
        join = (work / f"pumps/node-0{number}.join").read_bytes()
        (out / f"node-{number}.blank").write_bytes(join[:8] + bytes(32) + join[40:])
    shutil.copy(work / "node.events", out)
    # The window and the published updates are useless without the original keys.
    shutil.copytree(next((work / "state2/swarm").iterdir()), out / "member",
                    ignore=shutil.ignore_patterns("window.*", "spoken.*"))
    replay = subprocess.check_output(
        [BUILD / "qres-sim", "replay", out / "node.events", "--json", "-"])
    save(out / "windows.json", {
        state["round"]: state["model"]
        for state in json.loads(replay)["nodes"][0]["states"]})
    save(out / "models.json.gz",
         {"submitted": weights, "global": models[1], "local": local})


def main():
    for part in alerts, mqtt, predictive, predictors, vector:
        if part.__name__ in sys.argv[4:] or not sys.argv[4:]:
            (OUT / part.__name__).mkdir(parents=True)
            with tempfile.TemporaryDirectory() as work:
                part(Path(work), OUT / part.__name__)


if __name__ == "__main__":
    main()
