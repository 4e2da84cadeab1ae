#!/usr/bin/env bash
# The peak memory of one node with many keys that have TTLs, and how long it takes to serve again after kill -9.
#
# Usage: test/bench/large.sh KEYS SPREAD [FLAG...]   (the flags, such as --memory 128mb, are for shoal serve)
# The deadlines are a day away, and spread over SPREAD ms. 0 makes them equal, and "none" sets no TTL.
# It needs Linux, go, redis-cli, and 200 bytes of disk for each key.
# Settings, from the environment: PORT=7700 client port     SHOAL= a built shoal; default: build ./cmd/shoal

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

keys=$1 spread=$2 port=${PORT:-7700}
source test/launch/launch.sh
build_shoal

now() { date +%s%3N; }
counts() { [[ $(cli "$port" DBSIZE) =~ ^[0-9]+$ ]]; }

used() {
	awk -v hz="$(getconf CLK_TCK)" '{printf "%.1f s of CPU, ", ($14 + $15) / hz}' "/proc/${pids[n]}/stat"
	awk '/^VmHWM/ {printf "peak RSS %d MB", $2 * 1024 / 1e6}' "/proc/${pids[n]}/status"
}

serve n "$port" "${@:3}"
await 60 "the node serves" counts
awk -v keys="$keys" -v spread="$spread" -v first=$(($(now) + 86400000)) 'BEGIN {
	for (i = 0; i < keys; i++) {
		printf "SET key:%012d %032d", i, i
		if (spread != "none") printf " PXAT %.0f", first + int(rand() * spread)
		printf "\r\n"
	}
}' | redis-cli -p "$port" --pipe --pipe-timeout 0 >/dev/null
say "filled: $(used), $(du -sm "$dir/n/log" | cut -f1) MiB of log files"

slay n
began=$(now)
serve n "$port" "${@:3}"
await 3600 "the node serves again" counts
say "serves $(($(now) - began)) ms after kill -9: $(used)"
says "$keys" "$port" DBSIZE || die "the node counts $(cli "$port" DBSIZE) keys"
sleep 20
say "20 s later: $(used)"
