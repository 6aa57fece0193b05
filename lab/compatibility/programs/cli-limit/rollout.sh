#!/bin/sh
# Callers may name different limits, but no capacity. The option has no variable, so an unrelated one changes nothing.
export CLAVIGER_CONNECT_TIMEOUT=60s

claviger acquire --limit 2 --lease 1h --handle handle cli-api >&2
claviger run --no-wait --limit 3 cli-api -- echo "a greater limit fits"
claviger run --no-wait --capacity 2 cli-api -- true
echo "with a capacity: status $?"
CLAVIGER_LIMIT=2 claviger run --no-wait cli-api -- true
echo "with the variable: status $?"
