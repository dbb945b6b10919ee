"""image_root.py: builds and runs a Dockerfile with overlays and chroot.

It knows only the instructions that packaging/ uses, and fails on any other. The
caller must be root, in a mount namespace of its own.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
from dataclasses import dataclass, field, replace
from pathlib import Path

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
BASE_IMAGE = "debian:12-slim"
BUILD_VARIABLES = ("CMAKE_BUILD_PARALLEL_LEVEL",)


def run(*command: str | Path) -> None:
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, f"{command}\n{done.stdout[-3000:]}{done.stderr}"


@dataclass
class Image:
    layers: list[Path]  # topmost first
    root: Path = Path()
    user: str = "0:0"
    variables: dict[str, str] = field(default_factory=lambda: {"PATH": PATH})
    entry_point: list[str] = field(default_factory=list)
    health_check: list[str] = field(default_factory=list)

    def derive(self, directory: Path) -> Image:
        """Mounts a writable layer on this image."""
        root, changes, work = (directory / name for name in ("root", "changes", "work"))
        for path in (root, changes, work):
            path.mkdir(parents=True)
        lower = ":".join(map(str, self.layers))
        options = f"lowerdir={lower},upperdir={changes},workdir={work},index=off"
        run("mount", "-t", "overlay", "overlay", root, "-o", options)
        run("mount", "--rbind", "/dev", root / "dev")
        layers = [changes, *self.layers]
        return replace(self, layers=layers, root=root, variables=dict(self.variables))

    def command(self, *words: str, **variables: str) -> list[str]:
        """The command line that runs `words` as process 1 of the image."""
        pairs = [f"{k}={v}" for k, v in (self.variables | variables).items()]
        return [
            *("unshare", "--pid", "--kill-child", f"--mount-proc={self.root}/proc"),
            *("chroot", f"--userspec={self.user}", str(self.root)),
            *("env", "-i", *pairs, *words),
        ]

    def copy(self, source: Path, patterns: list[str], target: str) -> None:
        assert target.endswith("/"), target
        directory = self.root / target.lstrip("/")
        directory.mkdir(parents=True, exist_ok=True)
        for pattern in patterns:
            is_all = pattern == "."
            paths = list(source.glob("*" if is_all else pattern.lstrip("/")))
            assert paths, f"COPY: {pattern} matches nothing"
            run("cp", "-R", *paths, directory)


def instructions(context: Path) -> list[list[str]]:
    text = re.sub(r"(?m)^#.*\n", "", (context / "Dockerfile").read_text())
    lines = text.replace("\\\n", "").splitlines()
    return [line.split(" ", 1) for line in lines if line]


def build_stages(
    context: Path, base: Image, work: Path, skipped: str | None
) -> dict[str, Image]:
    """Runs all instructions but those that match the expression `skipped`."""
    stages = {BASE_IMAGE: base}
    for name, text in instructions(context):
        words = text.split()
        if skipped and re.search(skipped, text):
            continue
        if name == "FROM":
            image = stages[words[2]] = stages[words[0]].derive(work / words[2])
            arguments = {k: v for k, v in os.environ.items() if k in BUILD_VARIABLES}
        elif name in ("ARG", "ENV"):
            target = arguments if name == "ARG" else image.variables
            target.update(word.split("=", 1) for word in words)
        elif name == "RUN":
            run(*image.command("sh", "-c", text, **arguments))
        elif name == "COPY" and text.startswith("--from="):
            source = stages[words[0].removeprefix("--from=")]
            image.copy(source.root, words[1:-1], words[-1])
        elif name == "COPY":
            image.copy(context, words[:-1], words[-1])
        elif name == "USER":
            image.user = text
        elif name == "ENTRYPOINT":
            image.entry_point = json.loads(text)
        elif name == "HEALTHCHECK":
            image.health_check = json.loads(text.split(" CMD ")[1])
        else:
            assert name in ("EXPOSE", "VOLUME"), f"unknown instruction {name}"
    return stages
