#!/usr/bin/env python3
"""test_help.py: what the help offers works with the real programs.

Usage: test_help.py BUILD [PROGRAM...]

Module: tests/cli. For each command, checks the layout of its help, runs its
examples, and runs it with every value that the shell completion offers for an
option. Prints one TAP row per command.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

SAMPLES = Path(__file__).resolve().parents[2] / "samples"
TIMEOUT_S = 600
# Small varying values that are finite when they are read as floats.
RAW = bytes(0 if i % 4 else 20 + i * i // 64 % 13 + i // 200 % 60 for i in range(48000))

# Shell commands that create what the examples of a command assume to exist.
SETUP = {
    **{f"qres {command}": "qres compress weather.csv"
       for command in ("decompress", "merge", "info", "verify", "cat")},
    "qres append": "qres compress day1.csv -o weather.qres",
    "qres query": "qresd --stdin oven <weather.csv; "
                  "echo 'plugs,device=plug1 power=61' | qresd --stdin lines",
    "qres forecast": "qresd --stdin oven <weather.csv",
    "qres backup": "mkdir -p data/archive",
    "qres check": "mkdir -p data/archive",
    "qres restore": "mkdir -p data/archive/oven; "
                    r"printf 'time,t\n2016-02-01T00:00:00Z,1\n' >oven.csv; "
                    "qres compress oven.csv -o data/archive/oven/2016-02-01.qres; "
                    "qres backup --state data copy",
    "qres swarm": "cp w0.npz initial.npz",
    "qres swarm create": "cp w0.npz initial.npz",
    "qres swarm add": "qres swarm init greenhouse --nodes 8",
    "qres swarm roster": "qres swarm init greenhouse --nodes 8",
    "qres swarm replace": "qres swarm init hill --nodes 5 --neighbours temp",
    "qres cert": "qres swarm init greenhouse --nodes 8",
    "qresd": "cp day1.csv oven.csv; "
             r"printf '[stream oven]\nfollow = oven.csv\n' >qresd.ini",
}

# Examples that run for long, or need a terminal or a running recorder. The
# option that is appended makes the program exit once it has parsed the line.
PARSED_ONLY = {
    r"qres node |qres cert install |qres-sim soak |qres-sim run (agree$|.*--view)":
        "--help",
    r"qres swarm (average|history|model|run)\b": "--help",
    r"qresd --(follow|mqtt|http|udp) ": "--show",
}

# For each command with choices: a command line to which one is appended.
CHOICE_LINES = {
    "qres compress": "qres compress -f {input}",
    "qres append": "qres compress -f {input} {type} {level} -o a.qres; "
                   "qres append -f a.qres {input}",
    "qres merge": "qres merge -f day1.csv -o merged.qres",
    "qres cat": "qres cat day1.csv --filename",
    "qres bench": "qres bench {input}",
    "qres packets": "qres packets encode -f {input} -o out",
    "qres train": "qres train -f {input} -o out",
    "qres neuron": "qres neuron {input}",
    "qres gene": "qres gene train-bottleneck -f vectors.raw --type i32 "
                 "--channels 4 -o out",
    "qres stream": "qres stream simulate {input}",
    "qres uplink": "qres uplink send day1.csv --schema '10m temp/100' --pace 0",
    "qres token": "rm -rf state; qres token create anna",
    "qres swarm": "rm -rf s; qres swarm init s --nodes 5",
    "qresd": "qresd --show --http 8086 --forward http://127.0.0.1:8428 "
             "--webhook http://127.0.0.1:8123/hook",
}

Choices = dict[tuple[str, str], list[str]]


def make_inputs(work: Path) -> None:
    """Writes the files that the examples name."""
    rows = [",".join(line.split(",")[i] for i in (0, 1, 2, 5)) + "\n"
            for line in (SAMPLES / "jena.csv").read_text().splitlines()[1:]]
    for name, part in (("weather", rows), ("day1", rows[:144]),
                       ("day2", rows[144:288])):
        (work / f"{name}.csv").write_text("time,pressure,temp,rh\n" + "".join(part))
    shutil.copy(SAMPLES / "stations.csv", work)
    shutil.copy(SAMPLES.parent / "tests/fuzz/corpus/npz/seed-stored", work / "w0.npz")
    (work / "samples.raw").write_bytes(RAW)
    (work / "vectors.raw").write_bytes(RAW[:192])


def shell(script: str, build: Path, work: Path) -> str:
    """Runs a script that must succeed, and returns its standard output."""
    environment = dict(os.environ, PATH=f"{build}:{os.defpath}",
                       QRES_STATE=str(work / "state"))
    done = subprocess.run(["sh", "-ec", script], cwd=work, env=environment,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          errors="replace", timeout=TIMEOUT_S, check=False)
    assert done.returncode == 0, f"{script}: status {done.returncode}\n{done.stderr}"
    return done.stdout


def read_choices(program: str, completion: str) -> Choices:
    """The values that the completion offers, by command and option."""
    return {(f"{program} {command}".strip(), option): values.split()
            for patterns, values in re.findall(r"^ +(.*--[\w-]+)\) list='(.*)'",
                                               completion, re.MULTILINE)
            for command, option in re.findall(r"(?:(\w+):)?(--[\w-]+)", patterns)}


def check_examples(name: str, text: str, build: Path, work: Path) -> None:
    found = re.search(r"^Examples:\n((?:  .*\n)+)", text, re.MULTILINE)
    assert found and name in found[1], "the help has no example of this command"
    shell(SETUP.get(name, ":"), build, work)
    for line in map(str.strip, found[1].splitlines()):
        suffix = [option for pattern, option in PARSED_ONLY.items()
                  if re.match(pattern, line)]
        own, dashes, command = line.partition(" -- ")
        shell(" ".join([own, *suffix]) + dashes + command, build, work)


def check_choices(name: str, text: str, choices: Choices, build: Path,
                  work: Path) -> None:
    for (command, option), values in choices.items():
        if command != name:
            continue
        # The help must not mention a value that only other commands accept.
        found = re.search(rf"^ +{option} .*\n(?: {{8,}}.*\n)*", text, re.MULTILINE)
        assert found, f"the help does not describe {option}"
        foreign = {value for (_, other), offered in choices.items()
                   if other == option for value in offered} - set(values)
        assert not foreign & set(re.findall(r"\w+", found[0])), found[0]
        for value in values:
            chosen = f"{option} {value}"
            if option == "--type":  # few samples, but enough to train a prior
                size = 4400 * max(4, int(value.strip("iufle")) // 8)
                (work / "samples.raw").write_bytes(RAW[:size])
            # The slower commands get the shorter table.
            table = "day1.csv" if command in ("qres bench", "qres stream") \
                else "weather.csv"
            # An append never raises the format, so the file is created with these.
            sets_format = chosen in ("--level 4", "--level quick")
            line = CHOICE_LINES[name].format_map({
                "input": "samples.raw" if option == "--type" else table,
                "type": chosen if option == "--type" else "",
                "level": chosen if sets_format else ""})
            shell(f"{line} {chosen}", build, work)


def check_command(name: str, choices: Choices, build: Path, topic: str = "") -> str:
    """Returns the help of the command and of its actions."""
    with tempfile.TemporaryDirectory() as directory:
        work = Path(directory)
        make_inputs(work)
        text = shell(f"{name} --help {topic}", build, work)
        assert text == shell(f"{name} -h {topic}", build, work), "-h differs"
        assert text.startswith(f"Usage: {name} "), text
        for line in text.splitlines():
            assert len(line) <= 79 and line == line.rstrip(), f"bad line: {line}"
        summary, has_index, _ = text.partition("\nAll options:\n")
        options = re.findall(r"^  (?:-\w, |    )?(--[\w-]+)", summary, re.MULTILINE)
        assert len(options) == len(set(options)), f"duplicate option in {options}"
        check_examples(name, text, build, work)
        if has_index:
            return check_command(name, choices, build, "all")
        actions = text.partition("\nActions:\n")[2]
        for action in re.findall(r"^  ([a-z]+)  ", actions, re.MULTILINE):
            text += check_command(f"{name} {action}", choices, build)
        check_choices(name, text, choices, build, work)
        return text


def main() -> int:
    build = Path(sys.argv[1]).resolve()
    names: list[str] = []
    choices: Choices = {}
    for program in sys.argv[2:] or ("qres", "qresd", "qres-sim"):
        if (build / program).exists():
            commands = re.findall(r"^  ([a-z]+)  ",
                                  shell(f"{program} --help", build, build),
                                  re.MULTILINE)
            names += [program, *(f"{program} {command}" for command in commands)]
            choices |= read_choices(program,
                                    shell(f"{program} help bash", build, build))
    assert {name for name, _ in choices} == set(CHOICE_LINES) & set(names)

    result = 0
    print(f"1..{len(names)}")
    for number, name in enumerate(names, 1):
        try:
            check_command(name, choices, build)
            print(f"ok {number} - {name}", flush=True)
        except AssertionError as error:
            result = 1
            print(f"not ok {number} - {name}")
            print("\n".join(f"# {line}" for line in str(error).splitlines()))
    return result


if __name__ == "__main__":
    sys.exit(main())
