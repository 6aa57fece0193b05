# Shared by the benchmarks of the packages for Python and Node; to be sourced after common.sh, with WORK set.
# Starts Redis on redis_port, and a server in memory on http_port.
# shellcheck shell=bash source=/dev/null disable=SC2034
. lab/bench/programs.sh
build_distribution
build_lab
find_peer redis
facts
mkdir -p "$WORK"

redis_port=$(free_port)
redis-server --bind 127.0.0.1 --port "$redis_port" --save '' --dir "$WORK" >"$WORK/redis.log" &
PIDS+=("$!")
wait_for_port "$redis_port"
: >"$WORK/claviger.log"
"$DIST/bin/claviger" serve --volatile --text-port 0 --grpc-port off --http-port 0 --ipc-socket off >"$WORK/claviger.log" 2>&1 &
PIDS+=("$!")
wait_for_line "$WORK/claviger.log" '^ready$'
http_port=$(sed -n 's/^http .*://p' "$WORK/claviger.log")

# Puts a distance before both servers, and sets far_arguments for the program that measures it.
start_relays() {
  local distance=${DISTANCE:-20} ports callers
  coproc relays {
    exec "$JAVA" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 io.claviger.lab.bench.client.NodeRelays \
      "distance=$distance" "ports=$http_port,$redis_port"
  }
  PIDS+=("$!")
  read -ra ports <&"${relays[0]}"
  read -ra callers <<<"${CALLERS:-1 16 64}"
  far_arguments=("${ports[@]}" "$distance" "${FAR_ROUNDS:-5}" "${MEASURE:-600}" "${callers[@]}")
}
