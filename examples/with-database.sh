# For examples that need a lock server and PostgreSQL; to be sourced in the root of the checkout.
# Starts both, and stops them when the script ends. Sets `locks`, `database` and `work`, a temporary directory.
# shellcheck shell=bash disable=SC2034
work=$(mktemp -d)
server=
stop_servers() {
  [ -z "$server" ] || { kill "$server" && wait "$server"; } || true
  [ ! -f "$work/database/pid" ] || lab/database stop "$work/database"
  rm -rf "$work"
}
trap stop_servers EXIT
chmod 755 "$work" # PostgreSQL may run as another user.
database=$(lab/database start postgresql "$work/database")
./claviger serve --volatile --log-level error --text-port 0 --grpc-port off --http-port off --ipc-socket off >"$work/server" &
server=$!
until grep -q '^ready$' "$work/server"; do
  kill -0 $server || exit 1
  sleep 0.1
done
# After a second without contact, the lock of a paused or dead holder passes on.
locks="claviger://$(sed -n 's/^text //p' "$work/server")?session-ttl=1s"

sql() {
  psql "${database#jdbc:}" --no-psqlrc -qtA -c "$1"
}
