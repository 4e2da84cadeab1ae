#!/usr/bin/env bash
# Stock clients against real processes: redis-cli and redis-benchmark (Debian's redis-tools) must find nothing to
# complain about.
#
#   dev      a cluster in one process: what its output promises, values and versions through redis-cli, databases, pipelines,
#            redis-cli --pipe and --cluster, redis-benchmark plain and --cluster, no siblings afterwards, and Ctrl-C
#            stops it and removes its temporary folder
#   cut      the network partition demo of README.md: a network cut in two, writes on both sides, and what is left of them
#   serve    three processes with a password and a secret: joined, used with AUTH, ended with SIGTERM (exit 0 within
#            10 s), started again with what they held
#   comeback a founder with an empty folder and the same command line; init; nobody founds a second cluster
#   tls      dev --tls through redis-cli and redis-benchmark; a node whose certificate is renewed while it runs; clients that
#            connect and say nothing, or half a greeting, or speak no TLS
#   flags    wrong ones are refused with one clear line
#   conf     the redis.conf that Debian ships, and CONFIG REWRITE
#   scripts  what package script answers to each of its examples is what redis-server answers
#
# Usage: test/compat/run.sh      (needs go, redis-cli, redis-benchmark, redis-server; installs them as root with apt-get, else FAILS)
# Settings, from the environment:
#   PORT=7801       first of six consecutive client ports; peers listen 10000 higher
#   REQUESTS=20000  requests of each benchmark
#   REDIS74=        a redis-server 7.4; default: install it from conda-forge with micromamba
#   SHOAL=          a built shoal to test; default: build ./cmd/shoal

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

PORT=${PORT:-7801}
REQUESTS=${REQUESTS:-20000}

source test/launch/launch.sh
source test/compat/checks.sh

# ---- what is checked on any cluster of three ------------------------------------------------------------------------

values() {
	local a=$1 b=$2 c=$3 auth=("${@:4}") port
	is OK "$a" "${auth[@]}" SET k v
	is v "$c" "${auth[@]}" GET k
	is 1 "$b" "${auth[@]}" SIBLINGS k
	is OK "$b" "${auth[@]}" SET k w EX 100000
	(($(cli "$a" "${auth[@]}" TTL k) > 99000)) || die "an expiry is lost"
	is 1 "$c" "${auth[@]}" DEL k
	for port in "$a" "$b" "$c"; do is "" "$port" "${auth[@]}" GET k; done
	is OK "$a" "${auth[@]}" MSET a 1 b 2 c 3
	is $'1\n2\n3' "$b" "${auth[@]}" MGET a b c
	is 3 "$c" "${auth[@]}" DBSIZE
	is OK "$c" "${auth[@]}" FLUSHALL
	is 0 "$a" "${auth[@]}" DBSIZE
}

# A context is bytes: redis-cli -x passes them on as they are, and --no-raw shows them quoted.
context_of() { # node, key: quoted as redis-cli prints and reads it
	timeout --foreground 10 redis-cli -p "$1" --no-raw VGET "$2" </dev/null | sed -n '1s/^1) //p'
}

# quoted sends one line that redis-cli itself takes apart, so that quoted bytes arrive as they were.
quoted() {
	local port=$1
	shift
	timeout --foreground 10 redis-cli -p "$port" --no-raw <<<"$*" 2>&1 | tr -d '\r'
}

