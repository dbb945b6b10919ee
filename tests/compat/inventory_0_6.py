"""inventory_0_6.py: inventory lines of the commands and routes that 0.6 added."""

import re
import shlex

from features_0_4 import write_private
from inventory_0_4 import TEXT, routes
from inventory_0_5 import run_calls
from inventory_commands import key_lines, setting_keys
from released_recorder import run
from site_0_4 import Site, Target, free_ports, unpack
from site_0_6 import STORED, WRITTEN_S, Home, list_posts, wait_for_delivery, write_hook
from swarms_0_6 import MODEL, SUMS, CreatedSwarm

# Run in order beside the stored state; later commands read the output of earlier ones.
CALLS = """\
decompress stored/files/station-archive.qres -o tree/station.csv
decompress stored/files/keyed.qres -o tree/keyed.csv
decompress stored/files/updated.qres -o tree/updated.csv
compress --json -r tree -o packed
verify --json -r packed --threads 2
info --json -r packed
decompress -r packed -o unpacked
compress -r none
merge --json packed/keyed.qres tree/updated.csv --key sensor --dry-run --threads 1
merge --json packed/updated.qres tree/updated.csv --update
merge packed/keyed.qres tree/updated.csv --key none
merge --json --force packed/keyed.qres -o misnamed.csv
merge --json packed/station.qres --delete --to 2026-01-01T02:00 --time sent
info --json stored/files/station-sent.qres stored/files/station-best.qres
info --json stored/python/end.qres stored/python/xarray.qres
check --state state --json
check --state trial-1 --json
restore --state state backup MW --database house --from 2026-06-01 --to 2026-06-04
restore --state state backup MW --to 2026-01-01
uplink plan --json tree/updated.csv --bound 0.5 --trials 1
stream simulate --json tree/updated.csv --bound 0.5
privacy plan --json --nodes 16 --coefficients 12 --epsilon 1 --privacy-blocks 40
swarm create a --members 2 --model stored/python/weights.npz
swarm create b --members 1 --model stored/python/weights.npz
swarm create c --members 8 --always-on 4 --untrusted --range 10 --daily-bytes 1M \
--contacts localhost:7300 --model stored/python/weights.npz
swarm create d --members 4 --microcontrollers --round 60 \
--model stored/swarms/sums/initial.npz
swarm create e --members 4 --block-epsilon 1 --privacy-blocks 40 \
--model stored/swarms/sums/initial.npz
swarm init f --nodes 16 --vector 12 --epsilon 1 --privacy-blocks 40
swarm add c --contacts localhost:7301
swarm replace c/node-02.join
swarm history --json --state trial-1
swarm model --json --state trial-1 --applied-steps 2
swarm model --state trial-1 --applied-steps 99
""".splitlines()

ACTIONS = ("create", "run", "average", "model", "history", "add", "replace", "init",
           "roster")
CHOICES = {"notify": ("rules", "alerts"), "acknowledge": ("synced", "early"),
           "notify-repeat": ("off", "30m", "1d"),
           "smtp": ("smtp://mail.invalid", "smtp+insecure://mail.invalid"),
           "webhook": ("http+insecure://hooks.invalid/home",),
           "series": ("kitchen reporting=sampled", "kitchen kind=counter",
                      "kitchen kind=state", "kitchen hold=forever", "kitchen alerts=on",
                      "kitchen alerts=off")}
REQUESTS = (
    "/health", "/api/v1/behaviour", "/api/v1/behaviour?stream=pump", "/api/v1/alerts",
    "/api/v1/alerts?stream=zigbee", "/api/analytics", "/api/status", "/api/config",
    "/metrics",
    ("/api/v1/names", "zigbee\ttemp{device=freezer}", TEXT),
    ("/api/v1/spans", "stream=none", TEXT),
    ("/api/v1/spans", "stream=zigbee&field=temp&key=device%3Dfreezer&step=60000"
     f"&from={WRITTEN_S - 3600}000&to={WRITTEN_S}000", TEXT),
)
TRAINING_REQUESTS = (
    MODEL, f"{MODEL}?applied_steps=2", f"{MODEL}?applied_steps=99",
    f"{MODEL}/history?limit=2",
    *((f"{MODEL}/{path}", "", None) for path in (
        "start", "trainer?state=working&client=7", "trainer?state=idle", "trainer")),
)
TRAINER = """mkdir m$QRES_MEMBER && cd m$QRES_MEMBER && env | grep ^QRES_ >variables &&
{qres} swarm model --model "$QRES_INITIAL" -o g.npz && cp g.npz t.npz &&
{qres} swarm average t.npz --model "$QRES_INITIAL" --base g.npz -o g.npz"""


