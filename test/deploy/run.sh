#!/usr/bin/env bash
# Everything in deploy/ that one machine can try:
#
#   packages  made by deploy/package.sh; the deb installed into an empty Debian, started there as the service starts it, and removed; what the
#             rpm holds
#   unit      the systemd units verified, and systemd told when the node is ready
#   docker    Dockerfile and compose.yaml read as Docker reads them
#   chart     rendered with several values and read as strictly as Kubernetes' types are written; and run: see pods.sh
#
# test/containers/run.sh builds the image, and runs compose.yaml and the chart in a cluster.
#
# Usage: test/deploy/run.sh      (needs root and Debian; installs with apt-get what is missing, else FAILS)
# Settings, from the environment: PORT=7901  a port for clients; peers listen 10000 higher
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
PORT=${PORT:-7901}
dir=$(mktemp -d "${TMPDIR:-/tmp}/shoal-deploy.XXXXXX")
pids=()

say() { printf '%s  %s\n' "$(date +%T)" "$*"; }
die() {
	say "FAILED: $*" >&2
	tail -n 20 "$dir"/*.log >&2 || true
	exit 1
}
cleanup() {
	local status=$? pid
	trap - EXIT
	for pid in "${pids[@]}"; do kill -KILL "$pid" 2>/dev/null && wait "$pid" 2>/dev/null || true; done
	umount "$dir/root/proc" 2>/dev/null || true
	rm -rf --one-file-system "$dir"
	exit "$status"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

need() {
	local missing=() pair
	for pair in "$@"; do command -v "${pair%:*}" >/dev/null || missing+=("${pair#*:}"); done
	((${#missing[@]})) || return 0
	((EUID == 0)) || die "${missing[*]} missing, and installing them needs root"
	DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get install -y --no-install-recommends "${missing[@]}" >&2 || die "cannot install ${missing[*]}"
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

answers() { [[ $(redis-cli -p "$PORT" PING 2>&1) == PONG ]]; }

check_deb() {
	local root=$dir/root deb=(dist/*.deb)
	debootstrap --variant=minbase bookworm "$root" >"$dir/debootstrap.log" 2>&1 || die "debootstrap: $(tail -n 5 "$dir/debootstrap.log")"
	cp "${deb[0]}" "$root/shoal.deb"
	inside() { chroot "$root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"; }
	inside dpkg -i /shoal.deb >"$dir/dpkg.log" 2>&1 || die "dpkg -i: $(<"$dir/dpkg.log")"
	[[ $(inside shoal --version) == "shoal $(dpkg-deb -f "${deb[0]}" Version)" ]] || die "the deb's version is not the program's: $(inside shoal --version)"
	[[ $(inside stat -c %U:%a /etc/shoal/shoal.conf) == shoal:640 ]] || die "another user's, or another mode: $(inside ls -l /etc/shoal)"
	inside bash -c 'set -e; for f in /usr/share/man/man1/shoal-serve.1.gz /usr/lib/systemd/system/shoal.service /usr/share/bash-completion/completions/shoal; do test -s $f; done'
	mount -t proc proc "$root/proc"
	inside install -d -o shoal -g shoal /var/lib/shoal # systemd does this
	inside runuser -u shoal -- shoal serve /etc/shoal/shoal.conf --port "$PORT" </dev/null >"$dir/deb.log" 2>&1 &
	pids+=($!)
	await 20 "the installed program serves" answers
	inside install -d -o shoal -g shoal /var/lib/shoal-backups # systemd does this
	inside runuser -u shoal -- shoal backup --at "127.0.0.1:$PORT" $(sed -n 's/^BACKUP_[A-Z]*=//p' "$root/etc/shoal/backup.env") \
		>"$dir/backup.log" 2>&1 || die "a backup with the packaged settings fails"
	redis-cli -p "$PORT" SHUTDOWN >/dev/null 2>&1 || true
	wait "${pids[-1]}" || die "it ends with status $?: $(<"$dir/deb.log")"
	inside dpkg --purge shoal >"$dir/dpkg.log" 2>&1 || die "dpkg --purge: $(<"$dir/dpkg.log")"
	[[ -d $root/var/lib/shoal && ! -e $root/usr/bin/shoal ]] || die "purging left the program, or took the data"
	say "the deb works in an empty Debian"
}

check_rpm() {
	local list rpm=(dist/*.rpm) file
	list=$(rpm -qpl "${rpm[0]}")
	for file in /usr/bin/shoal /etc/shoal/shoal.conf /usr/lib/systemd/system/shoal.service /usr/share/man/man1/shoal.1.gz \
		/etc/shoal/backup.env /usr/lib/systemd/system/shoal-backup.{service,timer}; do
		[[ $'\n'$list$'\n' == *$'\n'$file$'\n'* ]] || die "the rpm lacks $file: $list"
	done
	say "the rpm holds what it should (it was not installed)"
}

check_timer() {
	local out unit=$dir/shoal-backup.service
	sed "s#/usr/bin/shoal#$PWD/dist/build/shoal#" deploy/systemd/shoal-backup.service >"$unit"
	cp deploy/systemd/shoal-backup.timer "$dir"
	out=$(systemd-analyze verify --man=no "$unit" "$dir/shoal-backup.timer" 2>&1) || die "systemd-analyze: $out"
	[[ -z $out ]] || die "systemd-analyze: $out"
	out=$(systemd-analyze security --offline=true --threshold=30 "$unit" 2>&1) || die "the backup unit is too open: $out"
	say "the backup timer and its unit are in order"
}

check_unit() {
	local out unit=$dir/shoal.service
	sed "s#/usr/bin/shoal#$PWD/dist/build/shoal#" deploy/systemd/shoal.service >"$unit"
	out=$(systemd-analyze verify --man=no "$unit" 2>&1) || die "systemd-analyze: $out"
	[[ -z $out ]] || die "systemd-analyze: $out"
	out=$(systemd-analyze security --offline=true --threshold=30 "$unit" 2>&1) || die "the unit leaves more open than it did: $out"
	socat -u "UNIX-RECV:$dir/notify" "CREATE:$dir/told" &
	pids+=($!)
	await 5 "socat listens" test -S "$dir/notify"
	NOTIFY_SOCKET=$dir/notify dist/build/shoal serve --port "$PORT" --bind 127.0.0.1 --dir "$dir/unit" </dev/null >"$dir/unit.log" 2>&1 &
	pids+=($!)
	await 20 "systemd is told that the node is ready" grep -q READY=1 "$dir/told"
	kill -TERM "${pids[-1]}"
	wait "${pids[-1]}" || die "it ends with status $?"
	await 5 "systemd is told that the node stops" grep -q STOPPING=1 "$dir/told"
	say "the unit is in order: $(tail -n 1 <<<"$(systemd-analyze security --offline=true "$unit" 2>&1)")"
}

check_chart() {
	local values
	(cd test/deploy/check && go build -o "$dir/check" .)
	"$dir/check" docker deploy || die "the image or the compose file"
	say "Dockerfile and compose.yaml are read without a warning"
	while read -r -a values; do
		"$dir/check" chart deploy/helm/shoal "${values[@]}" >"$dir/manifests" || die "the chart with ${values[*]}"
	done <<-'E'

		auth.enabled=false persistence.enabled=false pdb.create=false
		auth.existingSecret=mine replicaCount=5 serviceAccount.create=false service.annotations.a=b image.registry=r.example image.tag=1
		metrics.serviceMonitor.enabled=true metrics.prometheusRule.enabled=true persistence.storageClass=- podLabels.a=b podAnnotations.a=b resources.limits.memory=1Gi
		tls.enabled=true tls.existingSecret=mine tls.authClients=false tls.cluster=optional auth.enabled=false
		commonConfiguration=maxmemory=1gb priorityClassName=x nodeSelector.a=b image.digest=sha256:0 image.pullSecrets[0].name=x image.pullSecrets[1]=y
		auth.password=12345678 auth.clusterSecretAccept=next podLabels.a=1 podAnnotations.a=true extraEnvVars[0].name=A extraEnvVars[0].value=1
		backup.enabled=true backup.destination=s3://bucket/a backup.existingSecret=aws backup.timeZone=UTC backup.extraArgs[0]=--users tls.enabled=true image.pullSecrets[0]=x
		standalone=true sentinel.enabled=true sentinel.masterSet=orders sentinel.port=5000 tls.enabled=true
		backup.enabled=true backup.existingClaim=mine backup.keep=0 backup.podLabels.a=1 backup.podAnnotations.a=true auth.enabled=false nodeSelector.a=b
	E
	say "the chart renders, and Kubernetes' types know each field"
	bash test/deploy/pods.sh dist/build/shoal "$dir/check"
}

need redis-cli:redis-tools debootstrap:debootstrap rpm:rpm socat:socat dnsmasq:dnsmasq-base ip:iproute2 systemd-analyze:systemd
rm -rf dist
bash deploy/package.sh >/dev/null
say "made $(cd dist && ls -- *.deb *.rpm | tr '\n' ' ')"
check_rpm
check_unit
check_timer
check_chart
check_deb
say "deploy/ is in order, $SECONDS s"
