# The namespaces of run.sh. Its processes, networks, firewall rules and mounts end with its first process. No packet
# leaves, and the machine's files, cgroups and kernel settings are read-only, except for Go's build cache.

in_sandbox() { (($$ == 1)) && [[ -n ${CONTAINERS_SANDBOX:-} ]]; }

exec_in_sandbox() {
	CONTAINERS_SANDBOX=yes exec unshare --net --mount --pid --uts --ipc --propagation private --mount-proc \
		--fork --kill-child "$@"
}

prepare_sandbox() {
	in_sandbox || die "not in the sandbox"
	trap 'exit 130' INT # a namespace's first process ignores the signals that it does not handle
	trap 'exit 143' TERM HUP
	GOCACHE=$(go env GOCACHE)
	GOMODCACHE=$(go env GOMODCACHE)
	GOROOT=$(go env GOROOT)
	export GOCACHE GOMODCACHE GOROOT GOPROXY=off
	protect_machine
	mount -t tmpfs -o mode=755 tmpfs /run
	mount -t tmpfs tmpfs /dev/shm
	mkdir -p "$logs" "$work"/{bin,home,tmp}
	shadow /etc
	shadow /var
	mount --make-rshared / # among the namespaces of the containers; the link to the machine is cut already
	export HOME=$work/home TMPDIR=$work/tmp
	unset "${!XDG_@}" "${!DOCKER_@}" "${!CONTAINER_@}" "${!HELM_@}" "${!SHOAL_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
	hostname node
	use_name_server 127.0.0.1
	ip link set lo up
	echo 1 >/proc/sys/net/ipv4/ip_forward
}

protect_machine() {
	local target
	# crun refuses a machine that mounts cgroups of both versions.
	if mountpoint -q /sys/fs/cgroup/unified; then umount /sys/fs/cgroup/unified; fi
	mount --bind /proc/sys /proc/sys
	while read -r target; do
		[[ $target == /proc || $target == /dev || $target == /dev/* ]] || mount -o remount,bind,ro "$target"
	done < <(findmnt --list --noheadings --output TARGET)
	for target in /proc/sys/net "$GOCACHE"; do # the first belongs to the network namespace
		mount --bind "$target" "$target"
		mount -o remount,bind,rw "$target"
	done
}

# shadow makes a directory writable, and keeps the changes in memory.
shadow() {
	local layer=$work/layers$1
	mkdir -p "$layer"/{upper,work}
	mount -t overlay -o "lowerdir=$1,upperdir=$layer/upper,workdir=$layer/work" overlay "$1"
}

# use_name_server ADDRESS [LINE...] rewrites resolv.conf.
use_name_server() {
	rm -f /etc/resolv.conf # it may be a link
	printf '%s\n' "nameserver $1" "${@:2}" >/etc/resolv.conf
}
