# podman stands in for Docker. Containers run without cgroups, so resource limits have no effect.

configure_podman() {
	mkdir -p /etc/containers
	cat >/etc/containers/storage.conf <<-END
		[storage]
		driver = "vfs"
		graphroot = "$work/podman/storage"
		runroot = "$work/podman/run"
	END
	cat >/etc/containers/containers.conf <<-END
		[containers]
		cgroups = "disabled"
		default_ulimits = []
		log_driver = "k8s-file"
		[network]
		network_backend = "netavark"
		[engine]
		runtime = "crun"
		cgroup_manager = "cgroupfs"
		events_logger = "file"
	END
	export DISABLE_HC_SYSTEMD=true # no timer runs the health checks, so the tests do
}

# serve_docker_api lets Compose use podman.
serve_docker_api() {
	export DOCKER_HOST=unix://$work/podman.sock
	background podman system service --time 0 "$DOCKER_HOST"
	await 30 "podman listens" test -S "$work/podman.sock"
}

# deny_unknown_names stands in for the machine's name server. podman's own forwards the name of a removed container to
# it, and answers nobody while it waits.
deny_unknown_names() {
	cat >"$work/Corefile" <<-END
		. {
		  bind 127.0.0.1
		  template ANY ANY {
		    rcode NXDOMAIN
		  }
		}
	END
	background coredns -conf "$work/Corefile"
	use_name_server 127.0.0.1
}

# pin_gateway NETWORK fixes the hardware address of a network's bridge. It would follow the containers that come and go,
# and cut the others off from their name server until their ARP entries expire.
pin_gateway() {
	local bridge address
	bridge=$(podman network inspect --format '{{.NetworkInterface}}' "$1")
	read -r _ _ address _ < <(ip -brief link show "$bridge")
	ip link set "$bridge" address "$address"
}

await_healthy() {
	local container
	for container; do await 90 "$container is healthy" podman healthcheck run "$container"; done
}

describe_containers() {
	local container
	podman ps --all
	for container in $(podman ps --all --format '{{.Names}}'); do
		echo "==> $container <=="
		podman logs --tail 15 "$container"
	done
}
