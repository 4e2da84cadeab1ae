#!/usr/bin/env bash
# A real data set through real crashes.
#
# Debian's package index (description and dependencies of each package, at least MIN_KEYS keys) goes into a cluster of
# three `shoal serve` processes:
#
#   load 1   redis-cli --pipe on one node; every reply must be OK, DBSIZE must be the number of keys on every node, and
#            no key may have siblings
#   load 2   new values through all nodes; one node is killed with SIGKILL in the middle and restarted
#   load 3   new values again; all three are killed at once with SIGKILL in the middle and restarted
#   verify   every key is read from each node by a client of that node only: it must have the last acknowledged value,
#            or a later one whose SET had an unknown outcome. One wrong or missing key fails the script.
#   stop     SIGTERM: every node must exit 0 within 10 s
#
# Usage: test/load/run.sh        (needs go, redis-cli and apt-cache; as root it installs what is missing)
# Settings, all from the environment:
#   PORT=7001       first of three consecutive client ports; peers listen 10000 higher
#   MIN_KEYS=100000 fewest keys that count as a data set
#   RATE=10000      most SETs per second in loads 2 and 3
#   LOAD_LIMIT=120  seconds after which load 2, load 3 or the verification gives up
#   READY_LIMIT=60  seconds that the nodes may take to be ready
#   DIR=            folder for data and logs; default: a temporary one, removed after success
#   SHOAL=          a built shoal to test; default: build ./cmd/shoal

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

PORT=${PORT:-7001}
MIN_KEYS=${MIN_KEYS:-100000}
RATE=${RATE:-10000}
LOAD_LIMIT=${LOAD_LIMIT:-120}
READY_LIMIT=${READY_LIMIT:-60}

ports=("$PORT" $((PORT + 1)) $((PORT + 2)))
addrs=127.0.0.1:${ports[0]},127.0.0.1:${ports[1]},127.0.0.1:${ports[2]}
faults=0
helper=

keep_dir=${DIR:-}
source test/launch/launch.sh
trap 'status=$?; [[ -z $helper ]] || kill -TERM "$helper" 2>/dev/null || true; cleanup $status' EXIT

fault() {
	say "FAULT: $*"
	faults=$((faults + 1))
}

# start starts node i. The flags are the same the first time and after a crash.
start() { founder "$1" "$PORT" 3; }

# ready holds if every node answers PING and sees three members of which three answer. Replicas may still be behind.
ready() {
	local port
	for port in "${ports[@]}"; do
		answers "$port" PING && [[ $(field "$port" ring ring_members) == 3 && $(field "$port" ring ring_live) == 3 ]] || return 1
	done
}
all_ready() { await "$READY_LIMIT" "the nodes are ready" ready; }

# ---- steps --------------------------------------------------------------------------------------------------------

# data_set makes $dir/data.resp and sets keys. A missing or short index is updated once.
data_set() {
	command -v apt-cache >/dev/null || die "apt-cache is missing: the data set is Debian's package index"
	if ! keys=$(apt-cache dumpavail | "$dir/load" keys --out "$dir/data.resp" --min "$MIN_KEYS" 2>"$dir/keys.err"); then
		say "$(cat "$dir/keys.err")"
		((EUID == 0)) || die "no data set; run apt-get update as root"
		say "updating the package index"
		timeout --foreground 300 apt-get update >"$dir/apt.log" 2>&1 || die "apt-get update failed, see $dir/apt.log"
		keys=$(apt-cache dumpavail | "$dir/load" keys --out "$dir/data.resp" --min "$MIN_KEYS") || die "no data set"
	fi
	say "data set: $keys keys, $(stat -c %s "$dir/data.resp") bytes"
}

