#!/bin/sh
# TERM reaches the job, which keeps its lock while it cleans up. Its attempt has failed, although it ends with 0.
export CLAVIGER_CONNECT_TIMEOUT=60s
await() { until [ -e "$1" ]; do sleep 0.1; done; }
job='trap "touch stopping" TERM; touch runs; until [ -e finish ]; do sleep 0.1; done'

claviger run --once v1 cli-stopped -- sh -c "$job" &
await runs
kill -TERM $!
await stopping
claviger run --no-wait cli-stopped -- echo ran
echo "another host during the clean-up: status $?"
touch finish
wait $!
echo "stopped job: status $?"

rm runs finish
claviger run --once v1 cli-stopped -- sh -c "echo attempt \$CLAVIGER_ATTEMPT; $job" &
await runs
began=$(date +%s)
claviger unlock cli-stopped --all >&2
wait $!
echo "revoked job that ignores TERM: status $?"
[ $(($(date +%s) - began)) -lt 5 ] || echo "it had 5 s before KILL"
