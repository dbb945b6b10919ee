"""debian_packages.py: unpacks packages of another Debian release or architecture."""

import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"


class Missing(Exception):
    pass


def find_mirror():
    listed = subprocess.check_output(
        ["apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)"],
        text=True)
    for address in listed.split():
        if address.endswith(("/debian/", "/debian.list/")):
            return address
    raise Missing("a Debian mirror")


def unpack(root: Path, packages: Sequence[str], *, architecture: str | None = None,
           suite: str | None = None, source: bool = False) -> Path:
    """Fills ROOT once and returns ROOT/usr. Uses its own package lists.

    With `source`, which requires `suite`, ROOT/usr/src/NAME has each patched source.
    """
    if root.exists():
        return root / "usr"
    if shutil.which("apt-get") is None:
        raise Missing("apt-get")
    root.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=root.parent) as name:
        work = Path(name)
        for directory in "lists/partial", "cache/archives/partial", "parts":
            (work / directory).mkdir(parents=True)
        options = [f"Dir::State::lists={work}/lists", f"Dir::Cache={work}/cache",
                   "APT::Sandbox::User=", "Acquire::Languages=none"]
        if architecture:
            options += [f"APT::Architecture={architecture}",
                        f"APT::Architectures::={architecture}"]
        if suite:
            kind = "deb-src" if source else "deb"
            (work / "sources.list").write_text(
                f"{kind} [signed-by={KEYRING}] {find_mirror()} {suite} main\n")
            options += [f"Dir::Etc::sourcelist={work}/sources.list",
                        f"Dir::Etc::sourceparts={work}/parts"]
        apt = ["apt-get", "-qq", *(f"--option={option}" for option in options)]
        fetch = ["source", "--download-only"] if source else ["download"]
        for words in ["update"], [*fetch, *packages]:
            if subprocess.run([*apt, *words], cwd=work, check=False).returncode != 0:
                raise Missing(f"{packages[0]} for {architecture or suite}")
        for package in work.glob("*.deb"):
            subprocess.run(["dpkg-deb", "-x", package, work / "root"], check=True)
        for package in work.glob("*.dsc"):
            target = work / "root/usr/src" / package.name.split("_")[0]
            target.parent.mkdir(parents=True, exist_ok=True)
            subprocess.run(["dpkg-source", "-q", "-x", package, target], check=True)
        (work / "root").rename(root)
    return root / "usr"
