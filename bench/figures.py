"""figures.py: what the scripts here share: arguments, sets, means."""

import math
import os
import pathlib
import re
import subprocess
import sys

import public_data

HERE = pathlib.Path(__file__).resolve().parent
SETS = ("smoothsine_proxy", "published_proxies", "jena_2016h1", "italypower",
        "wafer", "ecg5000", "motestrain", "etth1", "nab_known", "nab_aws",
        "household", "beijing_pm25", "beijing_nan", "airquality_uci",
        "wsn_tmote", "daphnet_acc", "mitbih_100", "alp_samples")


def arguments(usage, needed="data"):
    """The command and the folder of the public sets; exits without them."""
    words = [a for a in sys.argv[1:] if not a.startswith("--")]
    if len(words) != 1:
        print(usage, file=sys.stderr)
        sys.exit(2)
    public_data.require(needed)
    return words[0], public_data.ROOT / "data"


def processor() -> str:
    try:
        text = pathlib.Path("/proc/cpuinfo").read_text()
    except OSError:
        return "unknown processor"
    names = [line.split(":")[1].strip() for line in text.splitlines()
             if line.startswith("model name")]
    return names[0] if names else "unknown processor"


def cores() -> str:
    return f"{os.cpu_count()} cores of {processor()}"


def checked(name: str, value: float, most: float) -> str:
    """Formats a figure for a page. Only the terminal shows a missed target."""
    if value > most:
        print(f"missed target: {name} is {value:.2f}; expected at most {most:g}",
              file=sys.stderr)
    return f"{value:.2f}"


def files_of(data, name):
    folder = data / name
    if folder.is_dir():
        return sorted(folder.glob("*.csv"))
    return [data / f"{name}.csv"]


def level_name(number):
    return ("fast", "edge", "best", "archive", "quick", "standard")[int(number)]


def levels(qres):
    """The levels that the command offers, as its shell completion lists them."""
    text = subprocess.run([qres, "help", "bash"], capture_output=True,
                          text=True, check=True).stdout
    line = next(each for each in text.splitlines() if "compress:--level" in each)
    return re.findall(r"\b\d\b", line)


def mean(ratios):
    return math.exp(sum(map(math.log, ratios)) / len(ratios))


def write_readme(script: str, block: str) -> None:
    """Replaces the part of README.md that is marked with the name of a script."""
    readme = HERE.parent / "README.md"
    text, count = re.subn(
        rf"(?s)(<!-- {re.escape(script)} -->\n).*?(<!-- end -->)",
        lambda found: f"{found[1]}\n{block}\n{found[2]}", readme.read_text())
    if count != 1:
        sys.exit(f"README.md: expected one pair of markers for {script}, found {count}")
    readme.write_text(text)


def results(name):
    (HERE / "results").mkdir(exist_ok=True)
    return HERE / "results" / name
