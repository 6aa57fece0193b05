# Shared by the scripts in this folder; to be sourced. It needs bash.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
MVN=${MVN:-mvn}
JAVA=${JAVA_HOME:+$JAVA_HOME/bin/}java
PIDS=()
STARTED_DATABASES=()
mkdir -p lab/target

# Ends what a script has started, by process id, however the script ends.
end_started() {
  local pid
  for pid in "${PIDS[@]}"; do
    kill "$pid" 2>/dev/null || true
  done
  for pid in "${PIDS[@]}"; do
    wait "$pid" 2>/dev/null || true
  done
}

stop_databases() {
  local folder
  for folder in "${STARTED_DATABASES[@]}"; do
    if [ -e "$folder/port" ]; then lab/database stop "$folder"; else rm -rf "$folder"; fi
  done
}
trap 'end_started; stop_databases' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# Compiles the laboratory if a source is newer than its classes, and exports CLASSPATH.
build_lab() {
  local mark=lab/target/classpath
  if [ ! -f $mark ] || [ -n "$(find claviger-*/src/main lab/src/main lab/pom.xml pom.xml \
    -newer $mark \( -name '*.java' -o -name '*.proto' -o -name pom.xml \) -print -quit)" ]; then
    echo "building the laboratory" >&2
    $MVN -B -q process-classes -pl lab -am >&2
    # Maven leaves the file as it is if the class path is the same.
    touch $mark
  fi
  export CLASSPATH="lab/target/classes:$(cat $mark)"
}

# Builds the distribution if it is missing, and sets DIST to its folder, unless DIST names one to measure.
build_distribution() {
  if [ -n "${DIST:-}" ]; then
    return
  fi
  ./claviger --version >/dev/null
  DIST=claviger-cli/target/claviger-dist
  $DIST/lib/make-archive --if-missing
}

# Starts a server on free ports, and sets TEXT_PORT, HTTP_PORT and SERVER_PID: start_claviger LOG OPTION...
# It has an HTTP port only with WITH_HTTP=1. CLAVIGER_JAVA_OPTS go to its JVM.
start_claviger() {
  local http=off
  [ -z "${WITH_HTTP:-}" ] || http=0
  build_distribution
  : >"$1"
  "$DIST/bin/claviger" serve "${@:2}" --text-port 0 --grpc-port off --http-port $http --ipc-socket off >"$1" 2>&1 &
  SERVER_PID=$!
  PIDS+=("$SERVER_PID")
  wait_for_line "$1" '^ready$'
  TEXT_PORT=$(sed -n 's/^text .*://p' "$1") HTTP_PORT=$(sed -n 's/^http .*://p' "$1")
}

# Starts a server of lab/database in TMPDIR, and sets DB_FOLDER, DB_PORT and DB_URL, which is for JDBC: start_database KIND
start_database() {
  DB_FOLDER=$(mktemp -d)
  STARTED_DATABASES+=("$DB_FOLDER")
  DB_URL=$(lab/database start "$1" "$DB_FOLDER") || return
  DB_PORT=$(cat "$DB_FOLDER/port")
}

# Starts BUSY processes that never sleep, but give way to all others. So the cores are awake, as beside other work.
start_busy() {
  local i
  for i in $(seq "${BUSY:-0}"); do
    setsid nice -n 19 bash -c 'echo 19 >/proc/self/autogroup; while :; do :; done' 2>/dev/null &
    PIDS+=("$!")
  done
}

# Waits until a line of a file matches: wait_for_line FILE PATTERN
wait_for_line() {
  local i
  for i in $(seq 2400); do
    if grep -q "$2" "$1"; then
      return
    fi
    # The server that was started last has ended: the line will not come.
    [ -n "${PIDS[*]}" ] && kill -0 "${PIDS[-1]}" 2>/dev/null || break
    sleep 0.05
  done
  cat "$1" >&2
  return 1
}

facts() {
  echo "machine: $(nproc) cores, $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -1)," \
    "$(awk '/MemTotal/ {printf "%.0f GiB", $2 / 1048576}' /proc/meminfo), Linux $(uname -r)"
  echo "java: $("$JAVA" -version 2>&1 | sed -n 2p)"
  echo "commit: $(git describe --always --dirty 2>/dev/null || echo unknown), load average $(cut -d' ' -f1-3 /proc/loadavg)"
}

# Prints and runs a command.
shown() {
  echo "+ $*"
  "$@"
}

free_port() {
  lab/free-port
}

# Waits until somebody listens: wait_for_port PORT
wait_for_port() {
  local i
  for i in $(seq 2400); do
    if (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; then
      return
    fi
    sleep 0.05
  done
  echo "nobody listens on port $1" >&2
  return 1
}

# The median and the range of numbers, one a line on standard input: MEDIAN [MIN..MAX]
spread() {
  sort -g | awk '{v[NR] = $1} END {m = NR % 2 ? v[(NR + 1) / 2] : (v[NR / 2] + v[NR / 2 + 1]) / 2
    printf "%.6g [%.6g..%.6g]\n", m, v[1], v[NR]}'
}

median() {
  spread | cut -d' ' -f1
}

# The values of a key in the lines of JSON on standard input, one a line: values KEY
values() {
  sed -n "s/.*\"$1\": \([-0-9.]*\).*/\1/p"
}
