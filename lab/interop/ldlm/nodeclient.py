"""A client in JavaScript: grpc-js with our description of the wire."""

import functools
import os
import shutil

from cases import Skip, install_step
from place import HERE

FOLDER = os.path.join(HERE, 'drivers', 'node')
PROTO = os.path.abspath(os.path.join(HERE, '..', '..', '..', 'claviger-ldlm', 'src', 'main', 'protobuf', 'ldlm',
                                     'ldlm.proto'))


def command(place):
    for program in ('node', 'npm'):
        if not shutil.which(program):
            raise Skip('there is no %s' % program)
    return ['node', os.path.join(_installed(place.work), 'driver.js'), PROTO]


@functools.lru_cache(maxsize=1)
def _installed(work):
    folder = os.path.join(work, 'node')
    os.makedirs(folder, exist_ok=True)
    for name in ('package.json', 'driver.js'):
        shutil.copy(os.path.join(FOLDER, name), folder)
    install_step('npm', 'install', '--no-audit', '--no-fund', '--ignore-scripts', '--no-package-lock', cwd=folder)
    return folder
