#!/bin/sh
# A daily job waits through an outage in silence, another start fails, and a running job survives.
await() { until [ -e "$1" ]; do sleep 0.1; done; }

touch outage
claviger run --once-per day cli-patient -- sh -c 'touch runs; until [ -e finish ]; do sleep 0.1; done' 2>mail &
await refused
began=$(date +%s)
claviger run cli-plain -- echo ran
echo "plain start: status $?"
[ $(($(date +%s) - began)) -lt 5 ] || echo "it has tried for 5 s"
sleep 1
rm outage
until [ -e runs ] || [ -s mail ]; do sleep 0.1; done
echo "daily job: $(wc -c <mail) bytes for cron's mail"

touch outage
sleep 8
rm outage
touch finish
wait $!
echo "after an outage of 8 s in its work: status $?"
cat mail >&2
