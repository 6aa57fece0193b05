"""The releases, and their builds."""
import subprocess
from pathlib import Path
from typing import NamedTuple

import user_docs
from place import ROOT, distribution_in, require

COMMITS = (ROOT / "lab/compatibility/releases.txt").read_text().split()  # The oldest is the first.


class Release(NamedTuple):
    commit: str
    checkout: Path

    @property
    def dist(self) -> Path:
        return distribution_in(self.checkout)

    @property
    def docs(self) -> user_docs.UserDocs:
        return user_docs.of(self.checkout)


def built(commit: str) -> Release:
    build = subprocess.run([ROOT / "lab/compatibility/build-release", commit], stdout=subprocess.PIPE, text=True, check=False)
    require(build.returncode == 0, f"the release {commit} cannot be built, see above")
    return Release(commit, Path(build.stdout.strip()))
