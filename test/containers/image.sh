# The image alone: it serves, and its health check is right, however the node is configured.

test_image() {
	local files=$work/image
	describe=describe_containers
	mkdir "$files"
	echo secret >"$files/password"
	printf 'port 7001\nrequirepass secret\n' >"$files/redis.conf"
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shoal -keyout "$files/key" -out "$files/certificate" 2>/dev/null
	chmod -R a+rX "$files"
	prints "^shoal $version$" podman run --rm "$repository:$version" --version

	run_node --publish 6379:6379 --volume alone:/data --env SHOAL_REQUIREPASS=secret --
	prints OK redis -p 6379 SET key value
	quietly podman stop alone
	prints '^0$' podman inspect --format '{{.State.ExitCode}}' alone
	run_node --publish 6379:6379 --volume alone:/data --volume "$files/password:/run/secrets/shoal-password:ro" --
	prints value redis -p 6379 GET key
	say "image: a second container finds the data of the first"

	run_node --publish 6379:6379 --
	prints DENIED redis-cli -p 6379 PING
	run_node --publish 7000:7000 -- --port 7000 --requirepass secret
	prints PONG redis -p 7000 PING
	prints OK redis -p 7000 CONFIG SET requirepass another
	await_healthy alone
	run_node --publish 7001:7001 --volume "$files:/etc/shoal:ro" --read-only --init -- /etc/shoal/redis.conf
	prints PONG redis -p 7001 PING
	run_node --volume "$files:/etc/shoal:ro" -- --port 0 --tls-port 7002 --user default off \
		--tls-cert-file /etc/shoal/certificate --tls-key-file /etc/shoal/key --tls-ca-cert-file /etc/shoal/certificate
	run_node -- dev --dir /data
	say "image: healthy with another port, a password, a configuration file, client certificates, and as shoal dev"

	# The waiting node must not pass for the one beside it.
	run_node --network host --
	quietly podman run --detach --name waiting --network host "$repository:$version" --port 7003 \
		--join 127.0.0.1:17004 --expect 2
	await 30 "the node says what it waits for" refuses waiting podman exec waiting shoal ping --health-socket node
	refuses unhealthy podman healthcheck run waiting
	quietly podman rm --force --volumes alone waiting
	say "image: unhealthy while the node waits for its cluster"
}

# run_node OPTION... -- ARGUMENT... replaces the container alone, and waits until it is healthy.
run_node() {
	local options=()
	while [[ $1 != -- ]]; do
		options+=("$1")
		shift
	done
	shift
	quietly podman rm --force --ignore alone
	quietly podman run --detach --name alone "${options[@]}" "$repository:$version" "$@"
	await_healthy alone
}

redis() { REDISCLI_AUTH=secret redis-cli "$@"; }
