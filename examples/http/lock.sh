#!/bin/sh
# Runs ./job.sh under the lock "deploy", through the HTTP API at the address in LOCKS. See docs/http.md.
#
# It never renews the lock. Instead, it takes the lock for 600 seconds, and stops the job after 500. The rest is a margin
# for a slow response, for stopping the job and for clock drift. For a longer job, multiply both by the same factor.
# It does not notice "claviger unlock", so with --now, the next holder can start beside the job.
#
# It gives up after 150 calls, which is about 50 minutes if the lock is taken. Keep its loop: curl's --retry does not
# repeat a call that a restart of the server has cut off.
#
# You need jq, and curl 7.82 or newer. If your system lacks setsid, remove that word, but the job then cannot read from a
# terminal. A password in LOCKS must be percent-encoded, and other users of the machine can see it among curl's arguments.
# To hide it, put it into ~/.netrc, and add --netrc to both calls.
set -eu
request=${LOCKS%/}/api/v1/requests/$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
trap 'curl -sS --max-time 10 --retry 5 --retry-all-errors -X DELETE "$request" >/dev/null || true' EXIT
trap 'exit 1' HUP INT TERM

for _ in $(seq 150); do
  answer=$(curl -sS --max-time 40 -w '%{http_code}' -X PUT "$request" \
    --json '{"name": "deploy", "ttl_seconds": 600, "wait_seconds": 20}') || answer=503
  case $answer in *429 | *50[234]) sleep 1 ;; *) break ;; esac
done
[ "${answer%200}" != "$answer" ] || { echo "no lock: $answer" >&2; exit 1; }
token=$(printf %s "${answer%200}" | jq -e .token)

# A signal stops the job and its children, before the lock is released.
trap 'trap "" HUP INT TERM; set +e; kill $!; wait; kill -s KILL -- -$! 2>/dev/null; exit 1' HUP INT TERM
exec 3<&0
CLAVIGER_TOKEN=$token setsid timeout --kill-after 10 500 ./job.sh <&3 &
wait $!
