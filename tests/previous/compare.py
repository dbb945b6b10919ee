"""compare.py: the differences between two outputs that a script could depend on.

README.md has the rules.
"""

import json
import re
from collections import Counter
from typing import NamedTuple

MESSAGE = re.compile(r"(.*? |)(?:qres|qresd|qres-sim): .*|warning: .*")
USAGE_HINT = re.compile(r"Try: qres.*")
ROW = re.compile(r'[\[{"]|.*\t|(?!.*[,;:] ).*[,;|]\S')
MEMBER = re.compile(r'( *)"(\w+)": (.*)')
SIZE_KEY = re.compile(r"((coded|dropped|input|link|packet)_)?bytes(_a_row)?|ratio\w*"
                      r"|bits_per_sample|(forward_)?pages|coded_as")
MESSAGE_KEYS = ("reason", "suggestion")
IGNORED = [(re.compile(pattern), replacement) for pattern, replacement in (
    (r'^(qres\S* | *"version": ")\d+\.\d+\.\d+', r"\1~"),
    # The sizes and the encoding in the table of `qres info`.
    (r"(  (?:[iuf]\d+|bytes)) +(?:~|[\d.]+ +\d+)  (format [^;]*)?"
     r"(?:.*(; error bound [^;]*))?.*", r"\1 \2\3"),
    # After a number of rows or samples comes the original size.
    (r"(?<!row, )(?<!rows, )(?<!samples, )\b\d+ bytes\b(?! of)", "~ bytes"),
    (r"(?<=\(ratio )[\d.]+|[\d.]+(?= per row\)| bits per sample| pages?\b)", "~"),
)]


class Line(NamedTuple):
    number: int
    original: str
    kind: str  # data, report, warning or error
    text: str  # without the parts that may change


def classify(number, line):
    if message := MESSAGE.fullmatch(line):
        code = re.search(r"\((QRES_E_\w+)", line)
        if message[1]:  # the script's own text, usually with the exit code
            return Line(number, line, "error", f"{message[1]}qres: ~")
        if code and "warning: " not in line:
            return Line(number, line, "error", f"qres: ~ ({code[1]})")
        return Line(number, line, "warning", "qres: ~")
    if ROW.match(line):
        return Line(number, line, "data", line)
    text = line
    for pattern, replacement in IGNORED:
        text = pattern.sub(replacement, text)
    if MEMBER.fullmatch(line) or not re.search("[a-z]{2}", line):
        return Line(number, line, "data", text)
    return Line(number, line, "report", re.sub("  +", "  ", text))


def json_lines(lines):
    """Puts each member of an indented object on its own line, without a comma."""
    for number, line in lines:
        parts = [line]
        if inline := re.fullmatch(r'( +)("\w+": |)(\{".*\}),?', line):
            try:
                text = inline[2] + json.dumps(json.loads(inline[3]), indent=2)
                parts = [inline[1] + part for part in text.splitlines()]
            except ValueError:
                pass  # the test has blurred a value
        for part in parts:
            yield number, re.sub(r'^( *"\w+": .*| +[\]}]),$', r"\1", part)


def json_report(lines, expected):
    """Omits the members that `expected` lacks, and blurs sizes and messages.

    It works on lines, because many tests print only a part of a report.
    """
    known = {member.group(1, 2) for _, line in json_lines(enumerate(expected))
             if (member := MEMBER.fullmatch(line))}
    added_end = sizes_end = None
    for number, line in json_lines(lines):
        if added_end:
            added_end = None if line == added_end else added_end
            continue
        if member := MEMBER.fullmatch(line):
            indent, key, value = member.groups()
            end = {"{": indent + "}", "[": indent + "]"}.get(value)
            if (indent, key) not in known:
                added_end = end
                continue
            if sizes_end or SIZE_KEY.fullmatch(key) or key in MESSAGE_KEYS:
                sizes_end = sizes_end or end
                line = re.sub(r'(?<=": )(?:[\d.]+|(").+")$', r"\1~\1", line)
        elif line == sizes_end:
            sizes_end = None
        yield number, line


def parse(lines, expected, command):
    numbered, result = enumerate(lines, 1), []
    if re.search(r"--json\b", command):
        numbered = json_report(numbered, expected)
    for number, line in numbered:
        if USAGE_HINT.fullmatch(line) and result and result[-1].kind == "warning":
            result[-1] = result[-1]._replace(kind="error", text="qres: ~ (QRES_E_ARG)")
        else:
            result.append(classify(number, USAGE_HINT.sub("Try: ~", line)))
    return result


def align(expected, actual, wording):
    """Returns the fewest lines to remove and to add. `...` matches any lines."""
    def extend(path, difference=None, cost=0):
        if difference is None:
            return path[0] + cost, path[1]
        return path[0] + 10000, (path[1], difference)

    def add(path, old, new):
        is_allowed = old.text.strip() == "..." or new.kind == "warning" or (
            new.kind == "report" and wording.is_new(new.text))
        return extend(path, None if is_allowed else f"{old.number} + {new.text}")

    paths = [(0, None)]  # for each prefix of `actual`: a cost and a linked list
    for new in actual:
        paths.append(add(paths[-1], classify(0, ""), new))
    for old in expected:
        removed = f"{old.number} - {old.original}"
        if old.text.strip() == "...":
            removed = None
        above, paths = paths, [extend(paths[0], removed)]
        for index, new in enumerate(actual):
            choices = [add(paths[-1], old, new), extend(above[index + 1], removed)]
            if old.text == new.text or (old.kind == new.kind == "report"
                                        and wording.is_reworded(old.text, new.text)):
                # Among equivalent messages, pair the most similar ones.
                changed = set(old.original.split()) - set(new.original.split())
                choices.append(extend(above[index], cost=len(changed)))
            paths.append(min(choices, key=lambda path: path[0]))
    result, link = [], paths[-1][1]
    while link:
        link, difference = link
        result.append(difference)
    return list(number_additions(reversed(result)))


def number_additions(lines):
    """Makes the order of the lines that are added at one position significant."""
    counts = Counter()
    for line in lines:
        position, sign, text = line.split(" ", 2)
        counts[position, sign] += 1
        count = counts[position, sign]
        yield f"{position}.{count} {sign} {text}" if count > 1 else line


def help_names(lines):
    pattern = r"(?m)--\w[\w-]*|(?<=^  )\w+(?=  )|(?<=^Usage: qres )[a-z]+"
    return set(re.findall(pattern, "\n".join(lines)))


def differences(expected, actual, command, wording):
    """Compares lists of lines. Each difference begins with a line of `expected`."""
    if expected == actual:
        return []
    lost = []
    if expected and expected[0].startswith("Usage: "):
        lost = sorted(help_names(expected) - help_names(actual))
        expected, actual = ([*filter(str.isdigit, x)] for x in (expected, actual))
    return [f"1 - {name}" for name in lost] + align(
        parse(expected, expected, command), parse(actual, expected, command), wording)