def calls(build, work):
    """Exit codes and JSON keys, and the options of each action of `qres swarm`."""
    home = Home(build, work)
    home.unpack_backup()
    unpack(STORED / "swarms/trial/states.tar.xz", work)
    (work / "stored").symlink_to(STORED)
    (work / "tree").mkdir()
    yield from run_calls(home, CALLS)
    for target in [], ["--exec", "true"], ["--exec", "false"]:
        words = ["--check-notifications", *target]
        done = run(build / "qresd", *words, cwd=work)
        yield f"call {done.returncode} qresd {' '.join(words)}"
    for action in ACTIONS:
        text = home.run("swarm", action, "--help")
        for option in re.findall(r"(?m)^ {2,6}(?:-\w, )?(--[a-z-]+)", text):
            yield f"call qres swarm {action} accepts {option}"


def settings(build, work):
    file, changed = STORED / "settings/added.ini", work / "choice.ini"
    yield from setting_keys(build / "qresd", file)
    for key, values in CHOICES.items():
        text = re.sub(rf"(?m)^{key}-ca-file.*", "", file.read_text())  # requires TLS
        for line in (f"{key} = {value}" for value in values):
            changed.write_text(re.sub(rf"(?m)^{key} = .*", line, text))
            if run(build / "qresd", "--config", changed, "--show").returncode == 0:
                yield f"setting [] {line}"


def local_run(build, work):
    """Two members, whose scripts record their variables and submit once."""
    site = Site(build, work)
    site.qres("swarm", "create", "two", "--members=2", "--model", SUMS, "--round=1",
              f"--contacts=127.0.0.1:{free_ports(1)[0]}")
    done = site.qres("swarm", "run", "two", "--", "sh", "-c",
                     TRAINER.format(qres=shlex.quote(str(build / "qres"))))
    assert (work / "two/model.npz").exists(), done
    yield f"call {done.returncode} qres swarm run"
    for name in re.findall(r"(?m)^QRES_(?:MEMBER=1|MEMBERS=2|SWARM_URL|INITIAL)\b",
                           (work / "m1/variables").read_text()):
        yield f"variable qres swarm run {name}"


def served(build, work):
    """A recorder whose targets first accept notifications, and then fail."""
    with Target() as target, Home(build, work) as home:
        write_hook(work, "env | grep ^QRES_ >>variables")
        target.status = 204
        home.resume(target, WRITTEN_S + 300)
        home.write(home.more["lines"], db="house")
        yield from routes(home, [("/api/v1/notifications/test", "", None)])
        wait_for_delivery(home)
        for kind in "webhook", "ntfy":
            for body in list_posts(target, kind):
                yield from key_lines(f"notification {kind}", body)
        for name in re.findall(r"(?m)^(\w+)=", (work / "variables").read_text()):
            if name not in home.environment:
                yield f"variable exec {name}"
        home.until(lambda: home.forwarding()["last_contact"], "forwarding")
        target.status = 503
        home.write(f"zigbee,device=sink water_leak=false {WRITTEN_S + 300}", db="house",
                   precision="s")
        home.until(lambda: "notifications" in home.get("/health"), "a failing target")
        yield from routes(home, REQUESTS)


def write_token(build, work):
    for name in "token", "write-token":
        write_private(work / name, f"public-test-value-of-{name}\n".encode())
    headers = {"Authorization": "Bearer public-test-value-of-write-token"}
    with Site(build, work) as site:
        site.serve("--influx", "yes", "--token-file", "token",
                   "--write-token-file", "write-token", "--acknowledge", "early")
        for request in ("POST /write", "GET /ping", "GET /health", "GET /api/status",
                        "GET /query?q=SHOW+DATABASES",
                        "POST /query?q=CREATE+DATABASE+d",
                        "POST /query?q=DROP+DATABASE+d"):
            body = "air v=1" if request == "POST /write" else None
            response = site.request(*request.split(), body, headers)
            yield f"http {request} with the write token {response.status}"


def members(build, work):
    """One member of each stored swarm."""
    for name, requests in ("trial", TRAINING_REQUESTS), ("sums", ()):
        with CreatedSwarm(build, work, name) as swarm:
            swarm.start(1)
            member = swarm.recorders[1]
            yield from routes(member, (f"{MODEL}/policy", "/api/config", "/metrics"))
            yield from key_lines("report qres node status", member.status())
            yield from routes(member, requests)


def offered(build, work):
    parts = calls, settings, local_run, served, write_token, members
    for index, part in enumerate(parts):
        (directory := work / f"6{index}").mkdir()
        yield from part(build, directory)
