"""features_0_5.py: cases for the incidents, queued events and stream links of 0.5.

freeze_0_5.py describes how the stored data were written.
"""


from site_0_4 import Receiver, Site, assert_same, unpack
from site_0_5 import STORED, WRITTEN_S, load

# ---- alerts -----------------------------------------------------------------

DETECTORS = ("--influx", "yes", "--notify", "all", "--late-after", "off",
             "--watch-days", "0")
INTERVAL_S = 600
STUCK = 85
OVENS = [f"oven{number:02}" for number in range(20)]
RULES = ("--influx", "yes",
         *(f"--rule=hot-{oven}: {oven}:temp > 250" for oven in OVENS))


def write_air(site, device, rows, value=None):
    """Row 0 has the time WRITTEN_S. Without `value`, the sensor is healthy."""
    site.post("/write?precision=s", "".join(
        f"air,id={device} temp={value or 20 + row * 7 % 11 / 10} "
        f"{WRITTEN_S + INTERVAL_S * row}\n" for row in rows))


def list_active(site):
    """The active incidents, and the active alerts of faults."""
    keys = "id", "stream", "device", "columns", "start_ms", "acknowledged_ms"
    incidents = [{key: each[key] for key in keys}
                 for each in site.get("/api/v1/alerts")["incidents"]
                 if each["end_ms"] is None]
    return {"incidents": sorted(incidents, key=lambda each: each["id"]),
            "alerts": [alert for alert in site.alerts("?active=yes")
                       if alert[0] in ("still", "silent")]}


def list_fault_events(site):
    kinds = [event.split()[0] for event in site.events()]
    return [kind for kind in kinds if kind not in ("storm", "calm")]


def active_incidents(build, work):
    """They stay active, raise no second event, and are resolved with their faults."""
    active = load("alerts/active.json")
    unpack(STORED / "alerts/incidents.tar.xz", work)
    with Site(build, work) as site:
        site.set_clock(WRITTEN_S + 3 * INTERVAL_S)
        site.serve(*DETECTORS)
        assert_same(list_active(site), active, "at the start")
        write_air(site, "stuck", range(1, 4), STUCK)
        write_air(site, "healthy", range(1, 4))
        assert_same(list_active(site), active, "while the faults last")
        site.stop()
        assert_same(list_fault_events(site), [], "repeated events")

        # Each run is too soon after the last row for a new `silent` alert.
        for first in range(4, 60, 8):
            site.set_clock(WRITTEN_S + (first + 7) * INTERVAL_S)
            site.serve(*DETECTORS)
            for device in "stuck", "offline", "healthy":
                write_air(site, device, range(first, first + 8))
            is_resolved = not any(list_active(site).values())
            site.stop()
            if is_resolved:
                break
        assert is_resolved, site.log
        # 0.5 ends a restored `still` without the event `moves`; one would be right.
        assert_same([kind for kind in list_fault_events(site) if kind != "moves"],
                    ["back", "resolved", "resolved"], "events")


def queued_rule_events(build, work):
    """The events that waited for a hanging program are sent, and no others."""
    queued = load("alerts/queued.json")
    unpack(STORED / "alerts/queue.tar.xz", work)
    with Site(build, work) as site:
        site.set_clock(WRITTEN_S + 30)
        site.serve(*RULES)
        site.post("/write?precision=s", f"{OVENS[0]} temp=20 {WRITTEN_S + 30}")
        expected = [*queued, f"recovered {OVENS[0]}"]
        site.until(lambda: set(expected) <= set(site.events()), "the events")
        site.stop()
        assert_same([event for event in site.events() if "silent" not in event],
                    expected, "events")


# ---- predictive streams -----------------------------------------------------


def stream_links(build, work):
    """With the link files of 0.5, its datagrams yield the same rows through a storm.

    read_released.c checks the heartbeat intervals of these links.
    """
    streams = load("predictive/streams.json.gz")
    with Receiver(build, work, STORED / "predictive/links") as site:
        site.listen(WRITTEN_S)
        site.send(streams["datagrams"])
        site.stop()
        assert_same(site.query("weather"), streams["rows"], "rows")


CASES = (active_incidents, queued_rule_events, stream_links)
