"""limit_inputs.py: exceeds the limits on datagrams, waiting rows and radio streams.

As in test_limits.py, each way gets the server, the limit and the amount.
"""

import os
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial

from harness import free_ports, wait_until
from influx_recorder import column
from predictive_peers import qres, read_stream, udp_socket, wrap
from uplink_devices import check_rows, lines, simulate


def await_limit(server, name):
    wait_until(lambda: f'"limit:{name}"' in server.ask("GET", "/health").text,
               lambda: f"the limit {name}:\n{server.process.log}")


def stream_status(server, name):
    (found,) = (each for each in server.node.status()["streams"]
                if each["name"] == name)
    return found


# ---- datagrams and the disk ---------------------------------------------------------


def udp_streams(node):
    node.ports = dict(zip("xy", free_ports(2), strict=True))
    return "--udp", f"x={node.ports['x']}", "--udp", f"y={node.ports['y']}"


def send(server, stream, *datagrams):
    with udp_socket() as sender:
        for datagram in datagrams:
            sender.sendto(datagram, ("127.0.0.1", server.node.ports[stream]))


def full_socket(server, _, count):
    """A second sensor uses another port while the recorder cannot read."""
    server.process.send_signal(signal.SIGSTOP)
    try:
        os.waitpid(server.process.pid, os.WUNTRACED)
        send(server, "x", *[b"a" * 8000] * (count // 8000))
        send(server, "y", b'{"t":1}')
    finally:
        server.process.send_signal(signal.SIGCONT)
    await_limit(server, "udp-buffer")
    wait_until(lambda: column(server.node, "y", "t") == ["1"])


@contextmanager
def stalled_disk(server):
    (server.node.folder / "slow").touch()
    try:
        wait_until((server.node.folder / "entered").exists)
        yield
    finally:
        (server.node.folder / "slow").unlink()


def waiting_datagrams(text):
    """A second sensor uses another port. Each burst fits into the socket."""

    def exceed(server, _, count):
        send(server, "x", "\n".join(text.format(i, "a") for i in range(8)).encode())
        send(server, "y", b"meter,d=a t=1")
        wait_until(lambda: column(server.node, "meter", "t"))
        # The event loop syncs these lists itself, so a stalled disk would block it.
        for stream in "xy" if "=" in text else "y":
            wait_until((server.node.state / f"archive/{stream}/measurements").exists)
        server.ask("GET", "/ping")
        with stalled_disk(server):
            for burst in range(count // 64000):
                send(server, "x", *[text.format(burst % 8, "a" * 8000).encode()] * 8)
                server.ask("GET", "/ping")
            await_limit(server, "udp-buffer")
            send(server, "y", b"meter,d=a t=2")
            server.ask("GET", "/ping")
        wait_until(lambda: column(server.node, "meter", "t") == ["1", "2"])
        server.process.wait_for_log("x: dropped .* waiting for the disk")

    return exceed


def waiting_lines(server, limit, count):
    sent = [str(i) for i in range(count // 1000)]
    text = "n,s\n" + "".join(f"{n},{'a' * 1000}\n" for n in sent)
    with ThreadPoolExecutor(1) as pool, stalled_disk(server):
        pool.submit(server.process.write, text)
        wait_until(lambda: stream_status(server, "x")["rows_read"] > limit // 1100)
    wait_until(lambda: column(server.node, "x", "n") == sent)


# ---- radio streams ------------------------------------------------------------------


def post_frames(server, frames):
    for first in range(0, len(frames), 2000):
        server.ask("POST", "/api/v1/streams/x/samples", lines(frames[first:][:2000]),
                   {"Content-Type": "text/plain"})


def beside_quiet_device(flood):
    """The device `a` shares the stream with the flood."""

    def exceed(server, limit, count):
        frames = simulate(200)
        post_frames(server, frames[: len(frames) // 2])
        flood(server, limit, count)
        post_frames(server, frames[len(frames) // 2 :])
        wait_until(lambda: column(server.node, "x", "device").count("a") == 200)
        check_rows(server.node, range(200))

    return exceed


def waiting_frames(device_count):
    def flood(server, limit, count):
        each = -(-count // device_count)
        frames = simulate(4 * each, schema="60s+3 other unknown/10")[:each]
        assert len(frames) == each, len(frames)
        post_frames(server, [frame._replace(device=f"d{i}")
                             for i in range(device_count) for frame in frames])
        await_limit(server, "waiting-frames")
        rejected = partial(column, server.node, "x.text", "line")
        wait_until(lambda: len(rejected()) == each * device_count - limit,
                   lambda: len(rejected()))

    return beside_quiet_device(flood)


def add_devices(server, count):
    post_frames(server, [frame for i in range(count) for frame in simulate(9, f"d{i}")])


def uplink_series(server, _, count):
    add_devices(server, count)
    server.process.wait_for_log("further series are stored without sensor checks")
    wait_until(lambda: len(set(column(server.node, "x", "device")) - {"a"}) == count)


def uplink_log_lines(server, limit, count):
    add_devices(server, count)
    wait_until(lambda: server.process.log.count("x: new device") >= limit)


def encode(node, name, row_count, *model, columns="n", run=1):
    """Adds a link, and returns its frames. Each value lasts for `run` rows."""
    table = "".join(",".join([str(i // run % 7)] * len(columns)) + "\n"
                    for i in range(row_count))
    (node.folder / "a.csv").write_text(f"{','.join(columns)}\n{table}")
    qres(node, "stream", "send", "a.csv", "--view", "f64", *model, "-o", "a.qst", "-f")
    (node.folder / "a.qst").replace(node.folder / f"links/{name}.link")
    return read_stream(node.folder / f"links/{name}.link")[1]


def predictive_stream(node):
    (node.folder / "links").mkdir()
    node.frames = encode(node, "quiet", 40, "--bound", "0.1", "--heartbeat", "8")
    return *udp_streams(node), "--link", "x=links", "--watch-days", "0"


def feed(server, frames):
    """Sends pairs of a device and a frame, in bursts that the socket holds."""
    for first in range(0, len(frames), 100):
        send(server, "x", *(wrap(*each) for each in frames[first : first + 100]))
        server.ask("GET", "/ping")


def beside_predictive_device(flood):
    def exceed(server, limit, count):
        frames = [("a", frame) for frame in server.node.frames]
        feed(server, frames[:2])
        wait_until(lambda: [each for each in stream_status(server, "x")["predictive"]
                            ["devices"] if each["rows_waiting"]])
        flood(server, limit, count)
        feed(server, frames[2:])
        wait_until(lambda: column(server.node, "x", "device").count("a") == 40)

    return exceed


def predictive_devices(server, limit, count):
    """None is replaced, because all have rows that wait for a digest."""
    feed(server, [(f"d{i}", frame) for i in range(count)
                  for frame in server.node.frames[:2]])
    await_limit(server, "predictive-devices")
    assert len(stream_status(server, "x")["predictive"]["devices"]) == limit


def predictive_links(server, _, count):
    for i in range(count - 1):
        frames = encode(server.node, f"d{i}", 2, "--heartbeat", str(100 + i))
    wait_until(lambda: feed(server, [("b", frames[0])]) or "different links"
               in server.process.log)


def predictive_heartbeat(server, _, count):
    frames = encode(server.node, "slow", 2, "--heartbeat", str(count))
    wait_until(lambda: feed(server, [("b", frames[0])]) or f"{count} rows is too long"
               in server.process.log)


def predictive_rows(server, _, count):
    """Without their last frames, the devices never confirm their rows."""
    columns, row_count = "abcdefghijklmnopqrstuvwx", 30000
    frames = encode(server.node, "wide", row_count, "--bound", "0.1", "--heartbeat",
                    "65536", columns=columns, run=500)
    wait_until(lambda: feed(server, [("d0", frames[0])])
               or "d0" in column(server.node, "x", "device"))
    for i in range(-(-count // (row_count * (20 + 8 * len(columns))))):
        feed(server, [(f"d{i}", frame) for frame in frames[:-2]])
    await_limit(server, "predictive-rows")
    listed = stream_status(server, "x")["predictive"]["devices"]
    assert any(each["rows_lost"] for each in listed), listed
