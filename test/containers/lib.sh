# What all parts of run.sh share: messages, waiting, and the client that checks acknowledged writes.

# work is in the sandbox's memory.
work=/run/test
logs=$work/logs

say() { printf '%s %4d s  %s\n' "$(date +%T)" "$SECONDS" "$*"; }

die() {
	say "FAILED: $*" >&2
	exit 1
}

# A part names a function here that describes its containers.
describe=true

show_logs_after_failure() {
	local status=$?
	((status != 0)) || return 0
	tail -n 8 "$logs"/* 2>&1 | cut -c 1-300 >&2 || true
	"$describe" >&2 || true
	exit "$status"
}

# background PROGRAM ARGUMENT... runs a program until the sandbox ends.
background() { "$@" >>"$logs/$1" 2>&1 & }

# await SECONDS WHAT COMMAND... repeats a command until it succeeds.
await() {
	local end=$((SECONDS + $1)) what=$2 out
	shift 2
	until out=$("$@" 2>&1); do
		((SECONDS < end)) || die "not in time: $what: $out"
		sleep 1
	done
}

# quietly shows the output of a command only if it fails.
quietly() {
	local out
	out=$("$@" 2>&1) || die "$*: $out"
}

# prints PATTERN COMMAND... succeeds if the command does, with output that matches a regular expression.
prints() {
	local pattern=$1 out status=0
	shift
	out=$("$@" 2>&1) || status=$?
	((status == 0)) && [[ $out =~ $pattern ]] && return
	printf 'want %s, got status %d: %s\n' "$pattern" "$status" "$out"
	return 1
}

# refuses PATTERN COMMAND... succeeds if the command fails, with output that matches a regular expression.
refuses() {
	local pattern=$1 out status=0
	shift
	out=$("$@" 2>&1) || status=$?
	((status != 0)) && [[ $out =~ $pattern ]] && return
	printf 'want a failure with %s, got status %d: %s\n' "$pattern" "$status" "$out"
	return 1
}

# A part sets the ledger's journal, its flags for the connection, and the words of a command that runs it.
journal=
connection=()
ledger=("$work/bin/ledger")
longest_pause=20s

start_writer() {
	period_began=$(date +%s%3N)
	"${ledger[@]}" write --journal "$journal" "${connection[@]}" >>"$logs/writer" 2>&1 &
	writer=$!
	await 60 "the first write" writer_is_served
	period_began=$(date +%s%3N)
}

stop_writer() {
	kill -TERM "$writer"
	wait "$writer" || die "the writer ended with status $?"
}

# writer_is_served succeeds if the next half second of the journal ends with an acknowledgement.
writer_is_served() {
	local before
	before=$(wc -l <"$journal")
	sleep 0.5
	tail -n "+$((before + 1))" "$journal" | tail -n 1 | prints '"(stored|deleted)"' cat
}

check_journal() { "${ledger[@]}" check --journal "$1" "${connection[@]}"; }

# verify ends a step. The writer must have been served since the last one, and all its acknowledged writes must be there.
verify() {
	local service contents
	sleep 2 # some more writes
	await 60 "$1: the writer is served" writer_is_served
	service=$("$work/bin/ledger" pause --journal "$journal" --since "$period_began" --limit "$longest_pause") ||
		die "$1"
	period_began=$(date +%s%3N)
	contents=$(check_journal "$journal") || die "$1"
	say "$1: $service; $contents"
}

# replace_file changes a file that another process reads.
replace_file() {
	printf %s "$2" >"$1.new"
	mv "$1.new" "$1"
}
