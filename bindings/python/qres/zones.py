"""zones.py: time zones as a file names them: "Europe/Berlin", "+05:30" or "UTC"."""

import datetime
import importlib.util
import os
import re
from typing import Any

from .errors import notify

OFFSET = re.compile(r"(?:UTC)?([+-])(\d\d):(\d\d)")
LIBRARIES = ("dateutil", "pytz")  # pandas compares their zones as unequal to others

# Where the system has no zones, as on Windows, the library reads those of tzdata.
if not os.path.isdir("/usr/share/zoneinfo") and (
        _tzdata := importlib.util.find_spec("tzdata")) and _tzdata.origin:
    os.environ.setdefault("TZDIR", _tzdata.origin.replace("__init__.py", "zoneinfo"))


def zone_name(zone: Any) -> str:
    """A name from which pandas restores the zone: its key, or else its offset."""
    key = getattr(zone, "key", None) or getattr(zone, "zone", None)
    if key:
        return str(key)
    if hasattr(zone, "_filename"):  # dateutil
        found = re.search(r"zoneinfo/(.+)|^([^/].*)", str(zone._filename))
        if found:
            return f"dateutil/{found[1] or found[2]}"
    offset = zone.utcoffset(None)
    if offset is None or offset.total_seconds() % 60:
        notify(f"the time zone {zone} has no portable name, so its timestamps are "
               "read back in UTC; convert them to a zone such as Europe/Berlin")
        return "UTC"
    return str(datetime.timezone(offset))


def portable_zone(name: str) -> str:
    """A name of pandas as all readers understand it."""
    name = name.removeprefix("dateutil/")
    return name.removeprefix("UTC") if OFFSET.fullmatch(name) else name


def zone_key(zone: Any) -> str:
    return portable_zone(zone_name(zone))


def zone_library(zone: Any) -> str:
    """One of LIBRARIES, or "" for the standard library."""
    library = type(zone).__module__.split(".")[0]
    return library if library in LIBRARIES else ""


def make_zone(key: str, library: str) -> Any:
    """A zone or its name for pandas; from that library if it is installed."""
    offset = OFFSET.fullmatch(key)
    minutes = offset and int(f"{offset[1]}{int(offset[2]) * 60 + int(offset[3])}")
    try:
        if library == "dateutil":
            module = importlib.import_module("dateutil.tz")
            return (module.tzutc() if key == "UTC" else module.gettz(key) or key
                    if minutes is None else module.tzoffset(None, 60 * minutes))
        if library == "pytz":
            module = importlib.import_module("pytz")
            return module.FixedOffset(minutes) if offset else module.timezone(key)
    except (ImportError, KeyError):
        pass
    return key
