"""A failed run records the type of its exception, and the message only on request."""
import contextlib
import urllib.parse

import claviger


def export(attempt):
    raise ValueError("customer 7")


client = claviger.connect(connect_timeout=60)
for options in {}, {"record_error_messages": True}:
    with contextlib.suppress(ValueError):
        client.once("python-export", "v1", ttl=600, **options).run(export)
    [reason] = urllib.parse.parse_qs(client.records.get(".claviger/once/python-export/v1").text)["reason"]
    print(f"type: {'ValueError' in reason}, message: {'customer 7' in reason}")
