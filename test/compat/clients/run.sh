#!/usr/bin/env bash
# Client libraries do one scenario (scenario.txt) against three nodes, each as a plain client and, where it can, as a cluster client.
#
# Usage: test/compat/clients/run.sh [CLIENT ...]      go-redis rueidis ioredis5 ioredis6 redis4 redis5 redis6 redis-py redis-rb phpredis hiredis
#
# It installs what it needs: Debian's packages as root with apt-get, npm's and Go's into a temporary folder; it needs go, node and npm.
# Settings, from the environment:
#   PORT=7831   first of three consecutive client ports; peers listen 10000 higher
#   SHOAL=      a built shoal to test; default: build ./cmd/shoal
#   ADDRESS=    host:port of a cluster that runs, instead of one that is started
#   PLAIN=      not empty: no cluster clients. With ADDRESS the scenario can so be tried on a redis-server
#   STANDALONE= not empty: the cluster has --standalone. There are no cluster clients, and rueidis must detect that

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
here=$PWD
PORT=${PORT:-7831}
SHOAL=${SHOAL:-}
ADDRESS=${ADDRESS:-}
STANDALONE=${STANDALONE:-}
PLAIN=${PLAIN:-$STANDALONE}
dir=$(mktemp -d "${TMPDIR:-/tmp}/shoal-clients.XXXXXX")
pid=

cleanup() {
	local status=$?
	trap - EXIT
	if [[ -n $pid ]] && kill -KILL "$pid" 2>/dev/null; then wait "$pid" 2>/dev/null || true; fi
	chmod -R u+w "$dir"
	rm -rf "$dir"
	exit "$status"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

die() {
	printf 'FAILED: %s\n' "$*" >&2
	exit 1
}

# packages installs those of Debian that are missing.
packages() {
	local missing=() package
	for package; do
		[[ $(dpkg-query -W -f '${Status}' "$package" 2>/dev/null) == "install ok installed" ]] || missing+=("$package")
	done
	((${#missing[@]} == 0)) && return
	((EUID == 0)) || die "installing ${missing[*]} needs root"
	DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get -o DPkg::Lock::Timeout=300 install -y --no-install-recommends "${missing[@]}" >"$dir/apt.log" 2>&1 ||
		die "cannot install ${missing[*]}: $(tail -n 5 "$dir/apt.log")"
}

# modules installs npm's packages, once for all.
modules() {
	[[ -d $dir/node_modules ]] && return
	cp "$here"/*.mjs "$here/package.json" "$here/package-lock.json" "$dir"
	(cd "$dir" && npm ci --no-audit --no-fund >"$dir/npm.log" 2>&1) || die "npm ci: $(tail -n 5 "$dir/npm.log")"
}

start() {
	if [[ -z $SHOAL ]]; then
		SHOAL=$dir/shoal
		(cd ../../.. && go build -o "$SHOAL" ./cmd/shoal)
	fi
	"$SHOAL" dev ${STANDALONE:+--standalone} --port "$PORT" --dir "$dir/data" >"$dir/shoal.log" 2>&1 &
	pid=$!
	local tries
	for ((tries = 0; tries < 600; tries++)); do
		grep -qs Ctrl-C "$dir/shoal.log" && return
		kill -0 "$pid" 2>/dev/null || break
		sleep 0.1
	done
	die "no cluster: $(cat "$dir/shoal.log")"
}

# client runs a client's program with the mode as its last argument.
client() {
	local mode=$1 name=$2
	case $name in
	go-redis | rueidis)
		[[ -x $dir/go-clients ]] || (cd golang && go build -o "$dir/go-clients" .) || return
		"$dir/go-clients" "$name" "$ADDRESS" "$mode"
		;;
	ioredis* | redis[0-9]*)
		modules
		node "$dir/${name%[0-9]}.mjs" "$name" "$ADDRESS" "$mode"
		;;
	redis-py) packages python3-redis && /usr/bin/python3 redis-py.py "$ADDRESS" "$mode" ;;
	redis-rb) packages ruby-redis && /usr/bin/ruby redis-rb.rb "$ADDRESS" "$mode" ;;
	phpredis) packages php-cli php-redis && php phpredis.php "$ADDRESS" "$mode" ;;
	hiredis)
		packages gcc libc6-dev libhiredis-dev && gcc -Wall -Werror -o "$dir/hiredis" hiredis.c -lhiredis &&
			"$dir/hiredis" "${ADDRESS%:*}" "${ADDRESS##*:}"
		;;
	*) die "no client is called $name" ;;
	esac
}

names=("$@")
((${#names[@]} > 0)) || names=(go-redis rueidis ioredis5 ioredis6 redis4 redis5 redis6 redis-py redis-rb phpredis hiredis)
if [[ -z $ADDRESS ]]; then
	start
	ADDRESS=127.0.0.1:$PORT
fi
failed=0
for name in "${names[@]}"; do
	for mode in plain cluster standalone; do
		[[ $mode == standalone && (-z $STANDALONE || $name != go-redis && $name != rueidis) ]] && continue
		[[ $mode == cluster && ($name == hiredis || -n $PLAIN) ]] && continue # hiredis has no cluster client
		if output=$(client "$mode" "$name" 2>&1); then
			printf 'ok      %-10s %-8s %s\n' "$name" "$mode" "${output##*$'\n'}"
		else
			printf 'FAILED  %-10s %-8s %s\n' "$name" "$mode" "$output"
			failed=$((failed + 1))
		fi
	done
done
((failed == 0)) || die "$failed scenarios"
