#!/bin/sh
# The attempts and statuses of run-once jobs.
export CLAVIGER_CONNECT_TIMEOUT=60s

for host in 1 2 3 4; do
  claviger run --once v42 cli-migrate -- sh -c 'exit 7'
  echo "failing migration, host $host: status $?"
done
for host in 1 2; do
  # Any output would make cron send a mail.
  claviger run --once-per day cli-nightly -- echo "backup on host $host" 2>&1
  echo "nightly job, host $host: status $?"
done
claviger run --once-per day cli-missing -- ./missing
echo "missing command: status $?"
claviger once check --json cli-missing >jobs.json
echo "check: status $?"
python3 -c 'import json, sys; [job] = json.load(sys.stdin)["jobs"]; print(job["state"], "with last_run", job["last_run"])' <jobs.json
