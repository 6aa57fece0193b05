#!/usr/bin/env bash
# The job. It writes through a fence for 10 seconds, as host.json says. It fails while the trial's folder has the file `broken`.
set -u

scheduled=$(date -d "$CLAVIGER_ONCE_KEY" +%s) || exit

note() { echo "$(date +%s.%N) $INSTANCE $1 $CLAVIGER_LOCK $CLAVIGER_TOKEN $scheduled" >>"$LEDGER"; }

end() { # OUTCOME [REASON]
  trap '' TERM
  note "$1"
  [ $# = 1 ] || echo "backup.sh: $2" >&2
  exit $(($# - 1))
}

# TERM comes from a shutdown of the host, which also ends its cron, or else from the loss of the lock.
# shellcheck disable=SC2317 # The trap calls it.
stopped() {
  trap '' TERM
  sleep 0.2
  if kill -0 "$CRON_PID" 2>/dev/null; then end lost "got TERM"; else end failed "the host shuts down"; fi
}

write() {
  PGPASSWORD=$DATABASE_PASSWORD "$FOLDER/database/bin/psql" -XqAt -v ON_ERROR_STOP=1 -v lock="$CLAVIGER_LOCK" \
    -v token="$CLAVIGER_TOKEN" "postgresql://app@127.0.0.1:$DATABASE_PORT/app" <<'END'
WITH fence AS (
  INSERT INTO claviger_fence VALUES (:'lock', :token)
  ON CONFLICT (name) DO UPDATE SET token = excluded.token WHERE claviger_fence.token <= excluded.token RETURNING name, token)
INSERT INTO fenced_write (lock, token) SELECT * FROM fence RETURNING id
END
}

trap stopped TERM
note begin
[ ! -e "$FOLDER/broken" ] || end failed "the disk for backups is full"
last=$((${EPOCHREALTIME/[.,]/} + 10000000))
while [ "${EPOCHREALTIME/[.,]/}" -lt $last ]; do
  row=$(write) || end failed "cannot write to the database"
  [ -n "$row" ] || end lost "the token of '$CLAVIGER_LOCK' is outdated"
  note step
  for _ in 1 2 3 4; do
    [ "${EPOCHREALTIME/[.,]/}" -ge $last ] || sleep 0.25
  done
done
end succeeded
