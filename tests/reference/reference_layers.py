#!/usr/bin/env python3
"""reference_layers.py: golden files with layers, by the reference decoder and by qres.

Usage: reference_layers.py QRES. Prints TAP.
"""
import subprocess
import sys

GOLDEN = "tests/golden/1.2/"
SOURCES = {
    "utf16le.qres": "\ufeffn\tT °C\r\n1\t😀\r\n2\t\ud800\r\n".encode(
        "utf-16-le", "surrogatepass") + b"\xe9",
    "utf16be.qres": '{"n": 1, "温度": 2.5}\r{"n": 2, "温度": 3.5}\r'.encode(
        "utf-16-be"),
    "utf16_aligned.qres": ("\ufeff   n  T°C\n" + "".join(
        f"{i:4} {i / 2:4.1f}\n" for i in range(30))).encode("utf-16-le"),
    "shift_jis.qres": "n|ポンプ|表\n1|倒|ｵﾝﾄﾞ\n2|能|\\\n".encode("cp932"),
    "long_preamble.qres": b"# sensor checked\n" * 5000 + b"t,v\n1,2.5\n2,2.6\n3,2.4\n",
    "gbk.qres": "n|億|誠\n1|2|3\n4|5|6\n".encode("gbk")}


def main():
    failed = False
    print(f"1..{len(SOURCES)}")
    for number, (name, source) in enumerate(SOURCES.items(), 1):
        readers = ([sys.executable, "-B", "spec/reference/qres_reference.py",
                    GOLDEN + name, "--source", "/dev/stdout"],
                   [sys.argv[1], "decompress", "-q", GOLDEN + name, "-o", "-"])
        is_same = all(subprocess.run(reader, stdout=subprocess.PIPE,
                                     check=False).stdout == source
                      for reader in readers)
        print(f"{'ok' if is_same else 'not ok'} {number} - {name}")
        failed |= not is_same
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
