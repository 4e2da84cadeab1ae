#!/usr/bin/env bash
# The bytes that three nodes write for one command, before and after many restarts of the node that coordinates its key.
#
# Usage: test/bench/restarts.sh [RESTARTS]   (100)
# It needs Linux, go and redis-cli. The bytes include logs, peers and replies.
# Settings, from the environment: PORT=7700 first client port     SHOAL= a built shoal; default: build ./cmd/shoal

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

restarts=${1:-100} port=${PORT:-7700} nodes=3 repeats=500
source test/launch/launch.sh
build_shoal

commands=("SET string value" "INCR counter" "LPUSH list item" "XADD stream MAXLEN 500 * field value")

written() {
	local pid
	for pid in "${pids[@]}"; do cat "/proc/$pid/io"; done | awk '/^wchar/ {b += $2} END {printf "%.0f\n", b}'
}

send() { # times, command
	local words
	read -ra words <<<"$2"
	redis-cli -e -p "$port" -r "$1" "${words[@]}" >/dev/null
}

measure() { # restarts so far
	local command before
	for command in "${commands[@]}"; do
		send $repeats "$command" # so that the collections are large
		before=$(written)
		send $repeats "$command"
		printf '%d restarts: %s writes %d bytes\n' "$1" "${command%% *}" $((($(written) - before) / repeats))
	done
}

start_cluster "$port" $nodes --memory 64mb
send 1 "RING PREFER n0"
measure 0
for ((i = 0; i < restarts; i++)); do
	slay n0
	founder 0 "$port" $nodes --memory 64mb
	await_settled 20 "$port" $nodes
	for command in "${commands[@]}"; do send 1 "$command"; done
done
sleep 40 # until the ended actors are sealed
measure "$restarts"
