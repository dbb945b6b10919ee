"""labels.py: column labels and time zones in a form that JSON can hold."""

import datetime
import re
from typing import Any

import numpy as np

from .errors import notify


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


def pack_label(label: Any) -> Any:
    """A JSON scalar, or a dict whose only key names the type."""
    if isinstance(label, np.datetime64):
        return {"timestamp": [str(label), None]}
    if isinstance(label, np.generic):
        label = label.item()
    if label is None or isinstance(label, (str, int, float)):
        return label
    if isinstance(label, tuple):
        return {"tuple": [pack_label(part) for part in label]}
    if isinstance(label, datetime.datetime):
        return {"timestamp": [label.isoformat(),
                              label.tzinfo and zone_name(label.tzinfo)]}
    if isinstance(label, datetime.date):
        return {"date": label.isoformat()}
    notify(f"the column label {label!r} is read back as a string; use a string, "
           "a number, a timestamp or a tuple")
    return str(label)


def unpack_label(pandas: Any, packed: Any) -> Any:
    if not isinstance(packed, dict):
        return packed
    if "tuple" in packed:
        return tuple(unpack_label(pandas, part) for part in packed["tuple"])
    if "date" in packed:
        return datetime.date.fromisoformat(packed["date"])
    text, zone = packed["timestamp"]
    return pandas.Timestamp(text).tz_convert(zone) if zone else pandas.Timestamp(text)
