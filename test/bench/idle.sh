#!/usr/bin/env bash
# What a node of an idle cluster takes and says each second, and how long it takes until all know of a change.
#
# Usage: test/bench/idle.sh [NODES [FLAG...]]   (9 nodes; the flags, such as --standalone, are for shoal serve)
# It needs Linux, go, redis-cli, and 100 MB of memory and of disk for each node.
# Settings, from the environment: PORT=7700 first client port     SHOAL= a built shoal; default: build ./cmd/shoal

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

nodes=${1:-9} port=${PORT:-7700} span=32
source test/launch/launch.sh
build_shoal

# used prints the nanoseconds of CPU, the calls of write and their bytes, of all nodes together.
used() {
	local pid
	for pid in "${pids[@]}"; do cat /proc/"$pid"/task/*/schedstat "/proc/$pid/io"; done |
		awk '/^[0-9]/ {c += $1} /^syscw/ {w += $2} /^wchar/ {b += $2} END {printf "%.0f %.0f %.0f\n", c, w, b}'
}

start_cluster "$port" "$nodes" --memory 64mb "${@:2}"
sleep 30 # until pulls that bring nothing have become rare
before=$(used)
sleep $span
awk -v n=$((nodes * span)) '{printf "each node and second: %.1f ms of CPU, %.0f writes, %.0f bytes\n",
	($4 - $1) / n / 1e6, ($5 - $2) / n, ($6 - $3) / n}' <<<"$before $(used)"
epoch=$(($(field "$port" ring ring_epoch) + 1))
began=$(date +%s%3N)
redis-cli -e -p "$port" RING WEIGHT n0 2 >/dev/null
knows() { [[ $(field "$1" ring ring_epoch) -ge $epoch ]]; }
for ((i = 0; i < nodes; i++)); do await 180 "n$i knows of the change" knows $((port + i)); done
last=$(sed -n 's/^time=\([^ ]*\) .*msg="ring map changed".* epoch='"$epoch"' .*/\1/p' "$dir"/*.log | sort | tail -n 1)
echo "all know of a change after $(($(date -d "${last:?}" +%s%3N) - began)) ms"
