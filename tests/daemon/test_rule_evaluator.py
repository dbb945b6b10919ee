#!/usr/bin/env python3
"""test_rule_evaluator.py: live rows, late rows, the start and the preview agree.

Usage: test_rule_evaluator.py BUILD [CASE...]. Prints TAP.
QRES_SEEDS=FIRST-LAST selects other seeds for the property test.
"""

import os
import random
import re
import sys
from datetime import datetime
from functools import partial

from harness import NOON, stamp
from tap import run
from test_dashboard_settings import ask, preview
from test_rule_timing import make_site

DAY = 1440  # minutes
LAST = 150  # the minute of the last sample
QUIET = "--series=* hold=forever", "--late-after=off"  # all reach the program


def list_alerts(site, rule=None):
    return [each for each in site.request("GET", "/api/v1/alerts").json()["alerts"]
            if each["kind"] == "rule" and rule in (None, each["rule"])]


def to_minutes(time_ms):
    return time_ms and round((time_ms / 1000 - NOON) / 60, 1)


def describe(excursions, key):
    return sorted((to_minutes(each["start_ms"]), to_minutes(each["end_ms"]),
                   each[key] and float(each[key])) for each in excursions)


def wait(site, seconds, step=1):
    for _ in range(seconds // step):
        site.advance(site.now_s + step)


def save(site, name, expression, **more):
    response = ask(site, "rules", name=name, expression=expression, **more)
    assert response.status == 204, response.text


# ---- the same samples, delivered in different ways --------------------------


class Trial:
    """A random rule, with samples of its own field and of its second condition."""

    def __init__(self, name, chance):
        self.name = name
        self.limit = chance.randint(4, 7)
        self.clear = self.limit - chance.choice((0, 0, 2))
        self.is_always = self.clear != self.limit and chance.random() < 0.3
        self.duration = chance.choice((0, 0, 1, 3, 8))
        opens = chance.randrange(60)
        self.window = chance.choice((None, (opens, opens + chance.randint(20, 80))))
        self.partner = chance.choice((None, None, "k", "s"))  # its stream
        self.values = self.draw(chance, lambda: chance.randint(1, 9))
        self.values[0] = self.values[LAST] = 1
        self.flags = self.draw(chance, lambda: int(chance.random() < 0.7))

    @staticmethod
    def draw(chance, choose):
        samples, value = {}, choose()
        for minute in range(LAST + 1):
            value = choose() if chance.random() < 0.15 else value
            if minute in (0, LAST) or chance.random() < 0.6:
                samples[minute] = value
        return samples

    @property
    def expression(self):
        hours = [f"{12 + at // 60}:{at % 60:02}" for at in self.window or ()]
        return (f"k:{self.name} > {self.limit}"
                + f" and {self.partner}:{self.name}_on = 1" * bool(self.partner)
                + f" for {self.duration}m" * bool(self.duration)
                + f" clear {self.clear}" * (self.clear != self.limit)
                + " always" * self.is_always
                + f" during {'-'.join(hours)}" * bool(hours))

    def rows(self):
        yield from ((f"k {self.name}={value}", at) for at, value in self.values.items())
        if self.partner:
            yield from ((f"{self.partner} {self.name}_on={flag}", at)
                        for at, flag in self.flags.items())

    def excursions(self):
        """The specification, minute by minute."""
        found, since, worst, is_firing, value, flag = [], None, 0, False, 0, 0
        for minute in range(LAST + 1):
            value, flag = self.values.get(minute, value), self.flags.get(minute, flag)
            is_open = ((not self.window or minute in range(*self.window))
                       and (not self.partner or flag))
            is_lenient = is_firing or (since is not None and self.is_always)
            if is_open and value > (self.clear if is_lenient else self.limit):
                since, worst = (minute, value) if since is None else (since, worst)
                worst = max(worst, value)
                is_firing = minute - since >= self.duration
            else:
                found += [(since, minute, worst)] * is_firing
                since, is_firing = None, False
        return found


def between(rows, first, last):
    return [row for row in rows if first <= row[1] <= last]


def deliver_live(site, rows, chance, restart=None):
    crashes = chance.sample(range(1, LAST), 6) if restart else ()
    for minute in range(LAST + 1):
        if current := between(rows, minute, minute):
            site.send(minute, *chance.sample(current, len(current)))
        if chance.random() < 0.5:
            wait(site, 4, 2)
        if minute in crashes:
            restart()


def deliver_in_batches(site, rows, chance, restart=None):
    """Each is in random order. Two earlier ones show how long the rows take."""
    rows = rows + [(line, at) for line, _ in between(rows, 0, 0) for at in (-60, -30)]
    for end in range(-30, LAST + 31, 30):
        batch = between(rows, end - 30, end - 1)
        site.send(end, *chance.sample(batch, len(batch)))
        wait(site, 30, 15)
        if restart and chance.random() < 0.5:
            restart()


def deliver_late(site, rows, chance, restart=None):
    """All but the first and the last rows arrive afterwards, in random order."""
    site.send(0, *between(rows, 0, 0))
    site.send(LAST, *between(rows, LAST, LAST))
    late = between(rows, 1, LAST - 1)
    chance.shuffle(late)
    for part in range(3):
        site.send(LAST + 1, *late[part::3])
        if restart and part == 1:
            restart()


def list_firings(events):
    """Omits the repetition of an active alert, which follows any late ones."""
    starts, follows_late = [], False
    for line in events:
        is_late = "from late rows" in line
        found = re.search(r"is firing: .* since (\S+Z)", line)
        if found and (is_late or not follows_late or found[1] not in starts):
            starts.append(found[1])
        follows_late = is_late
    return sorted(starts)


def check_delivery(site, deliver, crashes, seed):
    print(f"# seed {seed}")
    chance = random.Random(seed)
    trials = [Trial(f"r{number}", chance) for number in range(12)]
    rules = [f"{trial.name}: {trial.expression}" for trial in trials]

    def restart():
        site.kill()
        site.begin(*rules, options=QUIET)

    site.clock_us[0] -= 3600 * 10**6
    site.begin(*rules, options=QUIET)
    deliver(site, [row for trial in trials for row in trial.rows()], chance,
            restart if crashes else None)
    wait(site, 720, 15)
    events = (site.folder / "events").read_text().splitlines()
    for trial in trials:
        wanted = trial.excursions()
        context = seed, trial.name, trial.expression, wanted
        shown = preview(site, trial.expression)
        assert shown["fired"] == len(wanted), (context, shown)
        assert describe(shown["latest"], "worst") == wanted[-10:], (context, shown)
        found = describe(list_alerts(site, trial.name), "worst_value")
        assert found == wanted, (context, found)
        sent = list_firings(line for line in events if f"rule {trial.name} " in line)
        assert sent == [stamp(NOON + 60 * each[0]) for each in wanted], (context, sent)
    assert len(events) > len(trials)


def overlap(a, b):
    return a[0] < b[1] and b[0] < a[1]


def check_corrections(site, seed):
    """Late rows add each excursion that was missed, and change no reported one."""
    print(f"# seed {seed}")
    chance = random.Random(seed)
    trials = [Trial(f"r{number}", chance) for number in range(12)]
    rows = [row for trial in trials for row in trial.rows()]
    late = [row for row in between(rows, 1, LAST - 1) if chance.random() < 0.5]
    site.clock_us[0] -= 3600 * 10**6
    site.begin(*(f"{trial.name}: {trial.expression}" for trial in trials),
               options=QUIET)
    deliver_live(site, sorted(set(rows) - set(late)), chance)
    wait(site, 120, 15)
    reported = [describe(list_alerts(site, each.name), "worst_value")
                for each in trials]
    site.send(LAST + 3, *chance.sample(late, len(late)))
    wait(site, 720, 15)
    events = (site.folder / "events").read_text().splitlines()
    added_count = changed_count = 0
    for trial, before in zip(trials, reported):
        true = trial.excursions()
        missed = [each for each in true if not any(overlap(each, x) for x in before)]
        found = describe(list_alerts(site, trial.name), "worst_value")
        context = seed, trial.name, trial.expression, true, before, found
        assert preview(site, trial.expression)["fired"] == len(true), context
        # Only a much worse value changes a reported alert.
        assert [x[:2] for x in found] == sorted(x[:2] for x in before + missed), context
        assert set(missed) <= set(found), context
        sent = list_firings(line for line in events if f"rule {trial.name} " in line)
        assert sent == [stamp(NOON + 60 * each[0]) for each in found], (context, sent)
        added_count += len(missed)
        changed_count += len(set(before) - set(true))
    assert added_count + changed_count > 0


def list_trials():
    first, last = map(int, os.environ.get("QRES_SEEDS", "1-1").split("-"))
    for seed in range(first, last + 1):
        for deliver in deliver_live, deliver_in_batches, deliver_late:
            for crashes in False, True:
                yield (f"{deliver.__name__}{'_with_crashes' * crashes}_{seed}",
                       partial(check_delivery, deliver=deliver, crashes=crashes,
                               seed=seed))
        yield f"deliver_half_late_{seed}", partial(check_corrections, seed=seed)


# ---- stored rows ------------------------------------------------------------


def a_table_and_a_series_are_merged(site):
    def post(text, kind):
        answer = site.request("POST", "/api/v1/streams/k/samples", text.encode(),
                              {"Content-Type": kind})
        assert answer.status < 300, answer.text

    site.begin(options=("--post", "k"))
    post("time,v\n" + "".join(f"{stamp(NOON + 60 * at)},{9 if at % DAY < 120 else 1}\n"
                              for at in range(-3 * DAY, 0, 60)), "text/csv")
    for at, value in (-DAY + 30, 1), (0, 2):
        post(f'{{"time": "{stamp(NOON + 60 * at)}", "v": {value}}}', "application/json")
    wait(site, 3)
    assert describe(preview(site, "k:v > 5")["latest"], "worst") == [
        (-3 * DAY, -3 * DAY + 120, 9), (-2 * DAY, -2 * DAY + 120, 9),
        (-DAY, -DAY + 30, 9), (-DAY + 60, -DAY + 120, 9)]


def a_new_rule_has_the_true_start_whatever_arrives_first(site):
    rules = {"now": "k:t > 5", "long": "k:t > 5 for 10m", "band": "k:t > 8 clear 5",
             "both": "k:t > 5 and k:on = 1 for 10m",
             "hours": "k:t > 5 for 5m during 12:20-18:00"}
    site.begin(options=QUIET)
    values = enumerate([1] * 5 + [9] * 25 + [7] * 10)
    site.send(40, *((f"k t={value},on={int(at >= 12)}", at) for at, value in values))
    for name, expression in rules.items():
        save(site, name, expression)
        for _ in range(5):
            site.write("k t=7,on=1")
            wait(site, 1)
        (shown,) = preview(site, expression)["latest"]
        (alert,) = list_alerts(site, name)
        assert (alert["start_ms"], alert["end_ms"]) == (shown["start_ms"], None), alert
    assert re.findall(r"is firing: .* since \S+T(.{5})", site.log) == [
        "12:05", "12:05", "12:05", "12:12", "12:20"], site.log


def a_new_rule_misses_nothing_while_it_reads_the_store(site):
    site.begin(options=QUIET)
    site.send(1, "k wet=0")
    save(site, "leak", "k:wet = 1")
    site.write("k wet=1")
    site.write("k wet=0")
    wait(site, 4)
    assert re.findall("is firing|has recovered", site.log) == [
        "is firing", "has recovered"], site.log


# ---- steps of the clock -----------------------------------------------------


def a_step_of_the_clock_is_no_elapsed_time(site):
    site.dilation = 1
    site.begin("gone: k:u no data for 20s", "high: k:u > 0 for 20s",
               "both: k:u > 0 and k:on = 1 for 20s", "idle: h:u > 0 for 20s")
    site.write("h u=1")
    for second in range(15):
        site.clock_us[1] += 600 * 10**6 * (second == 5)  # before a row
        site.write("k u=1,on=1")
        site.clock_us[1] += 86400 * 10**6 * (second == 10)  # before a tick
        wait(site, 1)
    site.expect(0)
    wait(site, 8)
    site.expect(0, "high is firing", "both is firing", "idle is firing")
    wait(site, 13)
    site.expect(0, "gone is firing")


def a_step_after_the_start_is_no_elapsed_time(site):
    rules = ("gone: k:u no data for 40s", "high: k:u > 0 for 40s",
             "dated: d:u no data for 40s", "never: n:u no data for 40s")
    site.dilation = 1
    site.begin(*rules)
    site.write("k u=1")
    site.send(0, "d u=1")
    wait(site, 2)
    site.stop()
    site.begin(*rules, "new: m:u no data for 40s")
    site.clock_us[1] += 86400 * 10**6
    wait(site, 30, 2)
    site.expect(0)
    wait(site, 16, 2)
    site.expect(0, *(f"{name} is firing"
                     for name in ("gone", "high", "dated", "never", "new")))


def a_step_to_the_time_of_a_sender_is_no_silence(site):
    site.dilation = 1
    site.begin("gone: k:u no data for 20s")
    site.send(0, ("k u=1", 10))
    site.clock_us[1] += 600 * 10**6
    wait(site, 15)
    site.expect(0)
    wait(site, 7)
    site.expect(0, "gone is firing")


# ---- sensors that send only their alarm -------------------------------------


def each_alarm_is_a_new_alert(site):
    rules = "leak: rf:alarm = 1", "smoke: rf:alarm > 0"
    site.begin(*rules)
    alarms = 1, 2 * DAY + 1, 6 * DAY + 1, 6 * DAY + 24, 8 * DAY
    for count, minute in enumerate(alarms, 1):
        site.set_clock(NOON + 60 * minute)
        for repeat in range(3):
            site.send(minute + repeat / 60, "rf alarm=1")
        site.expect(minute + 1, "leak is firing", "smoke is firing")
        (alert,) = (each for each in list_alerts(site, "leak") if not each["end_ms"])
        assert not alert["acknowledged_ms"] and to_minutes(alert["start_ms"]) == minute
        site.request("POST", f"/api/v1/alerts/{alert['id']}/acknowledge")
        assert preview(site, "rf:alarm = 1")["fired"] == count
        if count == 2:
            site.kill()
            site.begin(*rules)


def send_alarms(site, minutes):
    """Returns the start of each device's alerts, and when they were sent."""
    sent = {name: [] for name in minutes}
    site.begin("leak: rf:alarm = 1", options=QUIET)
    rows = sorted((at, name) for name in minutes for at in minutes[name])
    checks = range(0, int(rows[-1][0]) + 200, 30)
    for minute in sorted({*checks, *(at for at, _ in rows)}):
        site.set_clock(NOON + 60 * (minute + 1))
        if lines := [f"rf,d={name} alarm=1" for at, name in rows if at == minute]:
            site.send(minute + 1, *lines)
        wait(site, 1)
        found = re.findall(r"is firing: alarm\{d=(\w+)\}.* since (\S+Z)", site.log)
        for name, since in found[sum(map(len, sent.values())):]:
            start = datetime.fromisoformat(since).timestamp() - NOON
            sent[name].append((round(start / 60 - 1, 2), minute))
    assert preview(site, "rf:alarm = 1")["fired"] == len(found)
    return sent


def alarms_after_round_or_equal_pauses_notify(site):
    prompt = {"half": (0, 30), "six": (0, 360, 720, 1080), "day": (0, DAY),
              "mixed": (0, 30, 90, 450), "two": (0, 120, 240, 360),
              "odd": (0, 30, 120, 160, 400), "burst": (0, 0.05, 60)}
    late = {"hour": (0, 60), "equal": (0, 30, 60), "third": (0, 60, 100),
            "repeated": (0, 60, 60.05, 300)}
    assert send_alarms(site, prompt | late) == {
        **{name: [(at, at) for at in prompt[name] if at % 1 == 0] for name in prompt},
        "hour": [(0, 0), (60, 210)], "equal": [(0, 0), (30, 30), (60, 150)],
        "third": [(0, 0), (60, 100), (100, 100)],
        "repeated": [(0, 0), (60, 60.05), (300, 300)]}


def a_sampled_value_fires_once(site):
    minutes = {f"every{step}_{lost}": [
        step * (count + 0.05 * (0, 1, -1)[count % 3]) for count in range(7)
        if count != lost] for step in (1, 5, 15, 60) for lost in (2, 3, 6)}
    minutes["outage"] = 0, 60, 120, 180, 420
    assert send_alarms(site, minutes) == {name: [(0, 0)] for name in minutes}


def a_slowly_sampled_value_stops_notifying(site):
    minutes = {"two": [120 * count for count in range(12) if count != 8],
               "six": [360 * count for count in range(8)]}
    assert send_alarms(site, minutes) == {
        name: [(at, at) for at in minutes[name][:4]] for name in minutes}


def a_value_that_has_varied_fires_once(site):
    site.begin("open: k:open = 1", options=QUIET)
    for minute, value in (1, 0), (2, 1), (200, 1):
        site.send(minute, f"k open={value}")
    site.expect(201, "is firing")


def lost_readings_hide_no_alarm(site):
    site.begin("smoke: rf:alarm = 1")
    for second in range(0, 60, 5):
        site.send(1 + second / 60, "rf alarm=1")
    site.expect(100, "is firing", "has no readings")
    site.send(120, "rf alarm=1")
    site.expect(121, "healthy", "is firing")


def a_downtime_separates_no_alarms(site):
    site.begin("low: k:low = 1", options=QUIET)
    site.send(1, "k low=1")
    site.stop()
    site.set_clock(NOON + 60 * 200)
    site.begin("low: k:low = 1", options=QUIET)
    site.send(203, "k low=1")
    site.expect(204, "is firing")


CASES = (
    *list_trials(),
    a_table_and_a_series_are_merged,
    a_new_rule_has_the_true_start_whatever_arrives_first,
    a_new_rule_misses_nothing_while_it_reads_the_store,
    a_step_of_the_clock_is_no_elapsed_time,
    a_step_after_the_start_is_no_elapsed_time,
    a_step_to_the_time_of_a_sender_is_no_silence,
    each_alarm_is_a_new_alert,
    alarms_after_round_or_equal_pauses_notify,
    a_sampled_value_fires_once,
    a_slowly_sampled_value_stops_notifying,
    a_value_that_has_varied_fires_once,
    lost_readings_hide_no_alarm,
    a_downtime_separates_no_alarms,
)

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_site))
