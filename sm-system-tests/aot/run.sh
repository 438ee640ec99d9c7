#!/usr/bin/env bash
# Runs the commands of docs/production.md on the sample: processes it ahead of time, starts it so, then with a class archive,
# then with an AOT cache: run.sh [FOLDER]. Fails where an instance does not own all its shards.
# Needs a JDK, Maven, curl, the port 18080, and sm in the local Maven repository. JAVA_HOME says which JVM, as it does
# for Maven. It builds in a copy, so that nothing of it is left where others build.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
work=${1:-$(mktemp -d)}
mkdir -p "$work"
work=$(cd "$work" && pwd)
PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH
port=18080
# so that the beans of the console are processed too
export SM_CONSOLE_ENABLED=true
pid=""
finish() { [ -z "$pid" ] || kill -9 "$pid" 2>/dev/null || true; }
trap finish EXIT

fail() {
  echo "FAILED: $1" >&2
  tail -n 30 "$work/$2.log" >&2 || true
  exit 1
}

# start NAME COMMAND...: starts the sample, waits until it has imported its data, which all shards must be owned for,
# and stops it in good order
start() {
  local name=$1 counts
  shift
  "$@" --server.port=$port >"$work/$name.log" 2>&1 &
  pid=$!
  for _ in $(seq 240); do
    counts=$(curl -sf "127.0.0.1:$port/counts" || true)
    if [[ $counts == *'"total":473323020332,"complete":true'* ]]; then break; fi
    kill -0 "$pid" 2>/dev/null || fail "$name has ended" "$name"
    sleep 0.5
  done
  [[ $counts == *'"total":473323020332'* ]] || fail "$name has counted $counts" "$name"
  [ "$(curl -sf "127.0.0.1:$port/actuator/shards" | grep -o '"state":"HELD"' | wc -l)" = 64 ] || fail "$name does not hold 64 shards" "$name"
  kill "$pid"
  wait "$pid" || true
  pid=""
  grep -oE 'Start(ing AOT-processed|ed) [A-Za-z]+( in [0-9.]+ seconds)?' "$work/$name.log" | sed "s/^/$name: /"
}

tar -C "$root" --exclude=.git --exclude=sm-benchmarks/target --exclude=sm-system-tests/target -cf - . | tar -xf - -C "$work"
cd "$work"
commands=$(sed -n '/^```sh/,/^```$/p' docs/production.md | grep -v '^```')
step=0
while read -ra command <&3; do
  name=step-$((++step))
  echo "$name: ${command[*]}"
  if [[ ${command[*]} =~ ^mvn|jarmode|context.exit ]]; then
    "${command[@]}" >"$name.log" 2>&1 || fail "$name" "$name"
  else
    # without these, the JVM ignores an archive that it cannot use
    case ${command[*]} in
      *SharedArchiveFile*) strict=-Xshare:on ;;
      *AOTCache*) strict=-XX:AOTMode=on ;;
      *) strict="" ;;
    esac
    JDK_JAVA_OPTIONS="${JDK_JAVA_OPTIONS:-} $strict" start "$name" "${command[@]}"
    grep -q 'Starting AOT-processed' "$name.log" || fail "nothing was processed" "$name"
  fi
done 3<<<"$commands"
echo "as in docs/production.md"
