#!/usr/bin/env bash
# Libraries that were written for one Redis (queues, locks, rate limiters) against databases 1 and 2 of three real processes. BullMQ then
# goes on while one node after the other is killed and started again.
#
# Usage: test/compat/apps.sh      (needs go, redis-cli, node, npm, and npm's packages; FAILS without them)
# Settings, from the environment:
#   PORT=7811   first of three consecutive client ports; peers listen 10000 higher
#   JOBS=200    of BullMQ
#   SHOAL=      a built shoal to test; default: build ./cmd/shoal

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

PORT=${PORT:-7811}
JOBS=${JOBS:-200}
SHOAL=${SHOAL:-}
dir=$(mktemp -d "${TMPDIR:-/tmp}/shoal-apps.XXXXXX")
declare -A pids=()

die() {
	echo "FAILED: $*" >&2
	tail -n 5 "$dir"/*.log >&2 || true
	exit 1
}
trap 'for pid in "${pids[@]}"; do kill -KILL "$pid" 2>/dev/null && wait "$pid" 2>/dev/null || true; done; rm -rf "$dir"' EXIT

for program in go redis-cli node npm; do command -v "$program" >/dev/null || die "$program is missing"; done
cp test/compat/apps/* "$dir"
(cd "$dir" && npm install --no-audit --no-fund --no-package-lock >npm.log 2>&1) || die "npm install"
[[ -n $SHOAL ]] || { SHOAL=$dir/shoal && go build -o "$SHOAL" ./cmd/shoal; }
go build -o "$dir/bullmq" ./test/apps/bullmq

peers=127.0.0.1:$((PORT + 10000)),127.0.0.1:$((PORT + 10001)),127.0.0.1:$((PORT + 10002))
start() { # number
	"$SHOAL" serve --name "n$1" --listen "127.0.0.1:$((PORT + $1))" --dir "$dir/n$1" --join "$peers" --expect 3 </dev/null >>"$dir/n$1.log" 2>&1 &
	pids[$1]=$!
}
settled() { # every node sees three, and all its replicas may answer
	local i ring
	for i in 0 1 2; do
		ring=$(redis-cli -p $((PORT + i)) INFO ring 2>/dev/null | tr -d '\r') || return 1
		[[ $ring == *ring_live:3* && $(sed -n 's/^ring_replicas://p' <<<"$ring") == $(sed -n 's/^ring_replicas_whole://p' <<<"$ring") ]] || return 1
	done
}
await() {
	local end=$((SECONDS + 60))
	until settled; do ((SECONDS < end)) || die "the nodes are not together in time"; sleep 0.2; done
}

for i in 0 1 2; do start $i; done
await
(cd "$dir" && timeout 180 node one-redis.js "$PORT") || die "one-redis.js"
timeout 120 "$dir/bullmq" -port "$PORT" -jobs "$JOBS" </dev/null || die "BullMQ"
redis-cli -p "$PORT" -n 1 FLUSHDB >/dev/null

echo "BullMQ at a node that stays, while the others are killed:"
touch "$dir/more"
while [[ -e $dir/more ]]; do sleep 0.2; done | timeout 300 "$dir/bullmq" -port "$PORT" -jobs "$JOBS" &
client=$!
for i in 1 2; do
	sleep 1
	kill -KILL "${pids[$i]}"
	wait "${pids[$i]}" 2>/dev/null || true
	sleep 2
	start $i
	await
done
rm "$dir/more"
wait "$client" || die "BullMQ while nodes died"
echo "all libraries are content"
