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
source test/launch/launch.sh

for program in go redis-cli node npm; do command -v "$program" >/dev/null || die "$program is missing"; done
cp test/compat/apps/* "$dir"
(cd "$dir" && npm install --no-audit --no-fund --no-package-lock >npm.log 2>&1) || die "npm install"
build_shoal
go build -o "$dir/bullmq" ./test/apps/bullmq

start_cluster "$PORT" 3
(cd "$dir" && timeout 180 node one-redis.js "$PORT") || die "one-redis.js"
timeout 120 "$dir/bullmq" -port "$PORT" -jobs "$JOBS" </dev/null || die "BullMQ"
redis-cli -p "$PORT" -n 1 FLUSHDB >/dev/null

echo "BullMQ at a node that stays, while the others are killed:"
touch "$dir/more"
while [[ -e $dir/more ]]; do sleep 0.2; done | timeout 300 "$dir/bullmq" -port "$PORT" -jobs "$JOBS" &
client=$!
for i in 1 2; do
	sleep 1
	slay "n$i"
	sleep 2
	founder "$i" "$PORT" 3
	await_settled 60 "$PORT" 3
done
rm "$dir/more"
wait "$client" || die "BullMQ while nodes died"
echo "all libraries are content"
