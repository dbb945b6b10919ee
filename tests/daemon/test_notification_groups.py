#!/usr/bin/env python3
"""test_notification_groups.py: shared messages, flapping alerts and reminders.

Usage: test_notification_groups.py BUILD [CASE...]. Prints TAP. The clock is stepped.
"""

import sys
from collections import Counter
from contextlib import contextmanager

from harness import BUILD, run_program
from mqtt_recorder import expect, run_cases
from notification_peers import Webhook, mail_server
from stepped_recorder import SteppedRecorder

START, MINUTE, HOUR, DAY = 1792800000, 60, 3600, 86400
WARM = "rule = warm: k:t > 5"
LEAK = "rule = wet: cellar:leak = true"


class Site:
    """`hook` is a grouping webhook, unless `targets` replaces it."""

    def __init__(self, recorder, folder):
        self.recorder, self.config, self.hook = recorder, folder / "q.ini", Webhook()
        self.posts = self.hook.posts
        self.starts, self.values = Counter(), {}

    def configure(self, *lines, targets="webhook = URL/a\nwebhook-group = yes"):
        text = "\n".join((targets, "series = * alerts=off", *lines, ""))
        self.config.write_text(text.replace("URL", self.hook.url))

    def start(self):
        self.recorder.start("--config", self.config)

    def wait(self, duration_s, step_s=MINUTE):
        end_s = self.recorder.now_s + duration_s
        while self.recorder.now_s < end_s:
            self.recorder.advance(min(end_s, self.recorder.now_s + step_s))

    def write(self, *lines):
        time_ns = round(self.recorder.now_s * 1000) * 10**6
        self.recorder.write("".join(f"{line} {time_ns}\n" for line in lines))

    def put(self, value, *devices):
        for device in devices:
            self.starts[f"t{{d={device}}}"] += self.values.get(device, 0) <= 5 < value
            self.values[device] = value
        self.write(*(f"k,d={device} t={value}" for device in devices))

    def flap(self, duration_s, step_s, *devices):
        for _ in range(duration_s // step_s // 2):
            for value in 9, 1:
                self.put(value, *devices)
                self.wait(step_s, step_s)

    def titles(self):
        return [each["title"] for each in self.posts]

    def parts(self, posts=None):
        return [part for each in posts or self.posts for part in each["alerts"]
                if part["stream"] == "k" and part["kind"] in ("firing", "recovered")]

    def check_accounts(self, posts=None):
        """Every excursion is counted once, and the last parts are final and true."""
        counted = Counter()
        for part in {each["part_id"]: each for each in self.parts(posts)}.values():
            counted[part["series"]] += part["excursions"]
        expect(+counted, +self.starts)
        expect({each["series"]: (each["state"], each["is_flapping"])
                for each in self.parts(posts)},
               {f"t{{d={device}}}": ("active" if value > 5 else "ended", False)
                for device, value in self.values.items()})

    def check_leak_is_prompt(self):
        count = len(self.posts)
        self.write("cellar leak=true")
        assert any("leak" in title for title in self.titles()[count:]), self.titles()
        self.write("cellar leak=false")


@contextmanager
def running(node, *lines, **options):
    with SteppedRecorder(BUILD, node.folder, START) as recorder:
        site = Site(recorder, node.folder)
        site.configure(*lines, **options)
        site.start()
        yield site


def own_rules(count):
    return [f"rule = r{i}: k:t{{d={i}}} > 5" for i in range(count)]


# ---- groups -----------------------------------------------------------------


def series_of_a_rule_share_a_message(node):
    with mail_server() as box, running(
            node, WARM, f"smtp = smtp://127.0.0.1:{box.port}", "email = a@example.org",
            targets="ntfy = URL/topic") as site:
        site.put(9, *range(30))
        site.wait(HOUR, HOUR)
        site.put(1, *range(30))
        expect(site.titles(), ["k 0 t is above 5, and 29 more",
                               "Recovered: k 0 t is 1, and 29 more"])
        expect([mail["Subject"] for mail in box.messages()], site.titles())
        expect([(each["priority"], each["tags"]) for each in site.posts],
               [(4, ["warning"]), (3, ["white_check_mark"])])
        expect(site.posts[0]["message"].splitlines()[:31],
               ["30 alerts of the rule warm:", *(f"k {i} t: 9" for i in range(30))])


def a_plain_webhook_keeps_every_event(node):
    with running(node, WARM, targets="webhook = URL/a") as site:
        site.flap(40, 5, "a", "b")
        expect([each["kind"] for each in site.posts],
               ["firing", "firing", "recovered", "recovered"] * 4)
        assert not any("alerts" in each for each in site.posts)


def only_the_followers_of_an_alert_wait(node):
    with running(node, WARM, LEAK) as site:
        site.put(9, 0)
        expect(site.titles(), ["k 0 t is above 5"])
        for device in range(1, 12):
            site.wait(15)
            site.put(9, device)
        site.check_leak_is_prompt()
        site.recorder.kill()
        site.start()
        site.wait(2 * MINUTE)
        expect([len(each["alerts"]) for each in site.posts if each["stream"] == "k"],
               [1, 11])
        site.check_accounts()


def lost_readings_share_a_message(node):
    with running(node, WARM, "series = k:t hold=10m") as site:
        site.put(1, *"abc")
        site.wait(20 * MINUTE, 5 * MINUTE)
        site.put(1, *"abc")
        expect([(each["kind"], len(each["alerts"])) for each in site.posts],
               [("missing", 3), ("healthy", 3)])


def a_long_list_is_complete_for_a_program(node):
    with running(node, WARM) as site:
        site.put(9, *(f"冷凍庫{i}" for i in range(300)))
        site.wait(2 * MINUTE)
        site.check_accounts()
        assert len(site.posts) < 10 and "more are listed" in site.posts[0]["message"]


def a_merged_message_respects_priorities_and_targets(node):
    with running(node, "rule = a: k:t{d=a} > 5 priority 2", "notify-repeat = 1h",
                 "rule = b: k:t{d=b} > 5 priority 5", "rule = c: k:t{d=c} > 5 to email",
                 "smtp = smtp://127.0.0.1:1", "email = a@example.org",
                 targets="ntfy = URL/topic") as site:
        site.put(9, "a", "b", "c")
        site.wait(HOUR + MINUTE, 30 * MINUTE)
        (reminder,) = (each for each in site.posts if "[a]" in each["message"])
        assert reminder["priority"] == 5 and "[c]" not in reminder["message"], reminder


def a_backlog_is_merged_for_a_corrected_target(node):
    with running(node, WARM) as site:
        site.hook.status = 503
        site.put(12, "a")
        site.wait(10 * MINUTE)
        site.put(1, "a")
        site.put(9, "b", "c")
        site.recorder.kill()
        site.configure(WARM, targets="webhook = URL/b\nwebhook-group = yes")
        site.hook.status = 200
        site.start()
        site.wait(3 * MINUTE)
        site.check_accounts()
        end, start = sorted((each for each in site.posts if each["stream"] == "k"),
                            key=lambda each: each["series"], reverse=True)
        expect((end["is_end"], len(start["alerts"])), (True, 2))
        for text in "since Sat 24 Oct 00:00", "At Sat 24 Oct 00:10", "worst value 12":
            assert text in end["message"], end


def a_stop_sends_what_is_held(node):
    with running(node, WARM) as site:
        for device in "abc":
            site.put(9, device)
        site.recorder.stop()
        site.check_accounts()


def a_recovery_names_what_is_still_active(node):
    with running(node, WARM, targets="ntfy = URL/topic") as site:
        site.put(9, *"abc")
        site.wait(10 * MINUTE, HOUR)
        site.put(1, *"ab")
        site.wait(10 * MINUTE, HOUR)
        site.put(1, "c")
        expect([(each["title"], *each["tags"]) for each in site.posts[1:]],
               [("Recovered: k a t is 1, and 1 more; 1 still active", "warning"),
                ("Recovered: k c t is 1", "white_check_mark")])
        assert "Still active: k c t is above 5\n" in site.posts[1]["message"]


def a_delayed_message_is_as_bad_as_the_facts(node):
    with running(node, WARM + " priority 5", "rule = b: k:u > 5",
                 "series = * hold=1d", targets="ntfy = URL/topic") as site:
        site.hook.status = 503
        for t, u in (9, 6), (12, 30), (1, 25):
            site.write(f"k t={t},u={u}")
            site.wait(10 * MINUTE, HOUR)
        site.hook.status = 200
        site.wait(10 * MINUTE, 2 * MINUTE)
        over, active = sorted(site.posts, key=lambda each: each["message"])
        expect((over["title"], over["priority"], over["tags"]),
               ("k t was above 5 from 00:00 to 00:20, worst 12; now 1", 5, ["warning"]))
        expect(active["message"].splitlines()[0], "k u: 25 (worst value 30)")


def rules_for_every_device_replace_the_outage_of_a_stream(node):
    with SteppedRecorder(BUILD, node.folder, START) as recorder:
        site = Site(recorder, node.folder)
        site.config.write_text(f"ntfy = {site.hook.url}/topic\n"
                               "rule = lost: k:t{d=*} no data for 30m\n")
        site.start()
        for step in range(50):
            site.wait(5 * MINUTE, HOUR)
            if not 24 <= step < 46:
                site.put(1, *range(5))
        expect([title.split()[0] for title in site.titles()], ["k", "Recovered:"])


def the_site_can_have_any_name(node):
    with mail_server() as box, running(
            node, WARM, "site = Bäckerei am Markt", "email = a@example.org",
            f"smtp = smtp://127.0.0.1:{box.port}") as site:
        site.put(9, "a")
        expect(site.posts[0]["site"], "Bäckerei am Markt")
        assert "QRES Bäckerei am Markt" in box.messages()[0]["From"]
    for words, text in (
            (("--stdin", "s", "--site", "a b", "--forward", "http://127.0.0.1:1"),
             "forwarding requires letters"),
            (("--site", "a\nb"), "invalid site value"),
            (("--ntfy", "http://127.0.0.1:1/t", "--rule", "a: k:t > 5 to anna"),
             'unknown target "anna"')):
        done = run_program("qresd", "--show", *words)
        assert done.returncode == 2 and text in done.stderr, done


# ---- fairness ---------------------------------------------------------------

BATTERY = "rule = battery: k:b < 20 priority 1"


def low_batteries(count):
    return [f"k,d=d{i} b=5" for i in range(count)]


def a_full_queue_keeps_the_leak_and_names_its_losses(node):
    with running(node, BATTERY, LEAK + " priority 5", targets="ntfy = URL/t") as site:
        site.hook.status = 500
        site.write("cellar leak=true")
        site.write(*low_batteries(27000))
        site.hook.status = 200
        site.wait(10 * MINUTE, 5 * MINUTE)
        (target,) = site.recorder.request("GET", "/api/status").json()[
            "notifications"]["targets"]
        text = "\n".join(each["message"] for each in site.posts)
        assert "Rule: wet" in text and target["queued"] == 0, site.titles()
        assert f"dropped: {target['dropped']} of the rule battery;" in text, text
        assert f"{27000 - target['dropped']} alerts of the rule battery" in text, text


def a_webhook_gets_the_leak_before_the_batteries(node):
    with running(node, BATTERY, "rule = wet: k:leak = true",
                 targets="webhook = URL/a") as site:
        site.hook.status = 429
        site.write(*low_batteries(40), "k leak=true")
        site.hook.status = 200
        site.wait(11 * MINUTE, HOUR)
        rules = [each["rule"] for each in site.posts if each["stream"] == "k"]
        assert len(rules) == 41 and rules[0] == "wet", rules


def a_shared_message_names_every_rule(node):
    with running(node, BATTERY, WARM + " priority 1", LEAK, "notify-repeat = 1h",
                 "series = * hold=1d", targets="ntfy = URL/topic") as site:
        site.write(*low_batteries(100))
        site.put(9, "a")
        site.write("cellar leak=true")
        site.wait(HOUR + MINUTE, 2 * HOUR)
        lines = site.posts[-1]["message"].splitlines()
        expect([line.split()[-1] for line in lines[1:5]],
               ["[wet]", "[battery]", "[warm]", "[battery]"])


# ---- flapping ---------------------------------------------------------------


def a_flapping_alert_is_summarised_until_it_settles(node):
    with running(node, WARM, "series = k:t hold=1d") as site:
        site.flap(10 * MINUTE, 30, "a")
        site.put(42, "a")
        site.flap(120 * MINUTE, 30, "a")
        expect(site.titles(), ["k a t is above 5", "Recovered: k a t is 1",
                               "k a t is above 5", *["Flapping: k a t"] * 4])
        assert not any(each["is_end"] for each in site.posts[2:])
        expect([each["excursions"] for each in site.parts()[4:]], [17, 34, 68])
        expect([each["worst"] for each in site.parts()[4:]], ["42", "9", "9"])
        site.wait(5 * MINUTE)
        site.check_accounts()
        assert site.posts[-1]["is_end"], site.posts[-1]
        site.put(9, "a")  # the last message must not remain good news
        expect(site.parts()[-1]["state"], "active")
        site.wait(5 * MINUTE)
        site.check_accounts()
        expect(len({each["notification_id"] for each in site.posts}), len(site.posts))


def short_stays_in_a_slow_cycle_do_not_settle(node):
    with running(node, WARM, "series = k:t hold=1d") as site:
        for _ in range(12):
            site.put(9, "a")
            site.wait(5 * MINUTE + 10, 5 * MINUTE)
            site.put(1, "a")
            site.wait(20 * MINUTE, 10 * MINUTE)
        assert len(site.posts) <= 10, site.titles()
        assert not any("stopped flapping" in each["message"] for each in site.posts)
        site.wait(15 * MINUTE, HOUR)
        site.check_accounts()


def a_loose_wire_is_summarised(node):
    with running(node, WARM, "series = k:t hold=10m") as site:
        for step in range(9 * 18):
            site.wait(5 * MINUTE, HOUR)
            if step % 18 < 13:
                site.put(1, "a")
        kinds = [each["kind"] for each in site.posts if each["stream"] == "k"]
        assert kinds[:2] == ["missing", "healthy"] and len(kinds) <= 11, site.titles()


def counts_survive_crashes_reloads_and_failures(node):
    with running(node, WARM) as site:
        for mishap in "crash", "reload", "failure", "crash", "repair", "reload":
            site.flap(8 * MINUTE, 30, "a", "b")
            if mishap == "crash":
                site.recorder.kill()
                site.start()
            elif mishap == "reload":
                site.recorder.reload()
            else:
                site.hook.status = 500 if mishap == "failure" else 200
        site.put(9, "a")
        site.wait(10 * MINUTE)
        site.check_accounts()
        site.check_accounts(site.hook.refused + site.posts)  # as if those had arrived
        assert len(site.posts) <= 10, site.titles()


def firings_beyond_the_rate_limit_are_counted(node):
    with running(node, WARM) as site:
        site.recorder.write("".join(
            f"k,d=a t={9 - 8 * (i % 2)} {(START - 20) * 10**9 + i * 10**8}\n"
            for i in range(200)))
        site.starts["t{d=a}"], site.values["a"] = 100, 1
        site.wait(10 * MINUTE)
        site.check_accounts()


def late_excursions_are_counted_but_do_not_flap(node):
    with running(node, WARM, "series = k:t hold=1d") as site:
        for value in 1, 1, 1, 9:
            site.wait(10 * MINUTE, HOUR)
            site.put(value, "a")
        site.wait(MINUTE)
        site.recorder.write("".join(
            f"k,d=a t={value} {(START + 10 * MINUTE + 100 * i) * 10**9}\n"
            for i, value in enumerate([9, 1] * 3, 1) if i != 6))
        site.starts["t{d=a}"] += 3
        site.wait(15 * MINUTE, 10)
        site.check_accounts()
        assert not any("flapping" in each["message"] for each in site.posts), site.posts


def ends_have_the_times_of_their_rows(node):
    with running(node, WARM, "series = k:t hold=1d",
                 targets="webhook = URL/a\nntfy = URL/topic") as site:
        site.put(9, "a")
        site.put(1, "b", "c")
        site.wait(2 * HOUR, HOUR)
        site.recorder.write(f"k,d=a t=1 {(START + 20 * MINUTE) * 10**9}\n")
        site.put(1, *"abc")
        site.recorder.write("".join(
            f"k,d={each} t={value} {(START + minute * MINUTE) * 10**9}\n"
            for minute, value in ((8, 9), (56, 1)) for each in "bc"))
        site.wait(15 * MINUTE)
        text = "\n".join(each["message"] for each in site.posts)
        for line in ("\nAt Sat 24 Oct 00:20 UTC\n", ", until Sat 24 Oct 00:56 UTC\n",
                     "\nFrom Sat 24 Oct 00:08 UTC to Sat 24 Oct 00:56 UTC\n"):
            assert line in text, text


def a_clock_that_is_set_back_prolongs_no_hold(node):
    with running(node, WARM, "series = k:t hold=1d") as site:
        site.flap(5 * MINUTE, 30, "a")
        site.recorder.clock_us[1] -= DAY * 10**6
        site.wait(6 * MINUTE)
        site.check_accounts()


# ---- reminders --------------------------------------------------------------


def reminders_share_a_message(node):
    with running(node, *own_rules(11), "notify-repeat = 1h") as site:
        for device in range(11):
            site.put(9, device)
            site.wait(5 * MINUTE, HOUR)
        site.wait(4 * HOUR, 5 * MINUTE)
        expect(site.titles()[11:], ["Reminder: k 0 t is above 5",
                                    *["Reminder: 11 alerts are active"] * 3])
        site.check_accounts()


def an_acknowledgement_withdraws_a_held_reminder(node):
    with running(node, *own_rules(2), "notify-repeat = 1h") as site:
        for device in range(2):
            site.put(9, device)
            site.wait(40 * MINUTE, 10 * MINUTE)
        site.wait(30 * MINUTE, 10 * MINUTE)
        alert_id = site.posts[1]["alert_id"]
        site.recorder.write("", f"/api/v1/alerts/{alert_id}/acknowledge")
        site.wait(20 * MINUTE, 10 * MINUTE)
        expect(site.titles()[2:], ["Reminder: k 0 t is above 5"] * 2)


CASES = [
    series_of_a_rule_share_a_message,
    a_plain_webhook_keeps_every_event,
    only_the_followers_of_an_alert_wait,
    lost_readings_share_a_message,
    a_long_list_is_complete_for_a_program,
    a_merged_message_respects_priorities_and_targets,
    a_backlog_is_merged_for_a_corrected_target,
    a_stop_sends_what_is_held,
    a_recovery_names_what_is_still_active,
    a_delayed_message_is_as_bad_as_the_facts,
    rules_for_every_device_replace_the_outage_of_a_stream,
    the_site_can_have_any_name,
    a_full_queue_keeps_the_leak_and_names_its_losses,
    a_webhook_gets_the_leak_before_the_batteries,
    a_shared_message_names_every_rule,
    short_stays_in_a_slow_cycle_do_not_settle,
    a_loose_wire_is_summarised,
    a_flapping_alert_is_summarised_until_it_settles,
    counts_survive_crashes_reloads_and_failures,
    firings_beyond_the_rate_limit_are_counted,
    late_excursions_are_counted_but_do_not_flap,
    ends_have_the_times_of_their_rows,
    a_clock_that_is_set_back_prolongs_no_hold,
    reminders_share_a_message,
    an_acknowledgement_withdraws_a_held_reminder,
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
