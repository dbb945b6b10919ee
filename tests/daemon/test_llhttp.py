#!/usr/bin/env python3
"""test_llhttp.py: a recorder built with llhttp behaves like one with http-parser.

Usage: test_llhttp.py BUILD [CASE...]. Prints TAP. BUILD must use Ninja. Debian 12
lacks llhttp 9, so the package of Debian 13 is unpacked in BUILD/llhttp.
"""

import ctypes
import os
import shlex
import subprocess
import sys
from functools import partial

from harness import BUILD, NAMES, ROOT, tap

# isort: split
from debian_packages import Missing, unpack

WORK = BUILD / "llhttp"
COLLECTIONS = ROOT / "host/base/collections"
SYNTAX = [ROOT / "host/protocol/http/http_syntax.c", f"-I{ROOT}/include",
          f"-I{COLLECTIONS}", "-Wall", "-Wextra", "-Wconversion",
          *os.environ.get("QRES_WERROR", "").split()]
INCOMPLETE, COMPLETE = 0, 1
REQUESTS = {
    "query": b"GET /q?db=a#f HTTP/1.1\r\nHost: h\r\nEmpty:\r\n\r\n",
    "bare_lf": b"\nPOST /w HTTP/1.0\nHost: h\nEmpty:\nContent-Length: 2\n\nab",
    "utf8": "GET /Küche?db=Küche HTTP/1.1\r\nHost: ü\r\n\r\n".encode(),
    "absolute": b"GET http://h:1/q HTTP/1.1\r\nConnection: close\r\n\r\n",
    "folded": b"GET / HTTP/1.1\r\nHost: a\r\n b\r\n\r\n",
}
# Without variants: only llhttp validates the syntax of chunk extensions.
CHUNKED = (b"POST /w HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
           b'02 \r\n\n\xff\r\nA;x="y z";w\r\n0123456789\r\n0\r\nT: t\r\n\r\n')
ON_HEAD = ctypes.CFUNCTYPE(ctypes.c_bool, ctypes.c_void_p)
ON_BODY = ctypes.CFUNCTYPE(ctypes.c_bool, ctypes.c_void_p, ctypes.c_void_p,
                           ctypes.c_size_t)


class Handlers(ctypes.Structure):
    _fields_ = (("on_head", ON_HEAD), ("on_body", ON_BODY),
                ("context", ctypes.c_void_p))


class Parser:
    """http_syntax.c as a shared library."""

    def __init__(self, name, options):
        path = WORK / f"{name}.so"
        subprocess.run(["cc", "-shared", "-fPIC", *SYNTAX, *options, "-o", path,
                        BUILD / "libqres_host_collections.a", BUILD / "core/libqres.a"],
                       check=True)
        self.library = ctypes.CDLL(path)
        self.library.http_syntax_new.restype = ctypes.c_void_p
        for getter in "method", "target", "header":
            getattr(self.library, f"http_syntax_{getter}").restype = ctypes.c_char_p
        self.body = b""
        self.handlers = Handlers(ON_HEAD(lambda _: True), ON_BODY(self.on_body))

    def on_body(self, _, address, size):
        self.body += ctypes.string_at(address, size)
        return True

    def parse(self, request, piece_size):
        """Returns the parts of a complete, valid request, or None."""
        library, used, result = self.library, ctypes.c_size_t(), None
        syntax = ctypes.c_void_p(library.http_syntax_new(ctypes.byref(self.handlers)))
        self.body = b""
        for start in range(0, len(request), piece_size):
            piece = request[start:start + piece_size]
            progress = library.http_syntax_feed(
                syntax, piece, ctypes.c_size_t(len(piece)), ctypes.byref(used))
            if progress == COMPLETE:
                result = (start + used.value, library.http_syntax_method(syntax),
                          library.http_syntax_target(syntax), self.body,
                          *(library.http_syntax_header(syntax, name)
                            for name in (b"Host", b"Empty", b"Content-Length")))
            if progress != INCOMPLETE:
                break
        library.http_syntax_free(syntax)
        return result


def variants(request):
    """With one byte removed or inserted."""
    for at in range(len(request)):
        yield request[:at] + request[at + 1:]
        for byte in b'\0\1\t\n\f\r "#%/1:;?@\\a{|\x7f\x80\xff':
            yield request[:at] + bytes([byte]) + request[at:]


def parsers_agree(parsers, valid, others):
    assert parsers[0].parse(valid, 1000)[0] == len(valid)
    for request in valid, valid * 2, *others:
        results = [each.parse(request, size)
                   for each in parsers for size in (1, 7, 1000)]
        assert len(set(results)) == 1, (request, results)


def link_recorder(options):
    """The new object takes precedence over its namesake in the static library."""
    command = subprocess.check_output(["ninja", "-t", "commands", "-s", "qresd"],
                                      cwd=BUILD, text=True)
    assert command.count(" -o qresd ") == 1, command
    words = shlex.join(map(str, [*SYNTAX, *options, "-o", WORK / "qresd"]))
    subprocess.run(command.replace("-o qresd", words), shell=True, cwd=BUILD,
                   check=True)
    assert b"http_parser_execute" not in (WORK / "qresd").read_bytes()
    for name in "qres", "share":
        if not (WORK / name).is_symlink():
            (WORK / name).symlink_to(f"../{name}")


def passes(script):
    done = subprocess.run([sys.executable, ROOT / "tests/daemon" / script, WORK],
                          stdout=subprocess.PIPE, text=True, check=False)
    assert done.returncode == 0, done.stdout


def main():
    try:
        usr = unpack(WORK / "root", ["libllhttp-dev", "libllhttp9.2"], suite="trixie")
    except Missing as missing:
        print(f"1..0 # SKIP requires {missing}")
        return 77
    (library,) = usr.glob("lib/*/libllhttp.so")
    options = ["-DQRES_HAVE_LLHTTP", "-isystem", usr / "include", library,
               f"-Wl,-rpath,{library.parent}"]
    link_recorder(options)
    parsers = Parser("http_parser", ["-lhttp_parser"]), Parser("llhttp", options)
    cases = [(name, partial(parsers_agree, parsers, request, variants(request)))
             for name, request in REQUESTS.items()]
    cases += [("chunked", partial(parsers_agree, parsers, CHUNKED, ())),
              ("http_clients", partial(passes, "test_http_clients.py")),
              ("web", partial(passes, "test_web.py"))]
    return tap.run(cases, NAMES)


if __name__ == "__main__":
    sys.exit(main())
