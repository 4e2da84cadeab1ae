# The Compose files, run by Docker Compose. The ledger is another container in their network.

project=$work/compose
compose_containers=(shoal-a-1 shoal-b-1 shoal-c-1)

compose() { docker-compose --project-directory "$project" "$@"; }

# compose_up VERSION starts the containers that do not run. Their image is built already.
compose_up() {
	podman tag "$repository:$1" "$repository:latest"
	quietly compose up --detach --no-build --no-recreate --pull never
	pin_gateway shoal_default
	await_healthy "${compose_containers[@]}"
	quietly compose exec -T a shoal ring status --wait --nodes 3 --timeout 2m
}

test_compose() {
	local secret
	describe=describe_containers
	deny_unknown_names
	serve_docker_api
	mkdir -p "$project/secrets"
	cp deploy/compose*.yaml "$project"
	for secret in password cluster-secret; do openssl rand -hex 32 >"$project/secrets/shoal-$secret"; done
	chmod a+r "$project"/secrets/*
	ledger=(podman run --rm --network shoal_default --volume "$project:$project" localhost/ledger:1)
	compose_keeps_its_volumes
	compose_serves_sentinel_clients "$project/compose.yaml"
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shoal -addext subjectAltName=DNS:localhost,IP:127.0.0.1,DNS:shoal \
		-keyout "$project/secrets/shoal-key" -out "$project/secrets/shoal-certificate" 2>/dev/null
	chmod a+r "$project"/secrets/*
	compose_serves_sentinel_clients "$project/compose.yaml:$project/compose.tls.yaml" \
		--cacert "$project/secrets/shoal-certificate" --sni shoal
}

compose_keeps_its_volumes() {
	local -x COMPOSE_FILE=$project/compose.yaml
	local port
	journal=$project/journal
	connection=(--at shoal:6379 --password-file "$project/secrets/shoal-password")
	compose_up "$previous_version"
	prints $'^shoal_a\nshoal_b\nshoal_c$' compose_volumes
	start_writer
	verify "compose: $previous_version"
	stop_writer
	quietly compose down

	compose_up "$version"
	for port in 6379 6380 6381; do
		REDISCLI_AUTH=$(<"$project/secrets/shoal-password") prints "shoal_version:$version" redis-cli -p "$port" INFO server
	done
	start_writer
	verify "compose: $version on the same volumes"

	quietly compose rm --stop --force b
	quietly podman volume rm shoal_b
	compose_up "$version"
	verify "compose: a lost volume"
	stop_writer
	quietly compose down --volumes
}

compose_volumes() { podman volume ls --quiet --filter label=com.docker.compose.project=shoal | sort; }

# compose_serves_sentinel_clients FILES [TLS FLAG...] kills the master of a standalone cluster.
compose_serves_sentinel_clients() {
	local -x COMPOSE_FILE=$1 SHOAL_STANDALONE=yes SHOAL_SENTINEL_PORT=26379
	local password=$project/secrets/shoal-password name="compose: Sentinel client${2:+ with TLS}" master
	shift
	journal=$(mktemp -p "$project")
	connection=(--at "a:26379,b:26379,c:26379" --master mymaster --password-file "$password"
		--sentinel-password-file "$password" "$@")
	compose_up "$version"
	start_writer
	master=$(compose_master ${1:+--tls} "$@")
	quietly podman kill "$master"
	verify "$name, the master $master killed"
	compose_up "$version"
	verify "$name, the former master back"
	stop_writer
	quietly compose down --volumes
}

# compose_master [FLAG...] prints the container that the Sentinel port of a names.
compose_master() {
	local address container
	address=$(REDISCLI_AUTH=$(<"$project/secrets/shoal-password") redis-cli -h "$(address_of shoal-a-1)" -p 26379 "$@" \
		SENTINEL GET-MASTER-ADDR-BY-NAME mymaster | sed -n 1p)
	for container in "${compose_containers[@]}"; do
		if [[ $(address_of "$container") == "$address" ]]; then
			echo "$container"
			return
		fi
	done
	die "the master $address is none of the containers"
}

address_of() { podman inspect --format '{{.NetworkSettings.Networks.shoal_default.IPAddress}}' "$1"; }
