# Commands for the release shoal in the cluster of kubernetes.sh.

chart=deploy/helm/shoal
client_password=$work/client-password # the one that the ledger sends

# install_release CHART [FLAG...] installs three nodes on new volumes.
install_release() {
	add_volumes 3
	quietly helm install shoal "$@"
	await_release 3
	replace_file "$client_password" "$(secret_value shoal shoal-password)"
	await 60 "the Service has a name" getent hosts shoal.default.svc
}

uninstall_release() {
	quietly helm uninstall shoal
	quietly kubectl delete pvc --selector app.kubernetes.io/instance=shoal # it waits for the pods to end
}

upgrade_release() { quietly helm upgrade shoal "$chart" --reset-then-reuse-values "$@"; }

# await_release NODES waits for the rollout and the ring, and fails if a container has crashed.
await_release() {
	quietly kubectl rollout status statefulset/shoal --timeout 10m
	await 120 "the ring has settled" in_pod shoal-0 ring status --wait --nodes "$1" --timeout 5m
	prints "^(0 ?){$1}$" of_pods '.status.containerStatuses[0].restartCount'
}

in_pod() { kubectl exec "$1" -- shoal "${@:2}"; }

# of_pods FIELD prints one field of all nodes' pods.
of_pods() { kubectl get pods --selector app.kubernetes.io/name=shoal -o "jsonpath={.items[*]$1}"; }

# secret_value SECRET KEY
secret_value() { kubectl get secret "$1" -o "jsonpath={.data.${2//./\\.}}" | base64 -d; }

# at_service [FLAG...] COMMAND... runs redis-cli with the ledger's password.
at_service() { REDISCLI_AUTH=$(<"$client_password") redis-cli -h shoal.default.svc "$@"; }

# rotate_password NEW MORE_VALUES [REDIS_CLI_FLAG...] follows docs/install.md.
rotate_password() {
	local new=$1 values=$2 old
	shift 2
	old=$(<"$client_password")
	prints OK at_service "$@" ACL SETUSER default ">$new"
	verify "the old password beside the new one"
	replace_file "$client_password" "$new"
	upgrade_release --set "auth.password=$new${values:+,$values}"
	await_release 3
	prints WRONGPASS redis-cli -h shoal.default.svc "$@" AUTH "$old"
}

# run_job CRONJOB creates a job from a CronJob, waits for its end, and prints its log. It fails if the job does.
run_job() {
	local job=$1-$RANDOM conditions
	quietly kubectl create job --from "cronjob/$1" "$job"
	await 300 "the job $job ends" prints 'Complete|Failed' job_conditions "$job"
	conditions=$(job_conditions "$job")
	kubectl logs "job/$job"
	quietly kubectl delete job "$job" --cascade=foreground
	[[ $conditions == *Complete* ]]
}

job_conditions() { kubectl get job "$1" -o 'jsonpath={.status.conditions[*].type}'; }

# create_claim NAME makes a volume for backups.
create_claim() {
	add_volumes 1
	kubectl create -f - >/dev/null <<-END
		{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1},
		  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}}
	END
}
