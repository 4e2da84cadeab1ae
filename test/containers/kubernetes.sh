# A Kubernetes cluster of one machine in the sandbox: the control plane, a kubelet with containerd, kube-proxy and CoreDNS.
# Pods run without cgroups, and their volumes are directories.

kubernetes=$work/kubernetes
node_address=10.200.0.1
pod_network=10.200.0.0/24
service_network=10.201.0.0/24

# start_kubernetes does nothing if the cluster runs.
start_kubernetes() {
	[[ ! -d $kubernetes ]] || return 0
	mkdir "$kubernetes"
	export KUBECONFIG=$kubernetes/config
	ip link add pods address 02:00:00:00:00:01 type bridge
	ip address add "$node_address/24" dev pods
	ip link set pods up
	ip route add "$service_network" dev pods
	start_containerd
	start_control_plane
	start_node
	start_dns
	kubectl apply -f - >/dev/null <<-END
		{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner,
		  allowVolumeExpansion: true,
		  metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}}
	END
	say "Kubernetes runs: $(kubelet --version)"
}

start_containerd() {
	local image
	mkdir "$kubernetes/cni"
	cat >"$kubernetes/cni/pods.conflist" <<-END
		{"cniVersion": "1.0.0", "name": "pods", "plugins": [{
		  "type": "bridge", "bridge": "pods", "hairpinMode": true,
		  "ipam": {"type": "host-local", "subnet": "$pod_network", "routes": [{"dst": "0.0.0.0/0", "gw": "$node_address"}]}
		}]}
	END
	printf '#!/bin/sh\nexec crun --cgroup-manager disabled "$@"\n' >"$work/bin/crun-without-cgroups"
	chmod +x "$work/bin/crun-without-cgroups"
	cat >"$kubernetes/containerd.toml" <<-END
		version = 2
		root = "$kubernetes/containerd"
		disabled_plugins = ["io.containerd.internal.v1.opt"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "localhost/pause:1"
		disable_apparmor = true
		disable_cgroup = true
		restrict_oom_score_adj = true
		cni.bin_dir = "/usr/lib/cni"
		cni.conf_dir = "$kubernetes/cni"
		containerd.snapshotter = "native"
		containerd.runtimes.runc.runtime_type = "io.containerd.runc.v2"
		containerd.runtimes.runc.options.BinaryName = "$work/bin/crun-without-cgroups"
	END
	background containerd --config "$kubernetes/containerd.toml"
	await 60 "containerd answers" ctr version
	for image in localhost/pause:1 "$repository:$previous_version" "$repository:$version"; do
		quietly buildah push "$image" "docker-archive:$kubernetes/image.tar:$image"
		quietly ctr --namespace k8s.io images import --snapshotter native "$kubernetes/image.tar"
		rm "$kubernetes/image.tar"
	done
}

start_control_plane() {
	local token key=$kubernetes/accounts.key
	token=$(openssl rand -hex 16)
	echo "$token,admin,admin,system:masters" >"$kubernetes/tokens.csv"
	quietly openssl genrsa -out "$key" 2048
	cat >"$KUBECONFIG" <<-END
		apiVersion: v1
		kind: Config
		current-context: test
		contexts: [{name: test, context: {cluster: test, user: admin}}]
		users: [{name: admin, user: {token: "$token"}}]
		clusters:
		- name: test
		  cluster: {server: "https://$node_address:6443", certificate-authority: $kubernetes/certificates/apiserver.crt}
	END
	chmod 600 "$KUBECONFIG"
	background etcd --data-dir "$kubernetes/etcd"
	background kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$node_address" \
		--cert-dir "$kubernetes/certificates" --token-auth-file "$kubernetes/tokens.csv" --authorization-mode RBAC \
		--service-account-issuer https://kubernetes.default.svc --service-account-key-file "$key" \
		--service-account-signing-key-file "$key" --service-cluster-ip-range "$service_network" \
		--kubelet-preferred-address-types InternalIP --watch-cache=false # the cache needs a later etcd
	await 300 "the API server is ready" kubectl get --raw /readyz
	background kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
		--flex-volume-plugin-dir "$kubernetes/plugins" \
		--pvclaimbinder-sync-period 2s
	background kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
}

start_node() {
	local setting file
	# The kubelet insists on these kernel settings, which belong to the whole machine. It gets files that show them.
	for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
		kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
		file=$(mktemp -p "$kubernetes")
		echo "${setting#*=}" >"$file"
		mount --bind "$file" "/proc/sys/${setting%=*}"
	done
	cat >"$kubernetes/kubelet.yaml" <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		featureGates: {KubeletInUserNamespace: true} # it then tolerates limits that it cannot raise
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		clusterDNS: [$node_address]
		clusterDomain: cluster.local
		resolvConf: ""
		volumePluginDir: $kubernetes/plugins
		cgroupsPerQOS: false
		enforceNodeAllocatable: []
		failCgroupV1: false
		failSwapOn: false
		oomScoreAdj: 0
		localStorageCapacityIsolation: false
		imageGCHighThresholdPercent: 100
		evictionHard: {memory.available: 1Mi}
	END
	background kubelet --config "$kubernetes/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "$node_address" \
		--root-dir "$kubernetes/kubelet"
	background kube-proxy --kubeconfig "$KUBECONFIG" --cluster-cidr "$pod_network" --oom-score-adj 0 \
		--conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
	await 180 "the kubelet is ready" kubectl wait --for condition=Ready node/node
	await 120 "the default service account exists" kubectl get serviceaccount default
}

# start_dns caches names for 30 seconds, as most clusters do.
start_dns() {
	cat >"$kubernetes/Corefile" <<-END
		cluster.local {
		  bind $node_address
		  kubernetes cluster.local {
		    kubeconfig $KUBECONFIG test
		    ttl 30
		  }
		  cache 30
		}
	END
	background coredns -conf "$kubernetes/Corefile"
	use_name_server "$node_address" "search cluster.local" "options ndots:5"
	await 120 "Services have names" getent hosts kubernetes.default.svc
}

# add_volumes COUNT offers new, empty volumes. Each serves one claim and is never used again.
add_volumes() {
	local i dir
	for ((i = 0; i < $1; i++)); do
		dir=$(mktemp -d "$kubernetes/volume-XXXXXXXX")
		chmod 755 "$dir"
		cat <<-END
			---
			{apiVersion: v1, kind: PersistentVolume, metadata: {generateName: volume-}, spec: {
			  storageClassName: local, capacity: {storage: 8Gi}, accessModes: [ReadWriteOnce], local: {path: $dir},
			  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
			    {key: kubernetes.io/hostname, operator: In, values: [node]}]}]}}}}
		END
	done | kubectl create -f - >/dev/null
}

describe_pods() {
	local pod
	kubectl get pods,pvc,jobs -o wide
	kubectl get events --field-selector type=Warning --sort-by .lastTimestamp | tail -n 15
	for pod in $(kubectl get pods -o name); do
		echo "==> $pod <=="
		kubectl logs --tail 20 "$pod"
	done
}
