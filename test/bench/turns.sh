#!/usr/bin/env bash
# CPU of two builds of shoal for an operation, by redis-benchmark in many short turns:
#
#	bash test/bench/turns.sh OLD NEW [TURNS]
#
# Both clusters of three run all the time, and all their CPU counts, also between their turns. Who goes first
# alternates. So a machine whose speed changes from second to second slows both alike. It needs Linux, and the ports
# from 8100 and 8200 on, and 10000 higher.
set -euo pipefail
old=$1 new=$2 turns=${3:-30}
source "$(dirname "${BASH_SOURCE[0]}")/../launch/launch.sh"

# start runs three nodes of a program from a port on. Early versions had no --expect: one founded, the others joined.
start() {
	local SHOAL=$1 port=$2 i join=() help
	help=$("$SHOAL" serve --help 2>&1 || true)
	[[ $help != *-expect* ]] || join=(--expect 3 --join "$(peers "$port" 3)")
	for i in 0 1 2; do
		serve "n$port-$i" $((port + i)) "${join[@]}"
		[[ $help != *-expect* ]] || continue
		await 60 "n$port-$i answers" answers $((port + i)) PING
		join=(--join "$(peers "$port" 1)")
	done
	await_settled 60 "$port" 3
}

# cpu is the microseconds that the nodes from a port on have run.
cpu() {
	local i
	for i in 0 1 2; do cat /proc/"${pids[n$1-$i]}"/task/*/schedstat; done | awk '{s += $1} END {printf "%.0f", s / 1000}'
}

ask() { redis-benchmark -p "$1" -t "$2" -P "$3" -n "$4" -r 100000 -d 128 -q >/dev/null; }

start "$old" 8100
start "$new" 8200
for port in 8100 8200; do ask "$port" set 16 400000; done
for shape in "set 1 15000" "get 1 15000" "set 16 50000" "get 16 50000"; do
	read -r command pipeline n <<<"$shape"
	a=$(cpu 8100) b=$(cpu 8200)
	for ((turn = 0; turn < turns; turn++)); do
		for port in $((8100 + turn % 2 * 100)) $((8200 - turn % 2 * 100)); do ask "$port" "$command" "$pipeline" "$n"; done
	done
	a=$(($(cpu 8100) - a)) b=$(($(cpu 8200) - b))
	awk "BEGIN {printf \"$command, pipeline $pipeline: %.1f and %.1f µs, ratio %.2f\n\", $a/$n/$turns, $b/$n/$turns, $b/$a}"
done
