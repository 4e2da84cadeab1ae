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
ADDRESS=${ADDRESS:-}
STANDALONE=${STANDALONE:-}
PLAIN=${PLAIN:-$STANDALONE}
source ../../launch/launch.sh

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
	build_shoal
	spawn shoal "$SHOAL" dev ${STANDALONE:+--standalone} --port "$PORT" --dir "$dir/data"
	await_dev shoal 60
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