siblings() {
	local a=$1 b=$2 c=$3 old newest shown port
	is OK "$a" SET sib v0
	old=$(context_of "$b" sib)
	[[ $old == \"*\" ]] || die "VGET shows no context: $old"
	lacks "$(quoted "$b" VSET sib "$old" left)" ERR
	lacks "$(quoted "$c" VSET sib "$old" right)" ERR
	shown=$(cli "$a" GET sib)
	[[ $shown == left || $shown == right ]] || die "GET answers '$shown'"
	for port in "$a" "$b" "$c"; do
		is 2 "$port" SIBLINGS sib
		is "$shown" "$port" GET sib
	done
	newest=$(context_of "$a" sib)
	lacks "$(quoted "$b" VSET sib "$newest" both)" ERR
	for port in "$a" "$b" "$c"; do
		is 1 "$port" SIBLINGS sib
		is both "$port" GET sib
	done
	is 1 "$a" DEL sib
	say "siblings: two with an old context, one with the newest"
}

# databases: the URL says which, and in 1 to 15 any keys go together.
databases() {
	local a=$1 b=$2 c=$3
	has "$(cli "$a" PFMERGE x y)" CROSSSLOT
	is 1 "$a" -n 1 MSETNX x 1 y 2
	is $'1\n2' "$b" -u "redis://127.0.0.1:$b/1" MGET x y
	is 3 "$c" -n 1 RPUSH jobs a b c
	is c "$a" -n 1 RPOPLPUSH jobs working
	is 3 "$b" -n 1 EVAL "return redis.call('llen', 'jobs') + redis.call('llen', 'work' .. 'ing')" 0
	is 1 "$c" -n 1 MOVE x 2
	is 1 "$a" -n 2 GET x
	is 0 "$a" DBSIZE
	has "$(for p in "$a" "$b" "$c"; do cli "$p" INFO keyspace; done | grep -c '^db1:keys=1,')" 3 # a share on each owner
	is OK "$a" -n 2 FLUSHDB
	is 3 "$c" -n 1 DBSIZE
	is OK "$a" FLUSHALL
	is 0 "$c" -n 1 DBSIZE
	say "databases 0, 1 and 2 are apart"
}

# piped sends raw protocol through redis-cli --pipe and reads it back elsewhere.
piped() {
	local a=$1 c=$2 out
	for i in {1..3000}; do
		printf '*3\r\n$3\r\nSET\r\n$%d\r\npipe:%d\r\n$%d\r\nvalue-%d\r\n' $((5 + ${#i})) "$i" $((6 + ${#i})) "$i"
	done >"$dir/pipe"
	out=$(timeout --foreground 60 redis-cli -p "$a" --pipe <"$dir/pipe" 2>&1) || die "redis-cli --pipe: $out"
	has "$out" "errors: 0, replies: 3000"
	is 3000 "$c" DBSIZE
	is value-1 "$c" GET pipe:1
	is value-3000 "$c" GET pipe:3000
	say "redis-cli --pipe: $(tail -n 1 <<<"$out")"
}

# managed lets redis-cli look at the cluster as at Redis's own.
managed() {
	local a=$1 b=$2 out
	out=$(timeout --foreground 20 redis-cli --cluster info "127.0.0.1:$a" </dev/null 2>&1) || die "--cluster info: $out"
	has "$out" "in 3 masters"
	out=$(timeout --foreground 20 redis-cli --cluster check "127.0.0.1:$b" </dev/null 2>&1) || die "--cluster check: $out"
	has "$out" "All nodes agree about slots configuration"
	has "$out" "All 16384 slots covered"
	lacks "$out" "[ERR]"
	lacks "$out" "[WARNING]"
	out=$(timeout --foreground 20 redis-cli -c -p "$b" <<<$'SET followed here\nGET followed' 2>&1)
	[[ $out == $'OK\nhere' ]] || die "redis-cli -c prints '$out'"
	out=$(cli "$a" -3 HELLO)
	has "$out" "proto 3"
	has "$(cli "$a" -3 CLUSTER INFO)" cluster_state:ok
	is here "$a" -3 GET followed
	is 1 "$a" DEL followed
	has "$(cli "$a" NOSUCH thing)" "ERR unknown command 'NOSUCH', with args beginning with: 'thing'"
	is OK "$a" SET lock mine NX EX 100
	is "" "$b" SET lock yours NX EX 100
	is 0 "$b" DELIFEQ lock yours
	is 1 "$b" DELIFEQ lock mine
	say "redis-cli --cluster info and check, -c, -3"
}

# screens are redis-cli's own, and what graphical tools ask when they connect: none of it may fail.
screens() {
	local a=$1 out words port
	cli "$a" HSET screen:hash a 1 b 2 >/dev/null
	cli "$a" SET screen:string value >/dev/null
	out=$(timeout --foreground 20 redis-cli -p "$a" --bigkeys </dev/null 2>&1)
	has "$out" "Biggest   hash found '\"screen:hash\"' has 2 fields"
	out=$(timeout --foreground 20 redis-cli -p "$a" --memkeys </dev/null 2>&1)
	has "$out" "Biggest string found '\"screen:string\"' has"
	for port in "$@"; do is OK "$port" CONFIG SET maxmemory-policy allkeys-lfu; done # each node counts for itself
	cli "$a" GET screen:string >/dev/null
	out=$(timeout --foreground 20 redis-cli -p "$a" --hotkeys </dev/null 2>&1)
	has "$out" "hot key found with counter"
	lacks "$out" ERR
	for port in "$@"; do is OK "$port" CONFIG SET maxmemory-policy noeviction; done
	out=$(timeout --foreground 20 stdbuf -oL redis-cli -p "$a" -i 0.1 --stat </dev/null 2>&1 | head -n 12) ||
		true # it never ends by itself
	has "$out" "------- data ------"
	lacks "$out" ERR
	[[ $(timeout --foreground 20 redis-cli -p "$a" --latency --raw </dev/null 2>&1) =~ ^[0-9]+\ [0-9]+\ [0-9.]+\ [0-9]+$ ]] || die "--latency fails"
	while read -r words; do
		# shellcheck disable=SC2086
		out=$(set -f; cli "$a" $words | tr -d '\0') # SLOWLOG shows contexts
		[[ $out != ERR* ]] || die "redis-cli $words prints: $out"
		checks=$((checks + 1))
	done <<-'END'
		INFO
		INFO everything
		MODULE LIST
		ACL WHOAMI
		CLUSTER INFO
		CLUSTER NODES
		CLUSTER SLOTS
		CLUSTER LINKS
		COMMAND
		COMMAND DOCS get
		DBSIZE
		SCAN 0 MATCH screen:* COUNT 10000
		TYPE screen:hash
		MEMORY USAGE screen:hash SAMPLES 0
		MEMORY STATS
		MEMORY DOCTOR
		SLOWLOG GET 50
		SLOWLOG LEN
		CONFIG GET *
		CLIENT LIST
		LATENCY LATEST
		LATENCY HISTOGRAM
		LATENCY DOCTOR
		ROLE
		TIME
		PUBSUB CHANNELS
		FUNCTION LIST
		ACL HELP
		CLIENT HELP
		CLUSTER HELP
		CONFIG HELP
		LATENCY HELP
		MEMORY HELP
		MODULE HELP
		OBJECT HELP
		SLOWLOG HELP
	END
	is 2 "$a" DEL screen:hash screen:string
	say "redis-cli --bigkeys, --memkeys, --hotkeys, --stat, --latency, and what tools ask first"
}

# benchmark must run to its end without a word about errors and leave no siblings.
benchmark() {
	local a=$1 out port
	shift
	out=$(timeout --foreground 120 redis-benchmark -p "$a" "$@" -t set,get -n "$REQUESTS" -r 10000 -c 50 -P 16 --csv \
		</dev/null 2>"$dir/benchmark.err") || die "redis-benchmark $*: exit $?: $out $(<"$dir/benchmark.err")"
	[[ ! -s $dir/benchmark.err ]] || die "redis-benchmark $* complains: $(<"$dir/benchmark.err")"
	grep -q '^"SET",' <<<"$out" && grep -q '^"GET",' <<<"$out" || die "redis-benchmark $* prints: $out"
	lacks "${out,,}" error
	say "redis-benchmark${*:+ $*}: $(grep -E '^"(SET|GET)"' <<<"$out" | cut -d, -f1,2 | tr '\n' ' ')requests/s"
}

# whole_benchmark runs its default list, which has all types, to the end.
whole_benchmark() {
	local a=$1 out name
	shift
	out=$(timeout --foreground 120 redis-benchmark -p "$a" "$@" -n 2000 -r 1000 --csv </dev/null 2>"$dir/benchmark.err") ||
		die "redis-benchmark $* of all types: exit $?: $out $(<"$dir/benchmark.err")"
	[[ ! -s $dir/benchmark.err ]] || die "redis-benchmark $* of all types complains: $(<"$dir/benchmark.err")"
	for name in PING_INLINE PING_MBULK SET GET INCR LPUSH RPUSH LPOP RPOP SADD HSET SPOP ZADD ZPOPMIN LRANGE_100 LRANGE_300 LRANGE_500 LRANGE_600 MSET; do
		grep -q "^\"$name[ \"]" <<<"$out" || die "redis-benchmark $* of all types has no $name: $out"
	done
	lacks "${out,,}" error
	say "redis-benchmark${*:+ $*} with its default list: to the end"
}

no_siblings() {
	local port
	for port in "$@"; do
		has "$(cli "$port" INFO siblings)" "siblings_keys:0"
	done
	say "siblings_keys is 0 on every node"
}

# ---- the steps ------------------------------------------------------------------------------------------------------

need redis-cli redis-tools
need redis-benchmark redis-tools
say "$(redis-cli --version)"
build_shoal

check_dev() {
	local a=$PORT b=$((PORT + 1)) c=$((PORT + 2)) out
	mkdir "$dir/tmp"
	TMPDIR=$dir/tmp spawn dev "$SHOAL" dev --port "$a"
	await_dev dev
	out=$(<"$dir/dev.log")
	for port in "$a" "$b" "$c"; do has "$out" "ready on 127.0.0.1:$port"; done
	has "$out" "redis-cli -p $a"
	values "$a" "$b" "$c"
	siblings "$a" "$b" "$c"
	databases "$a" "$b" "$c"
	managed "$a" "$b"
	screens "$b" "$a" "$c"
	piped "$a" "$c"
	benchmark "$a"
	benchmark "$b" --cluster
	benchmark "$c" --dbnum 1
	whole_benchmark "$a"
	whole_benchmark "$b" --cluster
	no_siblings "$a" "$b" "$c"
	[[ -n $(ls -A "$dir/tmp") ]] || die "dev keeps no temporary folder, so this script does not see whether it is removed"
	ends INT dev
	[[ -z $(ls -A "$dir/tmp") ]] || die "dev leaves $(ls "$dir/tmp")"
	lacks "$(<"$dir/dev.log")" panic
}

# dev_keeps: with --dir the data is there the next time.
check_dev_keeps() {
	local round
	for round in 1 2; do
		spawn "kept$round" "$SHOAL" dev --port "$PORT" --nodes 2 --dir "$dir/kept"
		await_dev "kept$round"
		if ((round == 1)); then
			is OK "$PORT" SET kept yes
		else
			is yes $((PORT + 1)) GET kept
		fi
		ends TERM "kept$round"
	done
}

# serve_locked is serve with a password and a secret.
serve_locked() { serve "$1" "$2" --requirepass-file "$dir/password" --cluster-secret-file "$dir/secret" "${@:3}"; }

check_serve() {
	local a=$((PORT + 3)) b=$((PORT + 4)) c=$((PORT + 5)) auth=(--no-auth-warning -a "our password") round port together
	echo "our password" >"$dir/password"
	echo "our secret" >"$dir/secret"
	for round in 1 2; do
		if ((round == 1)); then
			together=(--join "$(peers "$a" 3)" --expect 3)
		else
			together=() # they know each other
		fi
		serve_locked sa "$a" "${together[@]}"
		serve_locked sb "$b" "${together[@]}"
		((round == 2)) || await 10 "the first node says whom it waits for" says "LOADING waiting for all 3 nodes" "$a" "${auth[@]}" GET k
		serve_locked sc "$c" "${together[@]}"
		for port in "$a" "$b" "$c"; do await 20 "the node on $port answers" answers "$port" "${auth[@]}" PING; done
		await_settled 20 "$a" 3 "${auth[@]}"
		if ((round == 1)); then
			has "$(cli "$a" GET k)" "NOAUTH Authentication required"
			has "$(cli "$a" --no-auth-warning -a guess GET k)" "NOAUTH"
			values "$a" "$b" "$c" "${auth[@]}"
			is OK "$a" "${auth[@]}" SET kept yes
			check_refusals "$a"
		else
			for port in "$a" "$b" "$c"; do is yes "$port" "${auth[@]}" GET kept; done
		fi
		ends TERM sa sb sc
	done
}

# check_comeback: nodes that lose their folders come back with the command line that they always have, and never as a second
# cluster. The first was begun by a node that names nobody; init begins the second.
check_comeback() {
	local a=$((PORT + 3)) b=$((PORT + 4)) c=$((PORT + 5)) auth=(--no-auth-warning -a "our password")
	local peer=127.0.0.1:$((a + 10000))
	serve_locked ca "$a"
	await 10 "a node alone founds a cluster of its own" answers "$a" "${auth[@]}" PING
	serve_locked cb "$b" --join "$peer"
	serve_locked cc "$c" --join "$peer"
	await_settled 20 "$a" 3 "${auth[@]}"
	is OK "$a" "${auth[@]}" SET kept yes
	slay ca
	rm -r "${dir:?}/ca"
	serve_locked ca "$a"
	await_settled 20 "$a" 3 "${auth[@]}"
	is yes "$a" "${auth[@]}" GET kept
	say "the founder is back with an empty folder and no --join: a member, with the others' data"
	ends TERM ca cb cc

	peer=$(peers "$a" 3)
	serve_locked ia "$a" --join "$peer"
	serve_locked ib "$b" --join "$peer"
	serve_locked ic "$c" --join "$peer"
	waits() { [[ $(cli "$a" "${auth[@]}" GET k) == *"LOADING"*"(ia, ib, ic)"*"shoal init"* ]]; }
	await 10 "all wait to be told" waits
	has "$("$SHOAL" init --cluster-secret-file "$dir/secret" "127.0.0.1:$((a + 10000))")" "bootstrapped a cluster of 3: ia, ib, ic"
	await 20 "the node on $b sees three" settled 3 "$b" "${auth[@]}"
	is OK "$b" "${auth[@]}" SET kept yes
	ends TERM ia ib ic

	rm -r "${dir:?}/ia"
	serve_locked ia "$a" --join "$peer" --expect 3
	alone() { [[ $(cli "$a" "${auth[@]}" GET kept) == "LOADING waiting for all 3 nodes"* ]]; }
	await 10 "the node waits for the others" alone
	sleep 3
	alone || die "a node with an empty folder does not wait for the others"
	serve_locked ib "$b"
	serve_locked ic "$c"
	await_settled 20 "$a" 3 "${auth[@]}"
	is yes "$a" "${auth[@]}" GET kept
	ends TERM ia ib ic
	say "an empty node waits for the others, and joins them"
}

# certify makes an authority and a certificate from it: NAME.ca, NAME.crt, NAME.key.
certify() {
	local at=$dir/$1
	openssl req -x509 -newkey rsa:2048 -nodes -keyout "$at.ca.key" -out "$at.ca" -days 2 -subj "/CN=$1 authority" 2>/dev/null
	openssl req -newkey rsa:2048 -nodes -keyout "$at.key" -out "$at.csr" -subj "/CN=$1" 2>/dev/null
	openssl x509 -req -in "$at.csr" -CA "$at.ca" -CAkey "$at.ca.key" -set_serial 1 -days 2 -out "$at.crt" \
		-extfile <(echo subjectAltName=IP:127.0.0.1) 2>/dev/null
}

check_tls() {
	local a=$PORT b=$((PORT + 1)) c=$((PORT + 2)) ca tls half fd
	need openssl openssl
	spawn sealed "$SHOAL" dev --tls --port "$a" --dir "$dir/sealed"
	await_dev sealed
	ca=$(sed -n 's/.*--cacert //p' "$dir/sealed.log" | head -n 1)
	tls=(--tls --cacert "$ca")
	values "$a" "$b" "$c" "${tls[@]}"
	has "$(cli "$a" GET k)" "this port speaks TLS"
	has "$(timeout --foreground 20 redis-cli --cluster check "127.0.0.1:$b" "${tls[@]}" </dev/null 2>&1)" "All 16384 slots covered"
	has "$("$SHOAL" ring status --at "127.0.0.1:$c" "${tls[@]}")" "settled"
	benchmark "$a" "${tls[@]}"
	benchmark "$b" --cluster "${tls[@]}"
	ends TERM sealed

	certify old
	certify new
	cp "$dir/old.crt" "$dir/tls.crt"
	cp "$dir/old.key" "$dir/tls.key"
	serve ta "$a" --tls-port "$b" --tls-cert-file "$dir/tls.crt" --tls-key-file "$dir/tls.key" --tls-auth-clients no
	await 10 "the node answers" answers "$b" --tls --cacert "$dir/old.ca" PING
	(
		for half in {1..600}; do
			exec {fd}<>"/dev/tcp/127.0.0.1/$b"
			((half % 2)) || printf '\x16\x03\x01\x02\x00\x01' >&"$fd"
		done
		is PONG "$b" --tls --cacert "$dir/old.ca" PING
		is PONG "$a" PING
	) || die "600 clients that say nothing keep others out"
	cp "$dir/new.crt" "$dir/tls.crt"
	cp "$dir/new.key" "$dir/tls.key"
	await 10 "the renewed certificate is shown" answers "$b" --tls --cacert "$dir/new.ca" PING
	lacks "$(cli "$b" --tls --cacert "$dir/old.ca" PING || true)" PONG
	ends TERM ta
	say "clients with TLS, a renewed certificate, and connections that say nothing"
}

# refuses runs shoal as it must not be run: an exit status that is not 0, and a last line that says why.
refuses() {
	local words=$1 status=0 out
	shift
	out=$(timeout --foreground 20 "$SHOAL" "$@" </dev/null 2>&1) || status=$?
	((status != 0 && status != 124)) || die "shoal $*: exit status $status: $out"
	has "$out" "$words"
	lacks "$out" "goroutine "
	[[ $(tail -n 1 <<<"$out") == "shoal: "*"$words"* ]] || die "the last line of shoal $* is not the reason: $out"
}

# check_refusals: what a cluster that runs does not take in.
check_refusals() {
	local peer=127.0.0.1:$(($1 + 10000)) flags=(--listen "127.0.0.1:$PORT" --cluster-secret-file "$dir/secret")
	refuses "the name \"sb\"" serve --name sb "${flags[@]}" --dir "$dir/other" --join "$peer"
	refuses "N=3" serve --name se "${flags[@]}" --dir "$dir/se" --join "$peer" --n 5
	refuses "in use" serve --name sa "${flags[@]}" --dir "$dir/sa"
}

check_flags() {
	local ok=(--name f --listen "127.0.0.1:$PORT" --dir "$dir/f")
	refuses "no command given"
	refuses "unknown command" bake
	refuses "unknown flag" serve "${ok[@]}" --bogus
	refuses "no such file" serve none.conf "${ok[@]}"
	refuses "--dir takes one value" serve "${ok[@]}" none.conf
	refuses "each needs --join" serve "${ok[@]}" --expect 3
	refuses "lists 4 nodes, but --expect is 3" serve "${ok[@]}" --expect 3 --join a:1,b:1,c:1,d:1
	refuses "is not a shoal data directory" serve --name f --listen "127.0.0.1:$PORT" --dir "$PWD/docs"
	refuses "init needs" init
	refuses "connection refused" init "127.0.0.1:$PORT"
	refuses "want always, one, everysec or no" serve "${ok[@]}" --appendfsync sometimes
	refuses "cannot be more than --n=3" serve "${ok[@]}" --n 3 --w 4
	refuses "--n must be at least 1" serve "${ok[@]}" --n 0
	refuses "deadline" serve "${ok[@]}" --deadline 1ms
	refuses "host:port" serve --name f --listen nowhere --dir "$dir/f"
	refuses "no such file" serve "${ok[@]}" --requirepass-file "$dir/none"
	refuses "set --tls-cert-file and --tls-key-file" serve "${ok[@]}" --tls-port 6380
	refuses "--tls-cluster \"perhaps\"" serve "${ok[@]}" --tls-cluster perhaps
	refuses "--nodes" dev --nodes 0
	refuses "--port" dev --port 0
	refuses "unexpected argument" dev now
	has "$("$SHOAL" help)" "Run one node"
	has "$("$SHOAL" serve --help 2>&1)" "--cluster-secret-file"
	say "wrong flags are refused"
}

# check_cut types the network partition demo of README.md.
check_cut() {
	local a=$PORT b=$((PORT + 3)) line port
	mkfifo "$dir/typed"
	TMPDIR=$dir/tmp input=$dir/typed spawn cut "$SHOAL" dev --nodes 4 --port "$a"
	exec 3>"$dir/typed"
	await_dev cut
	echo cut >&3
	await 5 "the network is cut" grep -q 'cut: network partition separates n1 and n2 from n3 and n4' "$dir/cut.log"
	# A write that is forwarded across the cut before the node has noticed it gets UNCERTAIN.
	halved() { cli "$1" INFO ring | grep -x ring_live:2 >/dev/null; }
	for port in $(seq "$a" "$b"); do await 10 "the node on $port notices the cut" halved "$port"; done
	is OK "$a" SET cart milk
	is OK "$b" SET cart bread
	is milk "$a" GET cart
	is 1 "$a" INCR visits
	is 1 "$b" INCR visits
	echo heal >&3
	seen() { [[ $(cli "$1" SIBLINGS cart) == 2 && $(cli "$1" GET visits) == 2 ]]; }
	await 10 "one side has what both wrote" seen "$a"
	await 10 "the other side, too" seen "$b"
	is bread "$a" GET cart
	line=$(quoted "$b" VGET cart)
	has "$line" '"bread"'
	has "$line" '"milk"'
	exec 3>&-
	ends INT cut
	say "both sides of a cut keep what they wrote"
}

# check_conf: the redis.conf that Debian ships starts a node, which changes it as redis-server would.
check_conf() {
	need redis-server redis-server
	local log=$dir/conf.log
	cp /etc/redis/redis.conf "$dir/redis.conf"
	spawn conf "$SHOAL" serve "$dir/redis.conf" --port "$PORT" --dir "$dir/conf"
	await 10 "the node answers" answers "$PORT" PING
	(($(grep -c level=WARN "$log") == 1)) || die "not one warning: $(<"$log")"
	has "$(<"$log")" "do not apply to shoal"
	is PONG "$PORT" -h ::1 PING
	is $'bind\n127.0.0.1 -::1\nport\n'"$PORT" "$PORT" CONFIG GET bind port
	is $'dir\n'"$dir/conf" "$PORT" CONFIG GET dir
	is OK "$PORT" CONFIG SET maxclients 500 requirepass "a word" slowlog-max-len 7
	is OK "$PORT" -a "a word" --no-auth-warning CONFIG REWRITE
	has "$(diff /etc/redis/redis.conf "$dir/redis.conf")" '> slowlog-max-len 7
'
	ends TERM conf
	spawn conf "$SHOAL" serve "$dir/redis.conf" --port "$PORT" --dir "$dir/conf"
	await 10 "the node answers" answers "$PORT" -a "a word" --no-auth-warning PING
	is $'maxclients\n500' "$PORT" -a "a word" --no-auth-warning CONFIG GET maxclients
	ends TERM conf
	say "Debian's redis.conf starts a node"
}

check_scripts() {
	local prefix=${TMPDIR:-/tmp}/shoal-ci-tools-redis-7.4.7 # shared with .ci/run; Debian's Redis is too old
	local server=${REDIS74:-$prefix/bin/redis-server}
	[[ -x $server ]] || micromamba create -y -q -p "$prefix" -c conda-forge redis-server=7.4.7 >&2 || die "cannot install Redis 7.4: set REDIS74"
	start_redis redis "$PORT" "$server" --appendonly no
	has "$("$server" --version)" "v=7.4."
	go test ./internal/script -count=1 -run TestRepliesAreThoseOfRedis -redis "127.0.0.1:$PORT" >"$dir/scripts.log" 2>&1 || die "scripts: $(head -c 4000 "$dir/scripts.log")"
	checks=$((checks + 1))
	go test ./internal/types -count=1 -run TestStreamsAnswerAsRedisDoes -redis "127.0.0.1:$PORT" >"$dir/streams.log" 2>&1 || die "streams: $(head -c 4000 "$dir/streams.log")"
	checks=$((checks + 1))
	ends TERM redis
	say "scripts and streams are answered as redis-server does"
}

check_flags
check_conf
check_scripts
check_dev
check_dev_keeps
check_tls
check_cut
check_serve
check_comeback
say "compatible: $checks checks, $SECONDS s"
