# A standalone release with TLS. The ledger finds the master through the Sentinel port of the Service.

test_sentinel() {
	local files=$work/sentinel file tls master
	# The master is named by its pod, whose old address the name server may give for 30 seconds after a restart.
	local longest_pause=45s
	describe=describe_pods
	start_kubernetes
	create_claim strong-backups
	install_release "$chart" --set standalone=true,sentinel.enabled=true,tls.enabled=true \
		--set backup.enabled=true,backup.existingClaim=strong-backups
	mkdir "$files"
	for file in ca.crt tls.crt tls.key; do secret_value shoal-crt "$file" >"$files/$file"; done
	cp "$client_password" "$files/password"
	tls=(--cacert "$files/ca.crt" --cert "$files/tls.crt" --key "$files/tls.key")
	journal=$files/journal
	ledger=("$work/bin/ledger")
	connection=(--at shoal.default.svc:26379 --master mymaster --password-file "$client_password"
		--sentinel-password-file "$files/password" "${tls[@]}")
	start_writer
	verify "sentinel: installed"

	master=$(at_service --tls "${tls[@]}" -p 26379 SENTINEL GET-MASTER-ADDR-BY-NAME mymaster | sed -n 1p)
	[[ $master == shoal-?.shoal-headless.default.svc ]] || die "the master is $master"
	quietly kubectl delete pod "${master%%.*}"
	await 120 "the pod is created again" kubectl get pod "${master%%.*}"
	await_release 3
	verify "sentinel: the master's pod deleted"

	rotate_password the-second-password "auth.sentinelPassword=$(<"$files/password")" --tls "${tls[@]}"
	verify "sentinel: a rollout with a new password for the data port"

	stop_writer
	quietly run_job shoal-backup
	prints OK at_service --tls "${tls[@]}" FLUSHALL
	refuses 'is lost' check_journal "$journal"
	quietly run_job shoal-restore
	start_writer
	verify "sentinel: restored after FLUSHALL"
	stop_writer
	uninstall_release
}
