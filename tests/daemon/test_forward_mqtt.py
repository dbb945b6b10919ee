#!/usr/bin/env python3
"""test_forward_mqtt.py: recorders forward through a Mosquitto broker.

Usage: test_forward_mqtt.py BUILD [CASE...]. Prints TAP. The case with twenty
gateways runs only if it is named.
"""

import itertools
import random
import sys
import time

from forward_peers import T0, Site, forward, lines, secret_file
from harness import main
from mqtt_peers import MOSQUITTO, Broker, Client, make_certificate


def start_central(node, broker, secrets=None):
    options = ("--mqtt", broker.url, "--receive", "qres", "--receive-secret-file")
    central = Site(node, "central", *options, secrets or secret_file(node)).start()
    node.wait_for(lambda: central.metric("qres_receive_subscribed"))
    return central


def gateway(node, url, name="north", *options):
    secret = secret_file(node, f"{name}.secret")
    return Site(node, name, *forward(url, "--forward-secret-file", secret, *options))


def run_fleet(node, count, cycles):
    with Broker(node.folder) as broker:
        central = start_central(node, broker)
        sites = [gateway(node, broker.url, f"g{i}").start() for i in range(count)]
        end = 0
        for cycle, victim in itertools.product(range(cycles), (broker, central, None)):
            for site in sites:
                site.put(lines(end, end + 500) + f"same,id=a n={end}i {T0 + end}")
            end += 500
            time.sleep(random.random() / 10)
            victim = victim or sites[cycle % count]
            if victim is broker:
                broker.process.kill()
                broker.process.wait()
            else:
                victim.kill()
            victim.start()
            if cycles > 1:
                sites[-1].wait(backlog=0, is_up=True)
        for site in sites:
            where = ("--where", f"site={site.name}")
            central.expect(range(end), *where)
            central.expect(range(0, end, 500), *where, stream="same")
            site.wait(backlog=0, rejected=0, dropped=0)
            site.stop()
        assert len(central.table()) == count * end
        central.stop()


def two_gateways_survive_restarts(node):
    run_fleet(node, 2, 1)


def twenty_gateways_survive_restarts(node):
    run_fleet(node, 20, 5)


def replayed_and_altered_messages_have_no_effect(node):
    with Broker(node.folder) as broker, Client(broker.port) as listener:
        central = start_central(node, broker)
        listener.subscribe("qres/#")
        north = gateway(node, broker.url).start()
        north.put(lines(0, 10))
        while (batch := listener.receive())[4] != 2:
            pass
        while (reply := listener.receive())[4] != 3:
            pass
        north.wait(sent=10)
        central.kill()
        central.start()
        node.wait_for(lambda: central.metric("qres_receive_subscribed"))
        altered = batch[:22] + bytes([batch[22] ^ 1]) + batch[23:]  # the epoch
        broker.publish(("qres/request/north", x) for x in (batch, altered, b"junk"))
        broker.publish([("qres/request/south", batch)])
        node.wait_for(lambda: central.metric("qres_receive_refused_total") == 3)
        assert central.metric("qres_receive_duplicates_total") == 1
        central.stop()
        assert central.numbers() == [*range(10)]

        # Neither an old reply nor the broker's acknowledgement confirms new rows.
        north.put(lines(10, 20))
        while "no reply" not in str(north.target()["problem"]):
            broker.publish([("qres/reply/north", reply)])
            time.sleep(0.1)
        north.wait(sent=10, backlog=10)


def each_site_can_have_its_own_secret(node):
    (node.folder / "sites").mkdir()
    secret_file(node, "sites/north", "the secret of another site")
    with Broker(node.folder) as broker:
        central = start_central(node, broker, str(node.folder / "sites"))
        gateway(node, broker.url).start().put(lines(0, 10))
        central.hear("from site north (1 so far): authentication failed")
        assert central.table() == []
        secret_file(node, "sites/north")
        central.expect(range(10))


def batches_shrink_to_the_limit_of_the_broker(node):
    with Broker(node.folder, "max_packet_size 2000\n") as broker:
        central, dice = start_central(node, broker), random.Random(1)
        north = gateway(node, broker.url).start()
        north.put("".join(f"m n={i}i,v={dice.random()}\n" for i in range(1000)))
        central.expect(range(1000))
        assert north.wait(sent=1000)["failures"] > 0


def batches_shrink_to_a_record_of_the_receiver(node):
    """New keys and long time steps take more room as numbered rows."""
    times = itertools.cycle((T0 * 10**9, T0 * 10**9 - 2**50))
    text = "".join(f"m,n={i:016} v=1e-9 {next(times)}\n" for i in range(5000))
    with Broker(node.folder) as broker:
        north = gateway(node, broker.url).start()
        assert north.write(text, "/write").status == 204
        north.stop()
        central = start_central(node, broker)
        north.start()
        central.expect(range(5000))
        assert "exceeds a log record" in central.process.log


def wide_pattern_does_not_record_batches(node):
    with Broker(node.folder) as broker:
        start_central(node, broker)
        north = gateway(node, broker.url)
        north.start("--mqtt", broker.url, "--topic", "m=#")
        node.wait_for(lambda: north.status()["mqtt"]["subscriptions"])
        broker.publish([("plug", '{"n": 1}')])
        north.wait(sent=1)
        node.wait_for(lambda: north.status()["mqtt"]["skipped"]["unmatched"] >= 2)
        assert len(north.table()) == 1


def broker_certificate_is_verified(node):
    make_certificate(node.folder, "ca")
    make_certificate(node.folder, "broker", "ca", "IP:127.0.0.1")
    files = f"certfile {node.folder}/broker.crt\nkeyfile {node.folder}/broker.key\n"
    with Broker(node.folder, f"SECOND\nallow_anonymous true\n{files}") as broker:
        central, url = start_central(node, broker), f"mqtts://127.0.0.1:{broker.second}"
        gateway(node, url, "south").start().wait(problem="certificate")
        north = gateway(node, url, "north", "--forward-ca-file", "../ca.crt")
        north.start().put(lines(0, 10))
        central.expect(range(10))


CASES = (
    two_gateways_survive_restarts,
    replayed_and_altered_messages_have_no_effect,
    each_site_can_have_its_own_secret,
    batches_shrink_to_the_limit_of_the_broker,
    batches_shrink_to_a_record_of_the_receiver,
    wide_pattern_does_not_record_batches,
    broker_certificate_is_verified,
)

if __name__ == "__main__":
    if MOSQUITTO is None:
        print("SKIPPED: requires mosquitto")
        sys.exit(77)
    named = (twenty_gateways_survive_restarts,) if sys.argv[2:] else ()
    sys.exit(main(CASES + named))
