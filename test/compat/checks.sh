# The assertions of run.sh, on top of test/launch/launch.sh. Each one counts in checks.

checks=0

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

# ends sends a signal to one process after the other, each of which must exit 0 within ten seconds.
ends() { # signal, names
	local signal=$1 name pid from status
	for name in "${@:2}"; do
		pid=${pids[$name]} from=$SECONDS status=0
		unset "pids[$name]"
		kill "-$signal" "$pid"
		await 10 "$name ends after SIG$signal" gone "$pid"
		wait "$pid" || status=$?
		((status == 0)) || die "after SIG$signal the exit status of $name is $status"
		say "ended by SIG$signal with status 0 in $((SECONDS - from)) s"
		checks=$((checks + 1))
	done
}
