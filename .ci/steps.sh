# shellcheck shell=bash
# Runs the steps of a script, each within its own time budget, and collects their times and what they skip.
# A line "skip: WHAT: REASON" in the output of a step enters the list of skips.
# A script that includes this file calls `step` for each step, and then `finish`. It may define `clean_up`.
# If it sets `resume_from`, `step` leaves out the steps before the first whose name begins with that text.
# If it lists `lanes` and calls `choose_lane`, then `lane NAME` tells whether the steps of a lane are to run.

# A test is skipped if its program is not on the path.
PATH=$PATH:/usr/sbin:$PWD/target/tools/bin

work=$(mktemp -d) || exit 1
: >"$work/times"
: >"$work/skips"
current=start
resume_from=
lanes=()
chosen_lane=
declare -A running budgets beginnings

fail() {
  echo "CI FAILED at '$current': $1" >&2
  exit 1
}

end() {
  for process in "${running[@]}"; do
    { kill "$process" && wait "$process"; } 2>/dev/null
  done
  if declare -F clean_up >/dev/null; then clean_up; fi
  rm -rf "$work"
}
trap end EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

is_lane() { [[ $1 != *' '* && " ${lanes[*]} " == *" $1 "* ]]; }

choose_lane() { # [LANE]: without one, all lanes run
  if [ $# -gt 1 ] || { [ $# = 1 ] && ! is_lane "$1"; }; then
    echo "usage: $0 [LANE], where LANE is one of: ${lanes[*]}" >&2
    exit 2
  fi
  chosen_lane=${1:-}
}

lane() { # NAME
  is_lane "$1" || fail "there is no lane '$1', so its steps would never run alone"
  [ "${chosen_lane:-$1}" = "$1" ]
}

# The output of a step goes to a file, because a process that it leaves behind would keep a pipe open.
output_of() { echo "$work/step-${1//[^a-zA-Z0-9]/-}"; }

start() { # NAME SECONDS COMMAND...: starts a step that runs beside the next ones, until `await NAME`
  local name=$1 output
  output=$(output_of "$name")
  [ ! -e "$output" ] || fail "two steps have the name '$name'"
  budgets[$name]=$2
  beginnings[$name]=$EPOCHSECONDS
  shift 2
  : >"$output"
  # The shell lets background processes ignore INT and QUIT, and some tests send these signals.
  env --default-signal timeout --kill-after=20 "${budgets[$name]}" "$@" >>"$output" 2>&1 </dev/null &
  running[$name]=$!
}

await() { # NAME: shows the output of a step, and ends the script unless the step succeeds
  local output status ended was_running=
  current=$1
  output=$(output_of "$current")
  echo "=== $current (after $SECONDS s)"
  ! kill -0 "${running[$current]}" 2>/dev/null || was_running=yes
  tail -n +1 -f -s 0.1 --pid="${running[$current]}" "$output" &
  wait "${running[$current]}"
  status=$?
  unset 'running[$current]'
  wait $!
  if [ -n "$was_running" ]; then ended=$EPOCHSECONDS; else ended=$(date -r "$output" +%s); fi
  case $status in
    0) ;;
    124) fail "it did not end within its budget of ${budgets[$current]} s" ;;
    137) fail "it was killed, perhaps at the end of its budget of ${budgets[$current]} s" ;;
    *) fail "it ended with status $status, see above" ;;
  esac
  printf '%5d s of %4d  %s\n' $((ended - ${beginnings[$current]})) "${budgets[$current]}" "$current" >>"$work/times"
  sed -n 's/^skip: //p' "$output" >>"$work/skips"
}

step() { # NAME SECONDS COMMAND...
  if [[ $1 != "$resume_from"* ]]; then
    echo "$1: the run resumes after this step" >>"$work/skips"
    return
  fi
  resume_from=
  start "$@"
  await "$1"
}

# A suite skips what it cannot install or build. That is accepted only for Go and for LDLM's own server.
require_programs() { # checks the step that was awaited last
  ! grep -as '^skip: ' "$(output_of "$current")" | grep -v -e 'of the original' -e 'there is no go$' ||
    fail "it cannot install or build a program that it needs, see above"
}

suite() { # NAME SECONDS COMMAND...: a step that must have its programs
  step "$@"
  require_programs
}

# Adds Maven's skipped tests to the list of skips. Call it after a Maven step. It does nothing if that step was left out.
list_skipped_tests() {
  [ -z "$resume_from" ] || return 0
  python3 .ci/maven_skips.py . >>"$work/skips" || fail "the reports of the tests cannot be read"
}

finish() {
  [ -z "$resume_from" ] || fail "no step begins with '$resume_from'. The steps are:"$'\n'"$(sed 's/: the run resumes.*//' "$work/skips")"
  for name in "${!running[@]}"; do await "$name"; done
  echo "=== times and budgets"
  cat "$work/times"
  echo "=== skipped"
  awk '!seen[$0]++' "$work/skips" | tee "$work/listed"
  echo "CI OK${chosen_lane:+ for the lane $chosen_lane} in $((SECONDS / 60)) min $((SECONDS % 60)) s, with $(wc -l <"$work/listed") lines of skips"
}
