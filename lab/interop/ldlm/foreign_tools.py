"""Programs of others that look for mistakes by themselves: the original's stress test, and schemathesis."""

import functools
import json
import os
import re
import signal
import subprocess
import time
import urllib.request

from cases import CASES, equal, install_step
from place import SERVERS
from rest import Rest

STRESS_SECONDS = 30

SCHEMATHESIS = 'schemathesis==4.32.5'

OWN_API = '^/api/v1/(changes|requests/|record$)'

# A valid call can find a lock taken, a request gone or a condition failed. 400 is for rules between two fields.
OWN_SETTINGS = '''
[checks.positive_data_acceptance]
expected-statuses = ["2xx", "400", "404", "409", "410", "412", "422", "423", "429"]
'''


# Shortens the waits of valid calls, and removes LDLM's, which have no limit.
HOOKS = '''
import schemathesis

@schemathesis.hook
def before_call(context, case, kwargs):
    for fields, name in ((case.query, 'wait'), (case.body, 'wait_seconds')):
        try:
            if 0.01 < float(fields[name]) <= 30 and fields[name] is not True:
                fields[name] = type(fields[name])(0.01)
        except (TypeError, KeyError, ValueError, OverflowError):
            pass
    if case.path == '/v1/lock' and isinstance(case.body, dict):
        case.body.pop('wait_timeout_seconds', None)
'''


def each_server(title):
    def register(function):
        for kind in SERVERS:
            CASES.append(('%s at %s' % (title, kind), functools.partial(function, kind)))
        return function
    return register


@each_server('ldlm-stress of the original for %d s' % STRESS_SECONDS)
def stress(kind, place):
    server = place.new_server(kind)
    tool = place.start([place.original_program('ldlm-stress'), '-a', server.address, '-s', '3', '-i', '2s'])
    deadline = time.monotonic() + STRESS_SECONDS
    while time.monotonic() < deadline:
        # It runs for ever unless it has found something.
        equal((tool.process.poll(), tool.stderr[-3000:] if tool.process.poll() is not None else ''), (None, ''))
        time.sleep(0.5)
    tool.signal(signal.SIGKILL)
    tool.status()
    equal(server.program.process.poll(), None)
    locked = len(re.findall(r' locked [0-9a-f-]+\. Waiting', tool.stdout + tool.stderr))
    assert locked > 100, locked
    return '%d locks' % locked


def install(work, package):
    """Returns the folder with the programs of a package, in an environment of its own."""
    folder = os.path.join(work, 'venv-' + package.split('==')[0])
    install_step('lab/python-env', folder, package)
    return folder + '/bin'


def description(server):
    with urllib.request.urlopen('http://127.0.0.1:%d/openapi.json' % server.http, timeout=20) as answer:
        return json.load(answer)


def session_settings(server):
    """Settings with the cookie of a new session, which a header on every request could not be: some must lack it."""
    schemes = description(server)['components']['securitySchemes']
    name, = [name for name, scheme in schemes.items() if scheme.get('in') == 'cookie']
    client = Rest(server)
    client.begin()
    return '[auth.openapi.%s]\napi_key = "%s"\n' % (name, client.cookie)


def look_for_mistakes(kind, place, in_session):
    """Runs schemathesis with few examples of each operation, always the same ones; it fails if it finds something."""
    server, folder = place.new_server(kind), place.folder()
    assert description(server)['paths'], 'no paths in /openapi.json'
    options = ['--exclude-path-regex', OWN_API, '--max-examples', '40']
    if in_session:
        with open(folder + '/schemathesis.toml', 'w', encoding='ascii') as settings:
            settings.write(session_settings(server))
        # That would be the end of it. Without a session it is tested.
        options += ['--exclude-method', 'DELETE']
    return run_schemathesis(place, server, folder, options)


def check_locks_and_records(place):
    """Runs schemathesis on the API for locks and records."""
    server, folder = place.new_server('serve'), place.folder()
    with open(folder + '/schemathesis.toml', 'w', encoding='ascii') as settings:
        settings.write(OWN_SETTINGS)
    options = ['--include-path-regex', OWN_API, '--max-examples', '25']
    return run_schemathesis(place, server, folder, options)


def run_schemathesis(place, server, folder, options):
    with open(folder + '/hooks.py', 'w', encoding='ascii') as hooks:
        hooks.write(HOOKS)
    tool = subprocess.run(
        [install(place.work, SCHEMATHESIS) + '/schemathesis', 'run',
         'http://127.0.0.1:%d/openapi.json' % server.http, '--checks', 'all',
         '--generation-deterministic', '--phases', 'examples,coverage,fuzzing', '--no-color',
         *options], capture_output=True, text=True, timeout=420, check=False, cwd=folder,
        env={**os.environ, 'SCHEMATHESIS_HOOKS': 'hooks'})
    if tool.returncode != 0:
        raise AssertionError(tool.stdout[-8000:] + tool.stderr[-2000:])
    equal(server.program.process.poll(), None)
    return re.search(r'\d+ generated.*', tool.stdout).group(0)


if 'serve' in SERVERS:
    CASES.append(('schemathesis on the API for locks and records', check_locks_and_records))

for server_kind in [kind for kind in SERVERS if kind != 'original']:
    CASES.append(('schemathesis at %s, in a session' % server_kind,
                  functools.partial(look_for_mistakes, server_kind, in_session=True)))
    CASES.append(('schemathesis at %s, without one' % server_kind,
                  functools.partial(look_for_mistakes, server_kind, in_session=False)))
