#!/usr/bin/env python3
"""test_display_names.py: the names and units of devices and series.

Usage: test_display_names.py BUILD [CASE...]. Prints TAP.
"""

import json
import sys
import time
from urllib.parse import quote

from harness import Node, main
from influx_recorder import Influx

KEY = "domain=sensor,entity_id=cold_box"
VALUE = f"value{{{KEY}}}"


def look_up(site: Influx, stream: str, series: str) -> tuple[str, str]:
    answer = site.ask("POST", "/api/v1/names", f"{stream}\t{series}".encode())
    (found,) = json.loads(answer.text)["names"]
    return found["name"], found["unit"]


def put(site: Influx, *lines: str) -> None:
    assert site.write("\n".join(lines)).status == 204


def expect(site: Influx, *cases: tuple[str, str, str, str]) -> None:
    for stream, series, name, unit in cases:
        found = look_up(site, stream, series)
        assert found == (name, unit), (stream, series, found)


def names_and_units_come_from_the_data(node: Node) -> None:
    site = Influx(node)
    put(site,
        f'°C,{KEY} value=1,friendly_name_str="Kühl\t\x1b truhe"',
        f'state,{KEY} value=1,unit_of_measurement_str="steps"',
        f'W,{KEY} value=1,friendly_name_str="{"ü" * 200}"',
        'tele,device=attic BME280.Temperature=70,TempUnit="F",PressureUnit="mmHg"')
    expect(
        site,
        ("°C", VALUE, "Kühl truhe", "°C"),
        ("°C", f"battery{{{KEY}}}", "Kühl truhe battery", ""),
        ("°C", "", "Kühl truhe", "°C"),
        ("state", VALUE, "Cold box", "steps"),
        ("W", VALUE, "ü" * 63, "W"),
        ("%", f"value{{{KEY},friendly_name=A\\,B}}", "A,B", "%"),
        ("km/h", VALUE, "Cold box", "km/h"),
        ("tele", "BME280.DewPoint{device=attic}", "attic BME280.DewPoint", "°F"),
        ("tele", "BME280.Pressure{device=attic}", "attic BME280.Pressure", "mmHg"),
        ("z", "{area=shed,device=Freezer}", "Freezer shed", ""),
        ("z", "t{topic=home/attic}", "home/attic t", ""),
        ("mem", "used{host=pi}", "mem pi used", ""),
        ("mem@barn@autogen", "used{host=pi}", "mem pi (barn) used", ""),
        ("mem@@", "used{host=pi}", "mem pi used", ""),
        ("air", "t{device=3}", "air 3 t", ""),
        ("jena", "T (degC)", "jena T", "degC"),
        ("jena", "a{b}", "jena a{b}", ""),
        ("jena", "", "jena", ""),
    )


def units_are_never_guessed(node: Node) -> None:
    expect(
        Influx(node),
        ("z", "Temperature{device=a}", "a Temperature", ""),
        ("sensor.cold_box", VALUE, "Cold box", ""),
        ("hass", VALUE, "Cold box", ""),
        ("W", "value{device=a}", "a value", ""),
        *(("t", name, f"t {name}", "") for name in ("v (min)", "v (A)", "v[0]")),
    )


def settings_override_the_data(node: Node) -> None:
    site = Influx(node, "--series", 'z{device=0x1f} name="Chest freezer"',
                  "--series", "z:temp* unit=°C", "--series", "z:lq name=signal",
                  "--series", "W:value name=Compressor unit=kW")
    put(site, f'W,{KEY} value=1,friendly_name_str="Plug"')
    expect(
        site,
        ("z", "temperature{device=0x1f}", "Chest freezer temperature", "°C"),
        ("z", "{device=0x1f}", "Chest freezer", ""),
        ("z", "lq{device=b}", "b signal", ""),
        ("W", VALUE, "Compressor", "kW"),
    )


def newest_name_survives_a_crash_but_not_a_drop(node: Node) -> None:
    site, file = Influx(node), node.state / "names"
    put(site, f'W,{KEY} value=1,friendly_name_str="First" 1700000000',
        f'W,{KEY} value=1,friendly_name_str="Renamed" 1700000009')
    node.wait_for(lambda: file.exists() and "Renamed" in file.read_text())
    node.crash(site.process)
    file.write_bytes(b"\xff\n\n5\ta\n" + file.read_bytes() + b"7\tTorn\t")
    site = Influx(node)
    put(site, f'W,{KEY} value=1,friendly_name_str="Imported" 1600000000')
    expect(site, ("W", VALUE, "Renamed", "W"))
    assert site.ask("POST", "/query?q=" + quote('DROP MEASUREMENT "W"')).status == 200
    node.wait_for(lambda: file.read_bytes() == b"")
    expect(site, ("W", VALUE, "Cold box", "W"))


def names_are_recovered_from_stored_rows(node: Node) -> None:
    site = Influx(node)
    put(site, f'W,{KEY} value=1,friendly_name_str="Idle" {int(time.time()) - 86400}')
    node.crash(site.process)
    (node.state / "names").unlink(missing_ok=True)
    site = Influx(node)
    node.wait_for(lambda: look_up(site, "W", VALUE) == ("Idle", "W"))


def invalid_lists_are_refused(node: Node) -> None:
    site = Influx(node)
    for body, status in ((b"", 400), (b"a\0", 400), (b"a\tb\n" * 1001, 400),
                         (b"a\tb\n" * 1000, 200), (b"\t{a=" + b"\xff" * 9000, 200)):
        assert site.ask("POST", "/api/v1/names", body).status == status, body[:9]


CASES = (
    names_and_units_come_from_the_data,
    units_are_never_guessed,
    settings_override_the_data,
    newest_name_survives_a_crash_but_not_a_drop,
    names_are_recovered_from_stored_rows,
    invalid_lists_are_refused,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
