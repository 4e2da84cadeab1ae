# One release with the default values, through the procedures of docs/install.md. The ledger writes through the Service.

test_chart() {
	describe=describe_pods
	start_kubernetes
	journal=$work/chart-journal
	ledger=("$work/bin/ledger")
	connection=(--at shoal.default.svc:6379 --password-file "$client_password")
	install_release "$previous/$chart"
	start_writer
	verify "chart: installed $previous_version"
	chart_upgrades
	chart_scales
	chart_forgets_a_removed_pod
	chart_changes_the_password
	chart_loses_a_volume
	chart_enlarges_the_volumes
	chart_restores_a_backup
	uninstall_release
}

chart_upgrades() {
	upgrade_release
	await_release 3
	prints "^(shoal:$version ?){3}$" of_pods '.spec.containers[0].image'
	await 60 "the feature level is raised" has_the_highest_feature_level
	verify "chart: upgraded to $version"
}

has_the_highest_feature_level() {
	local info
	info=$(at_service INFO ring)
	[[ $info =~ node_feature_level:([0-9]+) && $info == *$'\n'feature_level:${BASH_REMATCH[1]}$'\r'* ]]
}

chart_scales() {
	local before pod replicas
	before=$(of_pods .metadata.uid)
	add_volumes 2
	upgrade_release --set replicaCount=5
	await_release 5
	verify "chart: five pods"
	for replicas in 5 3; do
		quietly in_pod shoal-0 ring replicas "$replicas" --wait
		verify "chart: $replicas replicas"
	done
	for pod in shoal-4 shoal-3; do
		quietly in_pod shoal-0 ring leave "$pod" --wait
		quietly kubectl wait --for condition=Ready=false "pod/$pod" --timeout 2m
		verify "chart: $pod has left"
	done
	upgrade_release --set replicaCount=3
	quietly kubectl delete pvc data-shoal-3 data-shoal-4
	await_release 3
	prints "^$before$" of_pods .metadata.uid
	verify "chart: three pods again, none restarted"
}

# chart_forgets_a_removed_pod lowers replicaCount without ring leave, and loses the volume too.
chart_forgets_a_removed_pod() {
	add_volumes 1
	upgrade_release --set replicaCount=4
	await_release 4
	upgrade_release --set replicaCount=3
	quietly kubectl delete pvc data-shoal-3
	await 60 "shoal-3 is forgotten" in_pod shoal-0 ring forget shoal-3 --switched-off
	await_release 3
	verify "chart: a pod removed without leaving, and forgotten"
}

chart_changes_the_password() {
	local before uid
	before=$(of_pods .metadata.uid)
	rotate_password the-second-password ""
	for uid in $(of_pods .metadata.uid); do
		[[ $before != *$uid* ]] || die "a pod was not replaced"
	done
	verify "chart: a rollout with a new password"
}

chart_loses_a_volume() {
	local before
	before=$(volume_of data-shoal-1)
	add_volumes 1
	quietly kubectl delete pvc data-shoal-1 --wait=false
	quietly kubectl delete pod shoal-1
	await 120 "shoal-1 is created again" kubectl get pod shoal-1
	quietly kubectl wait --for condition=Ready pod/shoal-1 --timeout 5m
	await_release 3
	[[ $(volume_of data-shoal-1) != "$before" ]] || die "shoal-1 has its old volume"
	verify "chart: a lost volume"
}

volume_of() { kubectl get pvc "$1" -o 'jsonpath={.spec.volumeName}'; }

# chart_enlarges_the_volumes checks what Kubernetes accepts. No storage driver acts on the request.
chart_enlarges_the_volumes() {
	local before i
	before=$(of_pods .metadata.uid)
	for i in 0 1 2; do
		quietly kubectl patch pvc "data-shoal-$i" --patch '{"spec": {"resources": {"requests": {"storage": "16Gi"}}}}'
	done
	quietly kubectl delete statefulset shoal --cascade=orphan
	upgrade_release --set persistence.size=16Gi
	await_release 3
	prints 16Gi kubectl get statefulset shoal -o 'jsonpath={.spec.volumeClaimTemplates[0].spec.resources.requests}'
	prints "^$before$" of_pods .metadata.uid
	verify "chart: larger volumes, no pod restarted"
}

# chart_restores_a_backup loses the whole release. The new one takes a backup of its own before the restore.
chart_restores_a_backup() {
	local values=backup.enabled=true,backup.existingClaim=backups list name contents
	create_claim backups
	upgrade_release --set "$values"
	cp "$journal" "$journal-at-backup"
	quietly run_job shoal-backup
	verify "chart: a backup"
	stop_writer
	uninstall_release

	install_release "$chart" --set "$values"
	refuses 'is lost' check_journal "$journal-at-backup"
	quietly run_job shoal-backup
	list=$(run_job shoal-backup-list) || die "the list of backups: $list"
	name=$(grep -oE '[0-9-]{10}T[0-9.-]+Z' <<<"$list" | sort | sed -n 1p)
	upgrade_release --set "backup.restore.name=$name"
	prints Restored run_job shoal-restore
	refuses 'existed already' run_job shoal-restore
	upgrade_release --set 'backup.restore.extraArgs={--replace}'
	quietly run_job shoal-restore
	contents=$(check_journal "$journal-at-backup") || die "the restore"
	say "chart: a new release has restored $name: $contents"
}
