#!/usr/bin/env python3
"""test_storage_model.py: random changes, kills and backups against a dictionary.

Usage: test_storage_model.py BUILD SEEDS [seed_N...]. Prints TAP.

After each step, every answer must equal that of the model, and `qres check` must
find nothing. The same holds for each restored backup. A seed fixes the steps, but
not the moments at which kills and concurrent maintenance take effect.
The model cannot predict sizes, so it checks the order in which keep-size removes rows.
"""

import copy
import http.client
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from datetime import datetime
from functools import partial
from itertools import product
from urllib.parse import urlencode

from harness import (
    BUILD,
    COUNT,
    DAY_S,
    HANG_LIMIT_S,
    INSTANT_SYNC,
    NOON,
    NORMAL_PRIORITY,
    clock,
    compile_library,
    main,
    named_library,
    preload_variables,
    run_program,
    stamp,
)
from influx_recorder import Influx

DATABASES = ("a", "b")
POLICIES = ("autogen", "r")
OWNED = ("m", "n")
SHARED = ("s", "t", "e")  # series without a database, a table, and readings
TAGS = ("", "x", "y")
START = 1706742000  # 2024-01-31T23:00:00Z
FUTURE = NOON + 900 * DAY_S
HOURS = (START, START + 3600, START + 40 * DAY_S, START + 500 * DAY_S, FUTURE)
IMPORTED = range(START - 700 * DAY_S, START - 500 * DAY_S, DAY_S // 2)
AGGREGATES = (
    "SELECT count(v), sum(v), min(v), max(v) FROM {}././ "
    f"WHERE time >= {IMPORTED[0] - DAY_S}s AND time < {FUTURE + DAY_S}s "
    "GROUP BY time(1d), id fill(none)"
)


class Model:
    """Maps (database, policy, measurement) to {(tag, time): {field: value}}.

    The key of each further reading at one time also has its value.
    """

    def __init__(self):
        self.streams = defaultdict(dict)

    def stream(self, database, policy, name):
        return self.streams[
            ("", "", name) if name in SHARED else (database, policy, name)
        ]

    def write(self, place, points):
        for key, fields in points:
            self.stream(*place).setdefault(key, {}).update(fields)
        rows = self.stream(*place)
        corrected = {key for key, fields in points if "v" in fields}
        for key in [key for key in rows if key[2:] and key[:2] in corrected]:
            del rows[key]

    def add_reading(self, key, value):
        rows = self.stream("", "", "e")
        is_further = "v" in rows.get(key, ())
        rows.setdefault((*key, value) if is_further else key, {})["v"] = value

    def delete(self, database, policies, names, selects=lambda *_: True):
        for policy, name in product(policies, names):
            rows = self.stream(database, policy, name)
            for key in [key for key in rows if selects(*key[:2])]:
                del rows[key]

    def answers(self, database):
        """Each statement and its rows, as `flatten` returns them."""
        answers, series = {}, set()
        for policy in POLICIES:
            raw, days, last = [], defaultdict(list), {}
            for name in OWNED + SHARED:
                for (tag, at, *_), row in sorted(
                    self.stream(database, policy, name).items()
                ):
                    raw.append((name, tag, at, row.get("v"), row.get("w")))
                    series.add((name, tag))
                    if "v" in row:
                        days[name, tag, at - at % DAY_S].append(row["v"])
                        newest = (name, tag, at, row["v"])  # ties: the highest value
                        last[name, tag] = max(last.get((name, tag), newest), newest)
            answers[f"SELECT v, w FROM {policy}././ GROUP BY id"] = raw
            answers[f"SELECT last(v) FROM {policy}././ GROUP BY id"] = list(
                last.values()
            )
            answers[AGGREGATES.format(policy)] = [
                (*key, len(v), sum(v), min(v), max(v)) for key, v in days.items()
            ]
        return answers | {
            "SHOW DATABASES": [("databases", "", name) for name in DATABASES],
            "SHOW MEASUREMENTS": {("measurements", "", name) for name, _ in series},
            "SHOW SERIES": [
                ("", "", f"{name},id={tag}" if tag else name) for name, tag in series
            ],
            "SHOW TAG KEYS": {(name, "", "id") for name, tag in series if tag},
            "SHOW TAG VALUES WITH KEY = id": [
                (name, "", "id", tag) for name, tag in series if tag
            ],
        }

    def difference(self, ask):
        """Describes the first wrong answer, or returns ""."""
        for database in DATABASES:
            answers = self.answers(database)
            results = ask(database, ";".join(answers))
            for (text, rows), result in zip(answers.items(), results, strict=True):
                found = list(flatten(result))
                if len(found) != len(rows) or set(found) != set(rows):
                    return (
                        f"{database}: {text}: {len(found)} rows for {len(rows)}; "
                        f"missing {list(set(rows) - set(found))[:4]}, "
                        f"surplus {list(set(found) - set(rows))[:4]}"
                    )
        return ""


def list_values(rows):
    return {(*key[:2], *item) for key, row in rows.items() for item in row.items()}


def flatten(result):
    assert set(result) <= {"statement_id", "series"}, result
    for series in result.get("series", ()):
        for row in series.get("values", ()):
            if series["columns"][0] == "time":
                row[0] = int(datetime.fromisoformat(row[0]).timestamp())
            yield (series.get("name", ""), series.get("tags", {}).get("id", ""), *row)


class World:
    """A recorder, its backup and their models. Changes return a repeatable action."""

    def __init__(self, node, seed):
        self.node = node
        self.random = random.Random(seed)
        self.model = Model()
        self.saved = None
        self.history = []
        self.backup = node.folder / "backup"
        self.quota = node.folder / "quota"
        self.preload = ":".join(
            (
                compile_library(INSTANT_SYNC + NORMAL_PRIORITY),
                named_library("disk_quota"),
            )
        )
        self.now = NOON
        self.machine = {
            "QRES_CLOCK": clock(self.now),
            "QUOTA_FILE": str(self.quota),
            "QUOTA_ROOT": f"{node.state.resolve()}/",
        }
        self.start()
        for database in DATABASES:
            self.ask(database, self.creation(database))

    @property
    def variables(self):
        return os.environ | preload_variables(self.preload) | self.machine

    def start(self, *options):
        self.server = Influx(
            self.node,
            "--post",
            "t",
            "--watch-days",
            "0",
            *options,
            preload=self.preload,
            new_session=True,
            **self.machine,
        )

    def kill(self):
        os.killpg(self.server.process.pid, signal.SIGKILL)
        self.node.end(self.server.process)

    def run(self, *words, status=0):
        done = run_program(*words, env=self.variables, errors="replace")
        assert done.returncode == status, done
        return done.stdout

    def run_and_kill(self, program, *words):
        with subprocess.Popen(
            [BUILD / program, *words],
            env=self.variables,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        ) as process:
            time.sleep(self.random.expovariate(50))
            os.killpg(process.pid, signal.SIGKILL)
            assert process.wait(HANG_LIMIT_S) in (0, -9), words

    def ask(self, database, text):
        response = self.server.write(
            "", "/query?" + urlencode({"db": database, "q": text})
        )
        assert response.status == 200 and '"error"' not in response.text, response.text
        return response.json()["results"]

    def ask_command(self, state, database, text):
        words = ("--state", state, "--database", database, "--json", "--influxql", text)
        return json.loads(self.run("qres", "query", *words))["results"]

    def check(self, state, ask):
        difference = self.model.difference(ask)
        assert not difference, difference
        self.run("qres", "check", "--state", state)

    def check_files(self, state):
        self.check(state, partial(self.ask_command, state))

    # ---- changes ----

    def draw_place(self, names):
        return tuple(map(self.random.choice, (DATABASES, POLICIES, names)))

    def draw_time(self):
        return self.random.choice(HOURS) + 60 * self.random.randrange(60)

    def draw_range(self):
        return sorted((self.draw_time(), self.draw_time()))

    def draw_tag_condition(self):
        tag = self.random.choice(TAGS)
        return self.random.choice(
            (
                (f"id = '{tag}'", {tag}),
                (f"id != '{tag}'", set(TAGS) - {tag}),
                ("id =~ /x|y/", {"x", "y"}),
            )
        )

    def statement(self, database, text):
        uses_http = self.random.random() < 0.6
        self.history.append(f"  {'HTTP' if uses_http else 'qres'} {database}: {text}")
        ask = self.ask if uses_http else partial(self.ask_command, self.node.state)
        return partial(ask, database, text)

    @staticmethod
    def creation(database):
        return (
            f"CREATE DATABASE {database}; "
            f"CREATE RETENTION POLICY r ON {database} DURATION INF REPLICATION 1"
        )

    def write_points(self):
        """Full hours get rollups, and the few distinct times cause corrections."""
        draw = self.random
        place = self.draw_place((*OWNED, "s"))
        keys = [
            (draw.choice(TAGS), self.draw_time()) for _ in range(draw.randint(1, 6))
        ]
        for hour in draw.sample(HOURS, draw.randrange(4)):
            keys += product(draw.sample(TAGS, 2), range(hour, hour + 3600, 60))
        points = [
            (
                key,
                {
                    field: draw.randrange(1000)
                    for field in draw.choice(("v", "vw", "w"))
                },
            )
            for key in keys
        ]
        return self.write(place, points)

    def import_points(self):
        """Older than all other rows. A second import corrects the first."""
        draw = self.random
        keys = product([draw.choice(TAGS)], IMPORTED)
        points = [(key, {"v": draw.getrandbits(40)}) for key in keys]
        return self.write(self.draw_place((*OWNED, "s")), points)

    def write(self, place, points):
        database, policy, name = place
        self.model.write(place, points)
        self.history.append(f"  {len(points)} points to {place}")
        text = "".join(
            f"{name}{tag and ',id='}{tag} "
            + ",".join(f"{field}={value}" for field, value in fields.items())
            + f" {at}\n"
            for (tag, at), fields in points
        )
        path = "/write?precision=s" + (name in OWNED) * f"&db={database}&rp={policy}"

        def send():
            response = self.server.write(text, path)
            assert response.status == 204, response.text

        return send

    def delete_range(self):
        database, _, name = self.draw_place(OWNED + SHARED + ("/./",))
        first, last = self.draw_range()
        text, tags = (
            f"DELETE FROM {name} WHERE time >= {first}s AND time <= {last}s",
            TAGS,
        )
        if name != "t" and self.random.random() < 0.5:
            condition, tags = self.draw_tag_condition()
            text += f" AND {condition}"
        # A pattern reaches shared streams only if the condition requires a tag.
        matched = OWNED if "" in tags else OWNED + SHARED
        names = matched if name == "/./" else [name]
        self.model.delete(
            database,
            POLICIES,
            names,
            lambda tag, at: tag in tags and first <= at <= last,
        )
        return self.statement(database, text)

    def drop_series(self):
        database, _, name = self.draw_place((*OWNED, "s"))
        condition, tags = self.draw_tag_condition()
        self.model.delete(database, POLICIES, [name], lambda tag, _: tag in tags)
        return self.statement(database, f"DROP SERIES FROM {name} WHERE {condition}")

    def drop_measurement(self):
        database, _, name = self.draw_place(OWNED + SHARED)
        self.model.delete(database, POLICIES, [name])
        return self.statement(database, f"DROP MEASUREMENT {name}")

    def drop_namespace(self):
        database = self.random.choice(DATABASES)
        what, policies = self.random.choice(
            (("DATABASE", POLICIES), ("RETENTION POLICY r ON", ["r"]))
        )
        self.model.delete(database, policies, OWNED)
        return self.statement(
            database, f"DROP {what} {database}; {self.creation(database)}"
        )

    def select_into(self):
        source, target = self.draw_place((*OWNED, "s")), self.draw_place(OWNED)
        first, last = self.draw_range()
        rows = self.model.stream(*source).items()
        self.model.write(target, [row for row in rows if first <= row[0][1] <= last])
        return self.statement(
            source[0],
            f"SELECT * INTO {'.'.join(target)} FROM {'.'.join(source)} "
            f"WHERE time >= {first}s AND time <= {last}s GROUP BY *",
        )

    def draw_change(self):
        changes = (
            self.write_points,
            self.delete_range,
            self.select_into,
            self.drop_series,
            self.drop_measurement,
            self.drop_namespace,
            self.import_points,
        )
        return self.random.choices(changes, (8, 4, 3, 2, 1, 1, 1))[0]()

    # ---- steps ----

    def change(self):
        self.draw_change()()

    def post(self, times):
        """Table rows never merge, so their times are new."""
        rows = self.model.stream("", "", "t")
        times = sorted(set(times) - {at for _, at in rows})
        new = {("", at): {"v": self.random.randrange(1000)} for at in times}
        text = "".join(f"{stamp(at)},{row['v']}\n" for (_, at), row in new.items())
        if new:
            response = self.server.write(
                "time,v\n" + text,
                "/api/v1/streams/t/samples",
                {"Content-Type": "text/csv"},
            )
            assert response.status in (200, 202), response.text
            if response.status == 202:  # not durable yet
                self.restart()
        rows.update(new)

    def post_table(self):
        for count in (self.random.choice((3, 150)), 2):
            self.post(self.draw_time() for _ in range(count))

    def record_readings(self):
        """Each time has several. Some arrive again, and points correct a few."""
        draw = self.random
        hour = draw.choice(HOURS)
        keys = list(product(TAGS[1:], range(hour, hour + 3600, 60)))
        lines = []
        for tag, at in draw.choices(keys, k=300):
            value = draw.getrandbits(40)
            self.model.add_reading((tag, at), value)
            lines.append(f"{stamp(at)},{tag},{value}\n")
        self.server.stop()
        for part in lines, draw.sample(lines, 200):
            process = self.node.start(
                *("--stdin", "e", "--key", "e=id", "--watch-days", "0"),
                preload=self.preload,
                **self.machine,
            )
            assert self.node.end(process, "time,id,v\n" + "".join(part)) == 0
        self.start()
        points = [(key, {draw.choice("vw"): 1}) for key in draw.sample(keys, 20)]
        self.write(("a", "autogen", "e"), points)()

    def checkpoint(self):
        self.run("qresd", "--checkpoint-logs", self.node.state)

    def compact(self):
        self.checkpoint()
        self.run(
            "qresd",
            "--state",
            self.node.state,
            "--tend",
            "--influx",
            "yes",
            "--http",
            "0",
            "--post",
            "t",
            "--watch-days",
            "0",
        )

    def change_during_compaction(self):
        with ThreadPoolExecutor() as pool:
            compaction = pool.submit(self.compact)
            self.change()
            self.change()
            compaction.result()

    def kill_compaction(self):
        self.run_and_kill("qresd", "--checkpoint-logs", self.node.state)
        self.run_and_kill("qresd", "--state", self.node.state, "--tend")

    def restart(self):
        self.server.stop()
        self.start()

    def reload_at_the_limits(self):
        """One series takes the only place, and all stored ones remain writable."""
        self.write_points()()
        self.random.choice((self.kill, self.server.stop))()
        self.start("--max-series", "1", "--max-streams", "1")
        for (database, policy, name), rows in list(self.model.streams.items()):
            if name == "t" or not rows:
                continue
            key = self.random.choice(sorted(rows))[:2]
            point = key, {min(rows[key]): self.random.randrange(1000)}
            self.write((database, policy, name), [point])()
            logged = len(self.node.log)
            self.server.process.send_signal(signal.SIGHUP)
            self.node.wait_for_log("recording to", logged)
            assert "dropped=2" in self.server.write("junk v=1\ns,id=junk v=1").text
        self.restart()

    def change_after_kill(self):
        self.kill()
        action = self.random.choice(
            (self.delete_range, self.drop_measurement, self.select_into)
        )()
        self.ask_command(self.node.state, *action.args[-2:])
        self.check_files(self.node.state)
        self.start()

    def kill_during_change(self):
        """As a client would, it repeats a change that was not acknowledged."""
        action = self.draw_change()
        is_acknowledged = False
        with ThreadPoolExecutor() as pool:
            attempt = pool.submit(action)
            time.sleep(self.random.expovariate(100))
            self.kill()
            with suppress(AssertionError, OSError, http.client.HTTPException):
                attempt.result()
                is_acknowledged = True
        self.run("qres", "check", "--state", self.node.state)
        self.start()
        if not is_acknowledged:
            action()

    def restore(self, state):
        shutil.rmtree(state, ignore_errors=True)
        self.run("qres", "restore", "--state", state, self.backup)
        return state

    def back_up(self):
        words = ("qres", "backup", "--state", self.node.state, self.backup)
        restored = self.node.folder / "restored"
        if self.saved and self.random.random() < 0.4:
            self.run_and_kill(*words)
            if self.saved.difference(partial(self.ask_command, self.restore(restored))):
                self.check_files(restored)
        with ThreadPoolExecutor() as pool:
            jobs = [pool.submit(self.run, *words)]
            if self.random.random() < 0.5:
                jobs.append(pool.submit(self.compact))
            for job in jobs:
                job.result()
        self.saved = copy.deepcopy(self.model)
        self.check_files(self.restore(restored))

    def restore_deleted_rows(self):
        """Only a restore by name finds them, each with its last values."""
        words = ("qres", "backup", "--state", self.node.state, self.backup)
        self.run(*words, "--discard-previous")
        earlier = []
        for deletion in self.random.sample(
            (self.delete_range, self.drop_series, self.drop_measurement), 2
        ) + [self.drop_namespace]:
            self.write_points()()
            self.run(*words)
            earlier.insert(0, copy.deepcopy(self.model))
            deletion()()
            self.run(*words)
        self.saved = copy.deepcopy(self.model)
        self.check_files(self.backup)
        restored = self.restore(self.node.folder / "restored")
        self.check_files(restored)
        whole = copy.deepcopy(self.model)
        for model in earlier:
            for place, rows in model.streams.items():
                whole.streams[place] = rows | whole.streams[place]
        for name in {place[2] for place, rows in whole.streams.items() if rows}:
            self.run("qres", "restore", "--state", restored, self.backup, name)
        difference = whole.difference(partial(self.ask_command, restored))
        assert not difference, difference

    def lose_the_disk(self):
        self.kill()
        self.restore(self.node.state)
        self.model = copy.deepcopy(self.saved)
        self.start()

    def lose_a_file(self):
        """The loss is reported, and does not reach the backup."""
        self.write_points()()
        self.post_table()
        self.kill()
        state = self.node.state
        files = sorted(state.glob("wal/?.wal"))
        if self.random.random() < 0.7:
            self.compact()  # removes the leftovers of the kill
            pattern = self.random.choice(("*/series/*.qres", "t/*.qres*"))
            files = sorted(state.glob("archive/" + pattern))
        self.run("qres", "backup", "--state", state, self.backup)
        self.saved = copy.deepcopy(self.model)
        lost = self.random.choice(
            [path for path in files if path.suffix != ".cuts" and path.stat().st_size]
        )
        self.history.append(f"  {lost}")
        aside = lost.rename(self.node.folder / "lost")
        self.run("qres", "check", "--state", state, status=1)
        self.run("qres", "backup", "--state", state, self.backup, status=1)
        self.check_files(self.restore(self.node.folder / "restored"))
        if self.random.random() < 0.5:
            aside.rename(lost)
        else:
            self.restore(state)
        self.start()

    def measure(self, *patterns):
        size = 0
        for pattern in patterns:
            for path in self.node.state.glob(pattern):
                with suppress(FileNotFoundError):
                    size += path.stat().st_size * path.is_file()
        return size

    @contextmanager
    def full_disk(self):
        with (self.node.folder / "next-quota").open("w") as file:
            file.truncate(self.measure("**/*"))
        os.rename(file.name, self.quota)
        yield
        self.quota.unlink()

    def delete_on_a_full_disk(self):
        self.write_points()()
        for change in (self.delete_range, self.drop_series, self.drop_measurement):
            with self.full_disk():
                change()()
                difference = self.model.difference(self.ask)
                assert not difference, difference

    def apply_size_limit(self, find_limit):
        """Runs retention on the next day. Returns the times that lost a value."""
        self.server.stop()
        self.now += DAY_S
        self.machine["QRES_CLOCK"] = clock(self.now)
        self.compact()
        counted = ("archive/**/*.qres", "rollups/*/*.rollup")
        limit = find_limit(self.measure(*counted))
        self.history.append(f"  keep-size {limit} of {self.measure(*counted)}")
        self.start("--keep-size", str(limit))
        self.node.hear(self.server.process, "retention deleted")
        self.restart()
        removed = set()
        for (database, policy, name), rows in self.model.streams.items():
            text = f"SELECT v, w FROM {policy or 'autogen'}.{name} GROUP BY id"
            found = {}
            for _, tag, at, *row in flatten(*self.ask(database or "a", text)):
                found[(tag, at, row[0]) if (tag, at) in found else (tag, at)] = {
                    f: x for f, x in zip("vw", row, strict=True) if x is not None
                }
            before, after = list_values(rows), list_values(found)
            assert after <= before, (name, after - before)
            removed |= {at for _, at, *_ in before - after}
            rows.clear()
            rows.update(found)
        return removed

    def import_beyond_the_size_limit(self):
        """The excess is a small part of the import, so only its first days go."""
        self.import_points()()
        self.post(at + len(self.history) for at in IMPORTED[::12])  # over 32 days
        excess = self.random.randrange(300, 700)
        last_day = max(self.apply_size_limit(lambda size: size - excess)) // DAY_S
        first = min(at for rows in self.model.streams.values() for _, at, *_ in rows)
        assert last_day <= first // DAY_S <= IMPORTED[200] // DAY_S, (last_day, first)

    def shrink_the_archive(self):
        """It reaches corrected and future rows. No earlier value may return."""
        self.write_points()()
        share = self.random.uniform(0.1, 0.6)
        assert self.apply_size_limit(lambda size: int(size * share))

    def play(self):
        steps = [self.change] * 6 + [self.back_up, self.kill_during_change] * 2
        steps += [
            self.post_table,
            self.record_readings,
            self.checkpoint,
            self.compact,
            self.change_during_compaction,
            self.kill_compaction,
            self.reload_at_the_limits,
            self.restart,
            self.change_after_kill,
            self.import_beyond_the_size_limit,
            self.delete_on_a_full_disk,
            self.lose_a_file,
        ]
        steps = [*steps, *steps, self.lose_the_disk, self.restore_deleted_rows]
        self.random.shuffle(steps)
        for _ in range(12):
            self.write_points()()
        self.compact()
        assert any(path.stat().st_size for path in self.node.state.glob("rollups/*/*"))
        for step in (self.post_table, self.back_up, *steps, self.shrink_the_archive):
            self.history.append(step.__name__)
            step()
            self.check(self.node.state, self.ask)
        self.server.stop()


def run_seed(seed, node):
    world = World(node, seed)
    try:
        world.play()
    except AssertionError as error:
        # The report keeps only the last lines.
        error.add_note("\n".join([node.log, *world.history, str(error)]))
        raise


if __name__ == "__main__":
    sys.exit(
        main((f"seed_{seed}", partial(run_seed, seed)) for seed in range(COUNT or 1))
    )