# load_1 pipes the data set into node n0.
load_1() {
	local reply from=$SECONDS
	reply=$(timeout --foreground "$LOAD_LIMIT" redis-cli -h 127.0.0.1 -p "${ports[0]}" --pipe <"$dir/data.resp" 2>&1 | tr '\r' '\n' | tail -n 1) ||
		die "redis-cli --pipe: $reply"
	say "load 1 (redis-cli --pipe on node n0, $((SECONDS - from)) s): $reply"
	[[ $reply == "errors: 0, replies: $keys" ]] || die "load 1: expected errors: 0, replies: $keys"
}

# count_keys compares DBSIZE of every node with the data set.
count_keys() {
	local i size
	for i in 0 1 2; do
		size=$(cli "${ports[i]}" DBSIZE) || true
		[[ $size == "$keys" ]] || fault "node n$i: DBSIZE says ${size:-nothing}, expected $keys"
	done
}

# siblings prints siblings_keys of every node; with "none" every other number than 0 is a fault.
siblings() {
	local when=$1 expect=${2:-} i n line=
	for i in 0 1 2; do
		n=$(field "${ports[i]}" siblings siblings_keys)
		line+=" n$i=${n:-?}"
		[[ $n =~ ^[0-9]+$ ]] || fault "node n$i does not report siblings_keys"
		[[ $expect != none || $n == 0 ]] || fault "node n$i: siblings_keys is ${n:-missing} $when, expected 0"
	done
	say "siblings_keys $when:$line"
}

# load_under writes round $1 through all nodes and calls at_NN of that round when NN per cent are done.
load_under() {
	local round=$1 word rest
	exec 3< <(exec timeout --foreground $((LOAD_LIMIT + 15)) "$dir/load" write --data "$dir/data.resp" --book "$dir/book$round" \
		--round "$round" --addrs "$addrs" --rate "$RATE" --for "${LOAD_LIMIT}s" 2>&1)
	helper=$!
	while read -r word rest <&3; do
		if [[ $word != progress ]]; then
			say "load $round: $word $rest"
		elif declare -F "round_${round}_at_$rest" >/dev/null; then
			"round_${round}_at_$rest"
		fi
	done
	exec 3<&-
	wait "$helper" || die "load $round failed"
	helper=
}

round_2_at_30() {
	slay n0
	say "load 2: node n0, the founder, killed with SIGKILL at 30 %"
}
round_2_at_70() {
	start 0
	say "load 2: node n0 restarted at 70 %"
}
round_3_at_50() {
	slay n0 n1 n2
	say "load 3: all nodes killed at once with SIGKILL at 50 %"
	start 0
	start 1
	start 2
	say "load 3: all nodes restarted"
}

# drain stops every node with SIGTERM.
drain() {
	local i end=$((SECONDS + 10)) status
	kill -TERM "${pids[@]}"
	for i in 0 1 2; do
		while ! gone "${pids[n$i]}" && ((SECONDS <= end)); do sleep 0.1; done
		if ! gone "${pids[n$i]}"; then
			fault "node n$i still runs 10 s after SIGTERM"
			continue
		fi
		status=0
		wait "${pids[n$i]}" || status=$?
		unset "pids[n$i]"
		((status == 0)) || fault "node n$i exited with $status after SIGTERM"
	done
	say "stopped with SIGTERM"
}

# ---- the run ------------------------------------------------------------------------------------------------------

need go golang-go
need redis-cli redis-tools
need_ports "${ports[@]}"
say "building"
go build -o "$dir/load" ./test/load
build_shoal
data_set

start 0
start 1
start 2
all_ready
say "three nodes ready"

load_1
count_keys
siblings "after load 1" none

load_under 2
all_ready
say "all nodes ready again"
siblings "after load 2"

load_under 3
all_ready
say "all nodes ready again"

say "reading every key from each node"
timeout --foreground $((LOAD_LIMIT + 15)) "$dir/load" verify --data "$dir/data.resp" --books "$dir/book2,$dir/book3" \
	--addrs "$addrs" --for "${LOAD_LIMIT}s" || fault "not every acknowledged key reads back"
count_keys
siblings "after load 3"
drain

((faults == 0)) || die "$faults faults"
say "PASSED: $keys keys, every acknowledged one reads back on each of three nodes"
