"""Generates a client from /openapi.json with openapi-python-client, and uses it."""

import os
import subprocess

from cases import BUILD_TIMEOUT, CASES
from foreign_tools import install
from place import SERVERS

GENERATOR = 'openapi-python-client==0.29.1'

PROGRAM = '''
import io, sys, uuid
from locks import Client
from locks.api.admin import list_sessions
from locks.api.default import delete_record, delete_request, get_record, put_record, put_request, renew_request
from locks.models import Busy, Held, Queued, Request
from locks.types import File

client = Client(sys.argv[1], raise_on_unexpected_status=True, httpx_args={'trust_env': False})
reader, writer = str(uuid.uuid4()), str(uuid.uuid4())
read, write = (Request.from_dict({'name': 'a', 'mode': mode}).mode for mode in ('read', 'write'))
held = put_request.sync(reader, client=client, body=Request(name='a', mode=read))
assert isinstance(held, Held), held
assert isinstance(put_request.sync(writer, client=client, body=Request(name='a', mode=write)), Busy)
assert isinstance(put_request.sync(writer, client=client, body=Request(name='a', mode=write, wait_seconds=0.1)), Queued)
assert renew_request.sync(reader, client=client).token == held.token
assert list_sessions.sync(client=client).total == 2
assert delete_request.sync_detailed(reader, client=client).status_code == 204
assert renew_request.sync(reader, client=client).code == 'released'

value = bytes(range(256))
assert put_record.sync_detailed(client=client, key='k', body=File(io.BytesIO(value))).status_code == 204
assert get_record.sync(client=client, key='k').payload.read() == value
assert delete_record.sync_detailed(client=client, key='k', if_match='*').status_code == 204
assert get_record.sync(client=client, key='k').code == 'no_record'
'''


def use_generated_client(place):
    programs, folder = install(place.work, GENERATOR), place.folder()
    url = f'http://127.0.0.1:{place.new_server("serve").http}'
    generate = ['openapi-python-client', 'generate', '--url', url + '/openapi.json', '--meta', 'none',
                '--output-path', 'locks', '--fail-on-warning']
    for command in generate, ['python', '-c', PROGRAM, url]:
        ran = subprocess.run(command, capture_output=True, text=True, timeout=BUILD_TIMEOUT, check=False, cwd=folder,
                             env={**os.environ, 'PATH': programs + os.pathsep + os.environ['PATH'], 'no_proxy': '*'})
        assert ran.returncode == 0, (ran.stdout + ran.stderr)[-6000:]


if 'serve' in SERVERS:
    CASES.append(('a generated client takes locks and writes records', use_generated_client))
