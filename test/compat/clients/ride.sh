#!/usr/bin/env bash
# go-redis, ioredis, redis-py and node-redis, each as a plain and as a cluster client and with its own settings, write and
# read while a node joins, gets another weight, leaves and is replaced. No operation may fail.
#
# It needs go, node, npm and redis-py. Settings, from the environment:
#   PORT=7841                 first of five consecutive client ports; peers listen 10000 higher
#   SHOAL=                    a built shoal to test; default: build ./cmd/shoal
#   PYTHON=/usr/bin/python3   one that has redis-py

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
PORT=${PORT:-7841}
source ../../launch/launch.sh

build_shoal
go build -o "$dir/ride" ./ride
cp ride.mjs package.json package-lock.json "$dir"
(cd "$dir" && npm ci --no-audit --no-fund --silent)
first=127.0.0.1:$PORT # it stays: plain clients know no other

# starts starts the node with a number, and waits until it serves.
starts() {
	serve "n$1" $((PORT + $1)) "${@:2}"
	await 120 "n$1 serves" serves $((PORT + $1))
}
serves() { "$SHOAL" ping --at "127.0.0.1:$1" >/dev/null 2>&1; }
joins() { starts "$@" --join "$(peers "$PORT" 1)"; }
ring() {
	printf '%(%T)T shoal ring %s: ' -1 "$*"
	timeout 300 "$SHOAL" ring "$@" --wait --at "$first" | tail -n 1
}

declare -A riders
# rides starts a client, which has a name and a program, in both modes.
rides() {
	for mode in plain cluster; do
		"${@:2}" "$first" $mode >"$dir/$1 $mode.log" 2>&1 &
		riders["$1 $mode"]=$!
	done
}

starts 0
joins 1
joins 2
ring status
rides go-redis "$dir/ride"
rides redis-py "${PYTHON:-/usr/bin/python3}" ride.py
for name in ioredis5 ioredis6 redis4 redis5 redis6; do rides $name node "$dir/ride.mjs" $name; done
sleep 5
joins 3
ring status
ring weight n3 2
ring leave n1
unset "pids[n1]" # it ends by itself
joins 4 --staged
ring replace n2 n4
sleep 12 # the node has ended, and who still asks it fails

status=0
kill -TERM "${riders[@]}" || status=1
while read -r name; do
	wait "${riders[$name]}" && verdict=ok || verdict=FAILED status=1
	printf '%-7s %-17s %s\n' $verdict "$name" "$(cat "$dir/$name.log")"
done < <(printf '%s\n' "${!riders[@]}" | sort)
exit $status
