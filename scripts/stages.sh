# shellcheck shell=bash
# For scripts/test: runs commands as named stages. At the exit it prints their times, and then what has failed.

stage_logs=.build/stages
rm -rf "$stage_logs"
mkdir -p "$stage_logs"
touch "$stage_logs/times" "$stage_logs/failures"

# Prints the first error of each failed test in a log. Without one, it prints the compiler's errors or the last lines.
first_errors() {
  awk '
    /^FAILED / { print; found = 1 }
    / recorded an issue/ {
      name = $0
      sub(/ recorded an issue.*/, "", name)
      if (!seen[name]++) print substr($0, 1, 500)
      found = 1
    }
    END { exit !found }' "$1" || grep -a -m 10 -E 'error: |Fatal error|Program crashed' "$1" || tail -n 20 "$1"
}

# Takes a name and a command.
stage() {
  local name=$1 log=$stage_logs/${1// /-}.log begun=$SECONDS result=passed
  shift
  echo "==> $name"
  # The subshell keeps out the time of stages that end meanwhile. Processes that detach themselves are not counted.
  (TIMEFORMAT='%0U + %0S' && time "$@" 2>&1) 2>"$log.time" | tee "$log" || result=FAILED
  local processor=$(($(tail -n 1 "$log.time")))
  printf '%5d s  %7d s  %s  %s\n' $((SECONDS - begun)) "$processor" "$result" "$name" >>"$stage_logs/times"
  [[ $result == FAILED ]] || return 0
  printf '\nFailed: %s (all output: %s)\n%s\n' "$name" "$log" "$(first_errors "$log")" >>"$stage_logs/failures"
  return 1
}

# A stage that later ones do not need. If it fails, the run goes on, and fails at its end.
check() { stage "$@" || true; }

summarize() {
  wait
  printf '\nelapsed  processor\n%s\n%5d s  in all\n' "$(cat "$stage_logs/times")" "$SECONDS"
  cat "$stage_logs/failures"
  [[ ! -s $stage_logs/failures ]] || exit 1
}
trap summarize EXIT
