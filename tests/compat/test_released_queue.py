#!/usr/bin/env python3
"""test_released_queue.py: qresd sends the e-mail and MQTT events that 0.6 had queued.

Usage: test_released_queue.py BUILD. Prints TAP. Requires Mosquitto and aiosmtpd.
freeze_0_6.py describes how the state was written.
"""

import json
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "daemon"))

from features_0_6 import REMINDERS, RULE
from harness import BUILD, tap
from mqtt_peers import MOSQUITTO, Broker, Client
from site_0_4 import Site, assert_same, unpack
from site_0_6 import STORED, WRITTEN_S, load, wait_for_delivery

try:
    from notification_peers import mail_server
except ModuleNotFoundError:
    mail_server = None

RECIPIENTS = ("home@example.org", "office@example.org")
KEYS = ("series", "kind", "repeat", "id", "alert_id", "stream", "time")


def start(site, now_s, broker, mailbox):
    site.set_clock(now_s)
    site.start("--http", "0", "--influx", "yes", *RULE, *REMINDERS,
               "--mqtt", broker.url, "--mqtt-events", "events",
               "--smtp", f"smtp+insecure://127.0.0.1:{mailbox.port}",
               "--email", ",".join(RECIPIENTS), "--email-from", "qres@example.org")


def deliver(archive, work):
    """Returns the MQTT events, having checked that each recipient got the same."""
    unpack(archive, work)
    with (Broker(work) as broker, Client(broker.port) as client,
          mail_server() as mailbox, Site(BUILD, work) as site):
        client.subscribe("events/#")
        start(site, WRITTEN_S + 300, broker, mailbox)
        wait_for_delivery(site)
        site.stop()
        broker.publish([("events/end", "end")])
        events = [json.loads(payload) for payload in iter(client.receive, b"end")]
    assert all(event["title"] and event["message"] for event in events), events
    events.sort(key=lambda event: event["series"])  # ordered only within an alert
    series = {f"<{event['id']}.{event['repeat']}.qres@example.org>": event["series"]
              for event in events}
    for recipient in RECIPIENTS:
        mails = [mail for mail in mailbox.messages() if mail["To"] == recipient]
        assert all(mail["Subject"] and mail.get_content().strip() for mail in mails)
        assert_same(sorted((mail["Message-ID"] for mail in mails),
                           key=lambda name: series.get(name, "")),
                    list(series), recipient)
    return [{key: event[key] for key in KEYS} for event in events]


def waiting_notifications(work):
    """They arrive in order, with their identifiers. Delivered ones do not repeat."""
    assert_same(deliver(STORED / "queue/state.tar.xz", work),
                load("queue/waiting.json"))


def main():
    if MOSQUITTO is None or mail_server is None:
        print("1..0 # SKIP requires mosquitto and python3-aiosmtpd")
        return 77
    return tap.run([waiting_notifications], fixture=tap.temporary_directory)


if __name__ == "__main__":
    sys.exit(main())
