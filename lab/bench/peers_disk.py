"""Makes the syncs of servers take longer, with lab/faulty-disk.c."""

from __future__ import annotations

import struct
import subprocess
from pathlib import Path

from support import ROOT, Failure

CONTROL_BYTES = 256


class SlowDisk:
    """A process with these variables follows each change of the delay at once."""

    def __init__(self, folder: Path) -> None:
        library, self.control = folder / "faulty-disk.so", folder / "faulty-disk"
        try:
            subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", library, ROOT / "lab/faulty-disk.c", "-ldl"], check=True)
        except FileNotFoundError:
            raise Failure("the rows with a slow disk need a C compiler. Install gcc, or choose other rows with WHAT") from None
        self.control.write_bytes(bytes(CONTROL_BYTES))
        self.variables = {"LD_PRELOAD": str(library), "FAULTY_DISK": str(self.control)}

    def delay(self, millis: int) -> None:
        with self.control.open("r+b") as file:
            file.write(struct.pack("i", millis))
