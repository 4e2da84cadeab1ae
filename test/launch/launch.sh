# Starts real processes for test scripts, which source this file after set -euo pipefail.
#
# dir is a temporary directory for data and logs, or keep_dir if the script has set that. pids maps the name of each
# process that should be running to its ID. When the script exits, its background jobs are killed. After a failure the
# end of each log is shown, and dir is left.

dir=${keep_dir:-$(mktemp -d "${TMPDIR:-/tmp}/shoal-test.XXXXXX")}
mkdir -p "$dir"
dir=$(cd "$dir" && pwd)
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
declare -A pids=()

say() { printf '%s  %s\n' "$(date +%T)" "$*"; }
die() {
	say "FAILED: $*" >&2
	exit 1
}

cleanup() { # exit status
	local log
	trap - EXIT
	slay "${!pids[@]}"
	jobs -pr | xargs -r kill -KILL 2>/dev/null || true
	if (($1 != 0)); then
		for log in "$dir"/*.log; do
			[[ -f $log ]] || continue
			echo "---- last lines of $log"
			tail -n 25 "$log"
		done
		say "data and logs are left in $dir"
	elif [[ -z ${keep_dir:-} ]]; then
		rm -rf "$dir"
	fi
	exit "$1"
}
trap 'cleanup $?' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# ---- programs -------------------------------------------------------------------------------------------------------

# need installs a Debian package if its program is missing. RUNLEVEL=1 keeps the package from starting a server.
need() { # program, package
	local install=(env DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get install -y --no-install-recommends "$2")
	command -v "$1" >/dev/null && return
	command -v apt-get >/dev/null || die "$1 is missing, and there is no apt-get to install $2"
	((EUID == 0)) || die "$1 is missing, and installing $2 needs root"
	{ "${install[@]}" || { apt-get update && "${install[@]}"; }; } >&2 || die "cannot install $2"
	command -v "$1" >/dev/null || die "$1 is missing although $2 is installed"
}

# build_shoal builds the program, unless SHOAL names one.
build_shoal() { [[ -n ${SHOAL:-} ]] || go -C "$repository" build -o "${SHOAL:=$dir/shoal}" ./cmd/shoal; }

need_ports() {
	local port
	for port; do ! (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null || die "port $port is in use; set PORT"; done
}

# ---- processes ------------------------------------------------------------------------------------------------------

# spawn runs a program in the background, and appends its output to NAME.log. It reads the file in the variable input.
spawn() { # name, program, arguments
	"${@:2}" <"${input:-/dev/null}" >>"$dir/$1.log" 2>&1 &
	pids[$1]=$!
}

# slay kills processes at once with SIGKILL, and waits until they are gone.
slay() { # names
	local name victims=()
	for name; do
		victims+=("${pids[$name]}")
		unset "pids[$name]"
	done
	((${#victims[@]} > 0)) || return 0
	{
		kill -KILL "${victims[@]}" || true
		wait "${victims[@]}" || true
	} 2>/dev/null
}

gone() { ! kill -0 "$1" 2>/dev/null; }

# await waits until a command succeeds. It gives up early if a process in pids has exited.
await() { # seconds, what, command
	local end=$((SECONDS + $1)) name
	until "${@:3}"; do
		for name in "${!pids[@]}"; do ! gone "${pids[$name]}" || die "$name has exited before $2"; done
		((SECONDS < end)) || die "not in time: $2"
		sleep 0.1
	done
}

# ---- servers --------------------------------------------------------------------------------------------------------

# cli runs redis-cli for at most ten seconds. Its exit status does not tell errors: look at what it prints. With
# --foreground, timeout stays in the script's process group, so that a signal to the group ends both.
cli() { timeout --foreground 10 redis-cli -p "$@" </dev/null 2>&1 | tr -d '\r'; } # port, arguments

field() { cli "$1" INFO "$2" | sed -n "s/^$3://p" || true; } # port, section, name
says() { [[ $(cli "${@:2}") == *"$1"* ]]; }                  # text, port, arguments
answers() { [[ $(cli "$@") == PONG ]]; }                     # port, arguments that end with PING

# settled holds if a node sees so many nodes, has all its replicas in sync, and knows of no partition that moves.
settled() { # nodes, port, flags of redis-cli
	local ring
	ring=$(cli "${@:2}" INFO ring)
	grep -qx "ring_live:$1" <<<"$ring" && [[ $ring != *ring_moving:[1-9]* ]] &&
		[[ $(sed -n 's/^ring_replicas://p' <<<"$ring") == $(sed -n 's/^ring_replicas_whole://p' <<<"$ring") ]]
}

await_settled() { # seconds for each node, first port, nodes, flags of redis-cli
	local port
	for port in $(seq "$2" $(($2 + $3 - 1))); do
		await "$1" "the node on $port has settled" settled "$3" "$port" "${@:4}"
	done
}

# peers prints the default peer addresses of nodes on consecutive ports, as --join takes them.
peers() { seq -s, -f '127.0.0.1:%g' $(($1 + 10000)) $(($1 + 10000 + $2 - 1)); } # first port, nodes

# serve starts a node on the data directory of its name, and does not wait.
serve() { spawn "$1" "$SHOAL" serve --name "$1" --listen "127.0.0.1:$2" --dir "$dir/$1" "${@:3}"; } # name, port, flags

# founder starts, or starts again, the node nINDEX of a cluster on consecutive ports.
founder() { # index, first port, nodes, flags
	serve "n$1" $(($2 + $1)) --join "$(peers "$2" "$3")" --expect "$3" "${@:4}"
}

# start_cluster starts all founders, and waits until they have settled.
start_cluster() { # first port, nodes, flags
	local i
	for ((i = 0; i < $2; i++)); do founder "$i" "$@"; done
	await_settled 180 "$1" "$2"
}

await_dev() { await "${2:-20}" "shoal dev is ready" grep -qs Ctrl-C "$dir/$1.log"; } # name, seconds

# start_redis starts a server that takes no snapshots, and waits until it answers.
start_redis() { # name, port, program, arguments
	mkdir -p "$dir/$1"
	spawn "$1" "$3" --port "$2" --bind 127.0.0.1 --dir "$dir/$1" --save '' "${@:4}"
	await 60 "$1 answers" answers "$2" PING
}
