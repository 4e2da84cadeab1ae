# Shared by .ci/run and .ci/soak, which set LIMIT: the seconds after which they give up.

fail() {
	printf '\nFAILED after %d s: %s\n' "$SECONDS" "$*" >&2
	exit 1
}

# step runs a command and says how long it took. The command runs in a shell of its own and not behind ||, where
# bash would go on after an error in the middle of a function.
step() {
	local name=$1 from=$SECONDS status
	shift
	printf '\n=== %s\n' "$name"
	((SECONDS < LIMIT)) || fail "no time left for: $name"
	set +e
	(
		set -e
		"$@"
	)
	status=$?
	set -e
	((status == 0)) || fail "$name (exit $status, after $((SECONDS - from)) s)"
	printf -- '--- %s: %d s\n' "$name" $((SECONDS - from))
}

# bounded runs a program within what is left of the time, and ends its whole process group after it.
bounded() { timeout -k 10 $((LIMIT > SECONDS ? LIMIT - SECONDS : 1)) "$@"; }

# redis_programs installs redis-cli and redis-server, which tests use as stock client and as the measure.
redis_programs() {
	local missing=()
	command -v redis-cli >/dev/null || missing+=(redis-tools)
	command -v redis-server >/dev/null || missing+=(redis-server)
	if ((${#missing[@]} == 0)); then
		redis-cli --version
		return
	fi
	debian_packages "${missing[@]}"
}

# debian_packages installs packages that are missing. Only one call may run at a time.
debian_packages() {
	command -v apt-get >/dev/null || fail "$* missing, and there is no apt-get to install them"
	((EUID == 0)) || fail "$* missing, and installing them needs root"
	# RUNLEVEL=1 keeps the packages from starting a server, such as Redis on port 6379.
	export DEBIAN_FRONTEND=noninteractive RUNLEVEL=1
	bounded apt-get update || fail "apt-get update"
	bounded apt-get install -y --no-install-recommends "$@" || fail "cannot install $*"
}

tools=${TMPDIR:-/tmp}/shoal-ci-tools

# conda_program installs a pinned package of conda-forge into a directory, unless the program is there already.
# The package has the program's name, unless a fourth argument gives another.
conda_program() {
	local dir=$1 program=$2 version=$3 package=${4:-$2}
	[[ -x $dir/bin/$program ]] && return
	command -v micromamba >/dev/null || fail "there is no micromamba to install $program $version"
	bounded micromamba create -y -q -p "$dir" -c conda-forge "$package=$version"
}

# test/migration finds its servers through these variables, and Redis 7.0 on PATH.
export TEST_REDIS_74=$tools-redis-7.4.7/bin/redis-server TEST_REDIS_88=$tools-redis-8.8.0/bin/redis-server
export TEST_VALKEY=$tools-valkey-9.1.0/bin/valkey-server TEST_RCLONE=$tools-rclone-1.73.3/bin/rclone

# pinned_programs installs the newer servers, whose replies and file formats depend on their versions, and an S3 server.
pinned_programs() {
	conda_program "$tools-redis-7.4.7" redis-server 7.4.7
	conda_program "$tools-redis-8.8.0" redis-server 8.8.0
	conda_program "$tools-valkey-9.1.0" valkey-server 9.1.0
	conda_program "$tools-rclone-1.73.3" rclone 1.73.3
}

# container_programs installs what test/containers runs, and puts it on PATH. Debian's release fixes its own versions.
container_programs() {
	local missing=() package program version
	for package in aardvark-dns buildah ca-certificates catatonit containerd containernetworking-plugins crun iproute2 \
		iptables netavark openssl podman; do
		[[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
	done
	((${#missing[@]} == 0)) || debian_packages "${missing[@]}"
	for package in kube-apiserver:1.34.3:kubernetes-server kubelet:1.34.3:kubernetes-node kubectl:1.34.3:kubernetes-client \
		helm:4.2.0:kubernetes-helm etcd:3.4.16:etcd coredns:1.8.4:coredns docker-compose:5.5.1:docker-compose; do
		IFS=: read -r program version package <<<"$package"
		conda_program "$tools-$package-$version" "$program" "$version" "$package"
		PATH=$tools-$package-$version/bin:$PATH
	done
}
