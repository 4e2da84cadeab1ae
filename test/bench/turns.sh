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
dir=$(mktemp -d)
declare -A pids
# shellcheck disable=SC2048,SC2086
trap 'kill -9 ${pids[*]} 2>/dev/null; wait 2>/dev/null; rm -rf "$dir"' EXIT

# start runs three nodes of a program from a port on. Early versions had no --expect: one founded, the others joined.
start() {
	local program=$1 port=$2 i join help
	help=$("$program" serve --help 2>&1 || true)
	for i in 0 1 2; do
		join=(--expect 3 --join "127.0.0.1:1$port,127.0.0.1:1$((port + 1)),127.0.0.1:1$((port + 2))")
		if [[ $help != *-expect* ]]; then
			join=()
			((i == 0)) || join=(--join "127.0.0.1:1$port")
		fi
		"$program" serve --name "n$i" --listen "127.0.0.1:$((port + i))" --dir "$dir/$port-$i" "${join[@]}" \
			>"$dir/$port-$i.log" 2>&1 &
		pids[$port]+="$! "
		sleep 0.7
	done
}

# cpu is the microseconds that the nodes from a port on have run.
cpu() {
	local pid
	for pid in ${pids[$1]}; do cat /proc/"$pid"/task/*/schedstat; done | awk '{s += $1} END {printf "%.0f", s / 1000}'
}

ask() { redis-benchmark -p "$1" -t "$2" -P "$3" -n "$4" -r 100000 -d 128 -q >/dev/null; }

start "$old" 8100
start "$new" 8200
sleep 2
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
