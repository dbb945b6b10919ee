"""errors_page.py: generates the reference page of result codes.

Module: reference. Names, values and texts come from QRES_RESULTS in
include/qres/base.h; causes and remedies are written here.
"""

import re
from pathlib import Path

ROW = re.compile(r'X\((QRES_\w+), (-?\d+),\s*\\?\s*"([^"]+)"\)')

INTRODUCTION = """\
# Errors and result codes

Use this page to find the cause of a result code and its remedy. For specific
messages, see [Troubleshooting](../guides/recovery.md); for exit codes, see
[Exit codes and limits](limits.md).

## Message format

The `qres` command reports an error in a file on standard error as:

```text
qres: FILE: problem; remedy (QRES_E_NAME at byte OFFSET)
```

The remedy and the byte offset appear where they are known. SCHEMA, GROUP, INDEX, META,
PRIOR and END in a message are the chunk types of the
[file layout](specifications.md#file-layout).

C functions return the codes as negative `int` values. `qres_result_name()` and
`qres_result_text()` convert a code to its name and text. In Python, the code is the
`code` attribute of [`qres.QresError`](python-api.md). Names and values are stable
across releases; the wording of messages is not.

## Result codes

| Name | Value | Text | Cause | Remedy |
|---|---:|---|---|---|
"""

# The cause and the remedy of each code.
EXPLANATIONS = {
    "QRES_OK": ("The call succeeded.", "None is required."),
    "QRES_E_ARG": (
        "An option or argument is invalid or does not apply to this input.",
        "Correct the value named in the message; see the command's `--help` or the "
        "function's header."),
    "QRES_E_SPACE": (
        "A buffer that the caller supplied is too small.",
        "Pass a buffer of the size given by the matching size or bound function."),
    "QRES_E_DATA": (
        "The input is corrupt, is in another format, or does not match the file "
        "that it is appended to.",
        "Check the input at the reported offset. For a `.qres` file, run "
        "`qres verify`."),
    "QRES_E_CHECKSUM": (
        "The data was corrupted in storage or in transit.",
        "Restore the file from a copy, or run `qres verify` to list the affected "
        "rows and [recover](../guides/recovery.md) the others."),
    "QRES_E_VERSION": (
        "The data uses a format version or feature that this build or the "
        "format of an existing file does not support.",
        "Upgrade QRES. To give an existing file a newer format, decompress it and "
        "compress it again."),
    "QRES_E_LIMIT": (
        "The data exceeds a [format limit](limits.md) or a memory limit set by the "
        "caller.",
        "Split the data, select fewer columns or raise the memory limit."),
    "QRES_E_END": (
        "The input is truncated, for example after an interrupted copy or a crash.",
        "Copy the file again, or [recover](../guides/recovery.md) the complete row "
        "groups with `qres cat`."),
    "QRES_E_STATE": (
        "Functions were called in the wrong order, such as writing after finishing.",
        "Check the order of calls. If `qres compress` reports it, report a bug."),
    "QRES_E_RANGE": (
        "A value does not fit the target type, or the input has an unsupported type.",
        "Convert the values, or use a wider type."),
    "QRES_E_GAP": (
        "A warm packet depends on earlier packets that were lost. Or a query of a "
        "recorder touches lost or damaged rows.",
        "Decoding resumes at the next cold (self-contained) packet. Send cold "
        "[packets](../guides/radio-formats.md#send-packets) more often on a lossy "
        "link. For a query, [restore the rows or accept their loss]"
        "(../guides/recovery.md#check-a-recorder)."),
    "QRES_E_DUPLICATE": (
        "The packet has already been received.", "Discard the packet."),
    "QRES_E_LATE": (
        "The packet arrived after a newer one.",
        "Discard the packet, or sort packets before decoding them."),
    "QRES_E_IO": (
        "A read or write failed, or another process has locked the file.",
        "See the system error in the message; check free space and permissions."),
    "QRES_E_MEMORY": (
        "The process ran out of memory.",
        "Use fewer threads (`--threads`) or smaller row groups (`--group`)."),
    "QRES_E_EXISTS": (
        "The output file already exists, or an input is listed twice.",
        "Choose another name, or use `-f` to overwrite the output."),
    "QRES_E_FOUND": (
        "A file, column, external prior or stored record does not exist.",
        "Check the name. Supply an external prior with `--prior`."),
    "QRES_E_CANCEL": (
        "A progress or output callback cancelled the operation.",
        "Run the operation again if the cancellation was not intended."),
}


def pages(root: Path, build: Path) -> dict[str, str]:
    """Returns errors.md; fails unless every code has exactly one explanation."""
    codes = ROW.findall((root / "include/qres/base.h").read_text("utf-8"))
    unmatched = EXPLANATIONS.keys() ^ {name for name, _, _ in codes}
    if unmatched:
        raise SystemExit("errors_page.py: EXPLANATIONS and QRES_RESULTS differ in "
                         + ", ".join(sorted(unmatched)))
    return {"errors.md": INTRODUCTION + "".join(
        f"| `{name}` | {value} | {text} | {' | '.join(EXPLANATIONS[name])} |\n"
        for name, value, text in codes)}
