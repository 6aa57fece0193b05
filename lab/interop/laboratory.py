"""Our own clients, driven by programs of the laboratory."""

import functools
import shutil
import threading

from cases import Skip
from support import lab_class_path

BUILDING = threading.Lock()


def command(program):
    with BUILDING:
        classpath = _classpath()
    # It is short-lived: the second compiler would not pay.
    return ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-XX:CompileThresholdScaling=5',
            '-XX:+UnlockDiagnosticVMOptions', '-XX:-BytecodeVerificationRemote', '-cp', classpath,
            'io.claviger.lab.interop.' + program]


@functools.lru_cache(maxsize=1)
def _classpath():
    """Builds the laboratory if it is not up to date."""
    if not shutil.which('mvn'):
        raise Skip('there is no mvn to build the laboratory with')
    return lab_class_path()
