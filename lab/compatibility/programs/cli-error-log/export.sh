#!/bin/sh
# A failed run records only the lines that it has added to its log, without the password in a URL.
export CLAVIGER_CONNECT_TIMEOUT=60s

echo "an error of yesterday" >export.log
claviger run --once-per day --error-log export.log cli-export -- \
  sh -c 'echo "ftp://shop:hunter2@files: No space left on device" >>export.log; exit 7'
echo "the job: status $?"
claviger once check --json cli-export >jobs.json
echo "check: status $?"
python3 -c 'import json, sys
[job] = json.load(sys.stdin)["jobs"]
for text in "No space left on device", "yesterday", "hunter2":
    print(f"{text}:", text in job["last_run"]["reason"])' <jobs.json
