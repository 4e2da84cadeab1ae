# What the checks of run.sh are made of; it is read by that. It wants dir, pids and checks.

say() { printf '%s  %s\n' "$(date +%T)" "$*"; }
die() {
	say "FAILED: $*" >&2
	exit 1
}

cleanup() {
	local status=$? pid log
	trap - EXIT
	for pid in "${pids[@]}"; do
		if kill -KILL "$pid" 2>/dev/null; then wait "$pid" 2>/dev/null || true; fi
	done
	if ((status == 0)); then
		rm -rf "$dir"
	else
		for log in "$dir"/*.log; do
			[[ -f $log ]] || continue
			echo "---- last lines of $log"
			tail -n 20 "$log"
		done
		say "data and logs are left in $dir"
	fi
	exit "$status"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# need fails when a program is missing and cannot be installed.
need() {
	command -v "$1" >/dev/null && return
	command -v apt-get >/dev/null || die "$1 is missing, and there is no apt-get to install $2"
	((EUID == 0)) || die "$1 is missing, and installing $2 needs root"
	DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get install -y --no-install-recommends "$2" >&2 || die "cannot install $2"
	command -v "$1" >/dev/null || die "$1 is missing although $2 is installed"
}

# cli runs redis-cli on a port, for at most ten seconds. Its exit status does not tell errors: look at what it prints.
cli() {
	local port=$1
	shift
	timeout --foreground 10 redis-cli -p "$port" "$@" </dev/null 2>&1 | tr -d '\r'
}

# is checks that a command on a port prints exactly this.
is() {
	local expected=$1 got
	shift
	got=$(cli "$@") || die "redis-cli -p $*: exit $?: $got"
	[[ $got == "$expected" ]] || die "redis-cli -p $* prints '$got', expected '$expected'"
	checks=$((checks + 1))
}

# has checks that a text has a line, or part of one.
has() {
	[[ $1 == *"$2"* ]] || die "'$2' is not in: $1"
	checks=$((checks + 1))
}

# lacks checks that a text does not hold a word.
lacks() {
	[[ $1 != *"$2"* ]] || die "'$2' is in: $1"
	checks=$((checks + 1))
}

# await waits at most so many seconds until a command succeeds.
await() {
	local end=$((SECONDS + $1)) what=$2
	shift 2
	until "$@"; do
		((SECONDS < end)) || die "not in time: $what"
		sleep 0.1
	done
}

gone() { ! kill -0 "$1" 2>/dev/null; }
expects() { [[ $(cli "$@" 2>/dev/null) == *"LOADING waiting for all 3 nodes"* ]]; }
answers() { [[ $(cli "$@" 2>/dev/null) == PONG ]]; }

# settled: the node sees three, and all its replicas may answer.
settled() {
	local ring
	ring=$(cli "$@" INFO ring)
	[[ $ring == *ring_live:3* && $ring == *ring_moving:0* ]] || return 1
	[[ $(sed -n 's/^ring_replicas://p' <<<"$ring") == $(sed -n 's/^ring_replicas_whole://p' <<<"$ring") ]]
}

# ends sends a signal to a process, which must exit 0 within ten seconds.
ends() {
	local pid=$1 signal=$2 from=$SECONDS status=0
	kill "-$signal" "$pid"
	await 10 "process $pid ends after SIG$signal" gone "$pid"
	wait "$pid" || status=$?
	((status == 0)) || die "after SIG$signal the exit status is $status"
	say "ended by SIG$signal with status 0 in $((SECONDS - from)) s"
	checks=$((checks + 1))
}
