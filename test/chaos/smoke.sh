#!/usr/bin/env bash
# Hostile clients and failing nodes, against real processes on loopback, in about three minutes.
#
#   hostile    what a stranger may send or not read, at the client port and at the peer port
#   failover   kill -9 and SIGSTOP of nodes under load
#   repair     faults of nodes and network, after which everything acknowledged is there and replicas are equal
#   shops      carts, leaderboards and queues on both sides of a cut
#
# The same, longer, by hand:   ROUND=30s HOLD=20s CYCLES=5 LIMIT=30m test/chaos/smoke.sh
#
# Needs go, redis-server (whose answers to hostile bytes are the measure) and Linux; as root it installs what is
# missing. Settings, all from the environment:
#   PORT=7601     first of eight consecutive client ports; everything else listens up to 400 higher
#   ROUND=2s      length of one attack
#   HOLD=2s       how long each state of the failing cluster is watched
#   CYCLES=1      how often all failures are run through
#   SPAN=40s      how long repair makes faults
#   FAULTS=       their kinds, by comma; default: all (full disks need root, or a kernel that lets users mount)
#   STRICT=true   nodes run with --strict, so that every answer to sequential clients is judged
#   NODES=3       of repair, 3 or 5
#   SEED=         of its choices; default: another each time
#   LIMIT=4m      for each of the parts
#   SHOAL=        a built shoal to test; default: build ./cmd/shoal
#   PARTS="hostile failover repair shops"

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

PORT=${PORT:-7601}
ROUND=${ROUND:-2s}
HOLD=${HOLD:-2s}
CYCLES=${CYCLES:-1}
SPAN=${SPAN:-40s}
FAULTS=${FAULTS:-}
STRICT=${STRICT:-true}
NODES=${NODES:-3}
SEED=${SEED:-$RANDOM}
LIMIT=${LIMIT:-4m}
PARTS=${PARTS:-hostile failover repair shops}

source test/launch/launch.sh

[[ $(uname) == Linux ]] || die "this needs Linux"
need go golang-go
need redis-server redis-server

go build -o "$dir/chaos" ./test/chaos
build_shoal

for part in $PARTS; do
	case $part in
	hostile) "$dir/chaos" hostile --shoal "$SHOAL" --port "$PORT" --round "$ROUND" --limit "$LIMIT" ;;
	failover) "$dir/chaos" failover --shoal "$SHOAL" --port "$PORT" --hold "$HOLD" --cycles "$CYCLES" --limit "$LIMIT" ;;
	repair) "$dir/chaos" repair --shoal "$SHOAL" --port "$PORT" --for "$SPAN" --nodes "$NODES" --strict="$STRICT" ${FAULTS:+--faults "$FAULTS"} --seed "$SEED" --limit "$LIMIT" ;;
	shops) "$dir/chaos" accept shops --shoal "$SHOAL" --port "$PORT" --keys 20 --limit "$LIMIT" ;;
	*) die "no part is called $part" ;;
	esac
done
echo "test/chaos: PASSED in $SECONDS s; load average $(cut -d ' ' -f 1-3 /proc/loadavg)"
