#!/usr/bin/env bash
# What a node of an idle cluster takes and says each second, and how long it takes until all know of a change.
#
# Usage: test/bench/idle.sh [NODES [FLAG...]]   (9 nodes; the flags, such as --standalone, are for shoal serve)
# It needs Linux, go, redis-cli, and 100 MB of memory and of disk for each node.
# Settings, from the environment: PORT=7700 first client port     SHOAL= a built shoal; default: build ./cmd/shoal

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

nodes=${1:-9} port=${PORT:-7700} span=32 pids=()
dir=$(mktemp -d "${TMPDIR:-/tmp}/shoal-idle.XXXXXX")
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; sleep 1; rm -rf "$dir"' EXIT
[[ -n ${SHOAL:-} ]] || go build -o "${SHOAL:=$dir/shoal}" ./cmd/shoal

# all_say waits until INFO ring of every node has a line.
all_say() {
	local i end=$((SECONDS + 180))
	for ((i = 0; i < nodes; i++)); do
		until grep -Eq "^$1" <<<"$(redis-cli -p $((port + i)) INFO ring 2>/dev/null)"; do
			((SECONDS < end)) || { echo "FAILED: n$i does not say $1" >&2 && exit 1; }
			sleep 0.02
		done
	done
}

# used prints the nanoseconds of CPU, the calls of write and their bytes, of all nodes together.
used() {
	local pid
	for pid in "${pids[@]}"; do cat /proc/"$pid"/task/*/schedstat "/proc/$pid/io"; done |
		awk '/^[0-9]/ {c += $1} /^syscw/ {w += $2} /^wchar/ {b += $2} END {printf "%.0f %.0f %.0f\n", c, w, b}'
}

join=$(seq -s, -f '127.0.0.1:%g' $((port + 10000)) $((port + 10000 + nodes - 1)))
for ((i = 0; i < nodes; i++)); do
	"$SHOAL" serve --name "n$i" --listen "127.0.0.1:$((port + i))" --dir "$dir/n$i" --memory 64mb \
		--join "$join" --expect "$nodes" "${@:2}" </dev/null >"$dir/n$i.log" 2>&1 &
	pids+=($!)
	disown
done
all_say "ring_live:$nodes\\b"
sleep 30 # until pulls that bring nothing have become rare
before=$(used)
sleep $span
awk -v n=$((nodes * span)) '{printf "each node and second: %.1f ms of CPU, %.0f writes, %.0f bytes\n",
	($4 - $1) / n / 1e6, ($5 - $2) / n, ($6 - $3) / n}' <<<"$before $(used)"
epoch=$(($(redis-cli -p "$port" INFO ring | sed -n 's/^ring_epoch:\([0-9]*\).*/\1/p') + 1))
began=$(date +%s%3N)
redis-cli -e -p "$port" RING WEIGHT n0 2 >/dev/null
all_say "ring_epoch:($(seq -s '|' "$epoch" $((epoch + 20))))\\b"
last=$(sed -n 's/^time=\([^ ]*\) .*msg="ring map changed".* epoch='"$epoch"' .*/\1/p' "$dir"/*.log | sort | tail -n 1)
echo "all know of a change after $(($(date -d "${last:?}" +%s%3N) - began)) ms"
