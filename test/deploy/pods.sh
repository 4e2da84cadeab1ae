#!/usr/bin/env bash
# Imitates three pods of the Helm chart. Each has its own network namespace and address, the file system of the image, and the chart's
# configuration and secrets. At first they know each other by one DNS name only. They bootstrap a cluster, and all get new addresses twice, the
# second time each other's. Then they announce their own names, as in the chart, and are updated one by one; one loses its volume; and the cluster
# secret is rotated. Without any operator action they must remain one cluster with all data, in which every pod becomes ready.
#
# Then two of them act as two hosts with --r 1 --w 1: both keep working during a network partition, and have all writes afterwards.
# Finally the chart runs with tls.enabled and the certificates that it generates.
#
# Usage: test/deploy/pods.sh SHOAL CHECK      ./cmd/shoal, built without cgo, and test/deploy/check
# Needs root, iproute2, dnsmasq, redis-cli.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
shoal=$1 check=$2
dir=$(mktemp -d "${TMPDIR:-/tmp}/shoal-pods.XXXXXX")
net=shoal-pods-$$ # the namespace of the switch and the DNS server
declare -A pid=()
tls=() # of redis-cli

say() { printf '%s  %s\n' "$(date +%T)" "$*"; }
die() {
	say "FAILED: $*" >&2
	tail -n 20 "$dir"/*.log >&2
	exit 1
}
cleanup() {
	local status=$? p n
	trap - EXIT
	for p in "${pid[@]}"; do kill -KILL "$p" 2>/dev/null && wait "$p" 2>/dev/null || true; done
	for n in "$net" "$net-0" "$net-1" "$net-2"; do ip netns del "$n" 2>/dev/null || true; done
	rm -rf "$dir"
	exit "$status"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# await waits at most so many seconds until a command succeeds.
await() {
	local end=$((SECONDS + $1)) what=$2
	shift 2
	until "$@"; do
		((SECONDS < end)) || die "not in time: $what"
		sleep 0.2
	done
}

# names tells the DNS server where the pods live.
names() {
	local i
	for i in 0 1 2; do echo "10.77.0.${address[i]} shoal-headless shoal-$i.shoal-headless.default.svc"; done >"$dir/hosts"
	kill -HUP "${pid[dns]}"
}

# move gives a pod the address that it has by now, in the list.
move() {
	ip -n "$net-$1" addr flush dev eth0
	ip -n "$net-$1" addr add "10.77.0.${address[$1]}/24" dev eth0
}

# start runs a pod as Kubernetes runs the image.
start() {
	local i=$1 root=$dir/pod$1 words variables
	move "$i"
	mapfile -t words <"$root/args"
	mapfile -t variables < <(sed "s/POD/shoal-$i/; /$without/d" "$root/env")
	ip netns exec "$net-$i" sh -c 'mount --bind /proc "$0/proc" && exec "$@"' "$root" \
		env -i PATH="$PATH" SHOAL_DIR=/data SHOAL_REQUIREPASS_FILE=-/run/secrets/shoal-password \
		SHOAL_CLUSTER_SECRET_FILE=-/run/secrets/shoal-cluster-secret "${variables[@]}" \
		chroot --userspec=65532:65532 "$root" /usr/bin/shoal "${words[@]}" </dev/null >>"$dir/pod$i.log" 2>&1 &
	pid[$i]=$!
}

stop() {
	kill -TERM "${pid[$1]}"
	wait "${pid[$1]}" || die "pod $1 ends with status $?"
}

# cli asks a pod from another machine, as clients do.
cli() {
	local i=$1
	shift
	REDISCLI_AUTH=$(<"$dir/pod0/run/secrets/shoal-password") timeout 10 ip netns exec "$net" redis-cli -h "10.77.0.${address[i]}" "${tls[@]}" "$@" 2>&1 </dev/null
}

whole() {
	local ring i
	for i in 0 1 2; do
		ring=$(cli "$i" INFO ring | tr -d '\r')
		[[ $ring == *ring_members:3* && $ring == *ring_live:3* ]] || return 1
		[[ $(sed -n 's/^ring_replicas://p' <<<"$ring") == $(sed -n 's/^ring_replicas_whole://p' <<<"$ring") ]] || return 1
	done
}

# http prints the status code with which a pod answers a path.
http() {
	ip netns exec "$net" bash -c 'exec 3<>"/dev/tcp/$0/8080" && printf "GET %s HTTP/1.0\r\n\r\n" "$1" >&3 && read -r _ code _ <&3 && echo "$code"' \
		"10.77.0.${address[$1]}" "$2" 2>/dev/null
}

ready() { [[ $(http "$1" /readyz) == 200 ]]; }

# one checks that the three are one cluster with all keys.
one() {
	local i
	await 60 "$1: three members see each other" whole
	for i in 0 1 2; do
		await 60 "$1: pod $i is ready" ready "$i"
		[[ $(cli "$i" GET "key$i") == "value$i" && $(cli "$i" DBSIZE) == 3 ]] || die "$1: pod $i lacks keys"
	done
	say "$1: one cluster, all data"
}

ip netns add "$net"
ip -n "$net" link add switch type bridge
ip -n "$net" addr add 10.77.0.1/24 dev switch
ip -n "$net" link set switch up
"$check" pod deploy/helm/shoal "$dir/pod"
for i in 0 1 2; do
	ip netns add "$net-$i"
	ip -n "$net" link add "pod$i" type veth peer name eth0 netns "$net-$i"
	ip -n "$net" link set "pod$i" master switch up
	ip -n "$net-$i" link set lo up
	ip -n "$net-$i" link set eth0 up
	cp -r "$dir/pod" "$dir/pod$i"
	mkdir -p "$dir/pod$i"/{usr/bin,data,proc}
	chown 65532:65532 "$dir/pod$i/data"
	cp "$shoal" "$dir/pod$i/usr/bin/shoal"
	printf 'nameserver 10.77.0.1\n' >"$dir/pod$i/etc/resolv.conf"
done
chmod -R a+rX "$dir"
touch "$dir/hosts"
ip netns exec "$net" dnsmasq --keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --addn-hosts="$dir/hosts" --listen-address=10.77.0.1 \
	--bind-interfaces --user=root --pid-file= >"$dir/dns.log" 2>&1 &
pid[dns]=$!
listens() { [[ -n $(ip netns exec "$net" ss -Hlun sport = :53) ]]; }
await 10 "the DNS server listens" listens

without=ANNOUNCE
address=(11 12 13)
for i in 0 1 2; do start "$i"; done
names # pods have no names before they run
await 60 "three pods found a cluster" whole
for i in 0 1 2; do [[ $(cli "$i" SET "key$i" "value$i") == OK ]] || die "SET"; done
one "bootstrapped"
[[ $(http 0 /debug/pprof/) == 404 ]] || die "the profiler is served"

for i in 0 1 2; do stop "$i"; done
address=(21 22 23)
for i in 0 1 2; do start "$i"; done
names
one "all have new addresses"

for i in 0 1 2; do stop "$i"; done
address=(22 23 21)
for i in 0 1 2; do start "$i"; done
names
one "each has the address of another"

without=nothing
for i in 0 1 2; do # a rolling update
	stop "$i"
	address[i]=$((31 + i))
	start "$i"
	names
	one "pod $i moved, the others went on"
done

address=(61 62 63)
for i in 0 1 2; do move "$i"; done
names
linked() { # by connections between the new addresses, of which each pod has two
	local i
	for i in 0 1 2; do (($(ip netns exec "$net-$i" ss -Htn state established | grep -c '10\.77\.0\.6.*10\.77\.0\.6.*:16379\|10\.77\.0\.6.*:16379.*10\.77\.0\.6') >= 2)) || return 1; done
}
await 60 "the nodes find each other at new addresses" linked
one "all moved while they ran"

stop 1
rm -rf "${dir:?}/pod1/data"
install -d -o 65532 -g 65532 "$dir/pod1/data"
address[1]=41
start 1
names
one "pod 1 lost its volume"

password=$(<"$dir/pod0/run/secrets/shoal-password") old=$(<"$dir/pod0/run/secrets/shoal-cluster-secret") new=the-next-cluster-secret-0123456789
for step in "$old,$new" "$new,$old" "$new,"; do
	rm -rf "$dir/pod/run/secrets"
	"$check" pod deploy/helm/shoal "$dir/pod" "auth.password=$password" "auth.clusterSecret=${step%,*}" "auth.clusterSecretAccept=${step#*,}"
	chmod -R a+rX "$dir/pod"
	for i in 0 1 2; do
		stop "$i"
		rm -rf "$dir/pod$i/run/secrets"
		cp -a "$dir/pod/run/secrets" "$dir/pod$i/run"
		start "$i"
		one "pod $i took a step of the secret's rotation"
	done
done
for i in 0 1 2; do stop "$i"; done

both() { [[ $(cli 0 INFO ring) == *ring_live:2* && $(cli 1 INFO ring) == *ring_live:2* ]]; }
near() { # a client on the host itself
	local i=$1
	shift
	REDISCLI_AUTH=$(<"$dir/pod0/run/secrets/shoal-password") timeout 10 ip netns exec "$net-$i" redis-cli "$@" 2>&1 </dev/null
}
alone() { [[ $(near "$1" INFO ring) == *ring_live:1* ]]; } # before a host has noticed, a write may be answered -UNCERTAIN
equal() { [[ $(near 0 GET hits) == 2 && $(near 1 GET hits) == 2 && $(near 0 SMEMBERS who | sort | tr '\n' ' ') == "left right " && $(near 1 SCARD who) == 2 ]]; }
address=(51 52 99)
for i in 0 1; do
	rm -rf "${dir:?}/pod$i/data"
	install -d -o 65532 -g 65532 "$dir/pod$i/data"
	printf '%s\n' serve --join shoal-0.shoal-headless.default.svc,shoal-1.shoal-headless.default.svc --expect 2 --r 1 --w 1 >"$dir/pod$i/args"
	start "$i"
done
names
await 30 "two hosts found a cluster" both
ip -n "$net" link set pod1 down
await 10 "left notices" alone 0
await 10 "right notices" alone 1
answers=$(near 0 INCR hits; near 1 INCR hits; near 0 SADD who left; near 1 SADD who right)
[[ $answers == $'1\n1\n1\n1' ]] || die "hosts that are alone answer $answers"
ip -n "$net" link set pod1 up
await 30 "both have what each wrote" equal
say "two hosts went on alone, and have everything afterwards"
for i in 0 1; do stop "$i"; done

"$check" pod deploy/helm/shoal "$dir/pod" tls.enabled=true
chmod -R a+rX "$dir/pod"
address=(71 72 73)
ca=$dir/pod/run/certificates
for i in 0 1 2; do
	rm -rf "${dir:?}/pod$i/data"
	install -d -o 65532 -g 65532 "$dir/pod$i/data"
	cp -r "$dir/pod/." "$dir/pod$i"
	start "$i"
done
names
tls=(--tls --cacert "$ca/ca.crt" --cert "$ca/tls.crt" --key "$ca/tls.key" --sni shoal.default.svc)
await 60 "three pods found a cluster with TLS" whole
for i in 0 1 2; do [[ $(cli "$i" SET "key$i" "value$i") == OK ]] || die "SET"; done
one "with TLS"
told=$(cli 0 CLUSTER SLOTS)
openssl verify -CAfile "$ca/ca.crt" -verify_hostname shoal-2.shoal-headless.default.svc "$ca/tls.crt" >"$dir/verify.log" 2>&1 || die "the certificate is not for the names that clients are told"
[[ $told == *shoal-2.shoal-headless.default.svc*6379* ]] || die "clients are told other names than the certificate's: $told"
mapfile -t variables < <(sed "s/POD/shoal-1/" "$dir/pod1/env")
ring=$(ip netns exec "$net-1" env -i PATH="$PATH" "${variables[@]}" SHOAL_REQUIREPASS_FILE=/run/secrets/shoal-password chroot "$dir/pod1" /usr/bin/shoal ring status 2>&1) || die "shoal ring in a pod: $ring"
tls=()
[[ $(cli 0 PING) != PONG ]] || die "a client without TLS is let in"
say "certificates are for the names that clients are told, and nobody is let in without TLS"
for i in 0 1 2; do stop "$i"; done
