# Shared by the benchmarks of the packages for Python and Node; to be sourced after common.sh, with WORK set.
# Starts Redis on redis_port, and a server in memory on HTTP_PORT.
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
WITH_HTTP=1 start_claviger "$WORK/claviger.log" --volatile

# Puts a distance before both servers, and sets far_arguments for the program that measures it.
start_relays() {
  local distance=${DISTANCE:-20} ports callers
  coproc relays {
    exec "$JAVA" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 io.claviger.lab.bench.client.NodeRelays \
      "distance=$distance" "ports=$HTTP_PORT,$redis_port"
  }
  PIDS+=("$!")
  read -ra ports <&"${relays[0]}"
  read -ra callers <<<"${CALLERS:-1 16 64}"
  far_arguments=("${ports[@]}" "$distance" "${FAR_ROUNDS:-5}" "${MEASURE:-600}" "${callers[@]}")
}
