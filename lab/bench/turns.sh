# shellcheck shell=bash disable=SC2153
# Lets warm clients of Claviger and of its peers take turns; to be sourced after common.sh. The caller sets WORK, WHAT, ROUNDS, and
# PEER: the peers for each kind of names. The peer 'base' is another build of Claviger. TURN has more settings of CycleLoad.
read -ra client_flags <<<"${CLIENT_FLAGS:--Xms512m -Xmx512m -XX:+UseSerialGC}"

# Starts the client of a service: start_client SERVICE ADDRESS SERVER_PID
start_client() {
  start_program "$1" CycleLoad "service=$1" "at=$2" "server-pid=$3"
}

# Starts a program, and keeps its input and output open: start_program NAME CLASS OPTION...
declare -A INPUT OUTPUT
start_program() {
  local input output
  rm -f "$WORK/$1".{in,out}
  mkfifo "$WORK/$1".{in,out}
  "$JAVA" "${client_flags[@]}" "io.claviger.lab.bench.client.$2" "${@:3}" <"$WORK/$1.in" >"$WORK/$1.out" &
  PIDS+=("$!")
  exec {input}>"$WORK/$1.in" {output}<"$WORK/$1.out"
  INPUT[$1]=$input
  OUTPUT[$1]=$output
}

# Prints a line of JSON for each turn: rounds COUNT
rounds() {
  local what service result
  for _ in $(seq "$1"); do
    for what in $WHAT; do
      for service in claviger ${PEER[${what%:*}]}; do
        echo "names=${what%:*} threads=${what#*:} measure=${MEASURE:-500} ${TURN:-}" >&"${INPUT[$service]}"
        read -r result <&"${OUTPUT[$service]}"
        [ "$service" != base ] || result=${result/\"claviger\"/\"base\"}
        echo "$result"
      done
    done
  done
}

take_turns() {
  RESULTS=$WORK/results.jsonl
  echo "warming up"
  rounds "${WARMUP:-20}" >/dev/null
  echo "measuring into $RESULTS"
  rounds "$ROUNDS" >"$RESULTS"
  echo
  echo "median [min..max] of $ROUNDS"
}

# The values of a key in each round: column SERVICE NAMES THREADS KEY
column() {
  grep "\"service\": \"$1\", \"names\": \"$2\", \"threads\": $3," "$RESULTS" | values "$4"
}
ratio() {
  paste <(column claviger "$2" "$3" "$4") <(column "$1" "$2" "$3" "$4") | awk '$2 > 0 {print $1 / $2}' | spread
}
row() {
  local service=$1 names=$2 threads=$3 key
  shift 3
  printf '%-12s' "$service"
  for key in "$@"; do
    printf '%-36s ' "$(column "$service" "$names" "$threads" "$key" | spread)"
  done
  echo
}
table() {
  local peers=$1 peer names=$2 threads=$3
  shift 3
  printf '%-12s' ""
  printf '%-36s ' "$@"
  echo
  row claviger "$names" "$threads" "$@"
  for peer in $peers; do row "$peer" "$names" "$threads" "$@"; done
}
