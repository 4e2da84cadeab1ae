# Builds the unchanged Dockerfiles of this tree and of the previous release with buildah, without a registry.

previous_commit=1f4fdb19
previous_version=0.3.0
previous=$work/previous # its source
version=$(sed -n 's/^appVersion: "\(.*\)"$/\1/p' deploy/helm/shoal/Chart.yaml)
repository=docker.io/library/shoal # what the name shoal means to Compose and Kubernetes

# download_modules fills Go's module cache, which the sandbox can only read.
download_modules() {
	local dir status=0
	git cat-file -e "$previous_commit^{commit}" || die "commit $previous_commit is missing: run git fetch --unshallow"
	go mod download
	dir=$(mktemp -d)
	git archive "$previous_commit" go.mod go.sum | tar -x -C "$dir"
	go -C "$dir" mod download || status=$?
	rm -r "$dir"
	return "$status"
}

build_images() {
	CGO_ENABLED=0 go build -trimpath -buildvcs=false -o "$work/bin/ledger" ./test/containers/ledger
	build_go_image
	build_shoal_image . "$version"
	mkdir "$previous"
	git -c safe.directory="$PWD" archive "$previous_commit" | tar -x -C "$previous"
	build_shoal_image "$previous" "$previous_version"
	build_program_image localhost/ledger:1 "$work/bin/ledger"
	build_program_image localhost/pause:1 "$(command -v catatonit)" -P
	say "built the images of $version and $previous_version"
}

# build_go_image stands in for the Dockerfile's base image. It has a shell; Go and its caches are mounted from the machine.
build_go_image() {
	local root=$work/golang base container programs=(/bin/sh /bin/mkdir) libraries
	base=$(sed -n 's/^FROM .* \(golang:[^ ]*\) AS build$/\1/p' deploy/Dockerfile)
	[[ $(go env GOVERSION) == "go${base#*:}"* ]] || die "the Dockerfile builds with $base, but this is $(go version)"
	mapfile -t libraries < <(ldd "${programs[@]}" | grep -oE '/[^ ]+\.so[.0-9]*' | sort -u)
	mkdir -p "$root/tmp"
	cp --dereference --parents "${programs[@]}" "${libraries[@]}" /etc/ssl/certs/ca-certificates.crt "$root"
	container=$(buildah from scratch)
	quietly buildah copy "$container" "$root" /
	buildah config --env PATH=/machine/go/bin:/bin --env GOMODCACHE=/machine/modules --env GOCACHE=/machine/cache \
		--env GOPROXY=off --env GOPATH=/go "$container"
	quietly buildah commit --rm "$container" "docker.io/library/$base"
}

# build_shoal_image SOURCE TAG uses Docker's format, because OCI's has no health check.
build_shoal_image() {
	quietly buildah build --format docker --isolation chroot --pull-never --volume "$GOROOT:/machine/go:ro" \
		--volume "$GOMODCACHE:/machine/modules:ro" --volume "$GOCACHE:/machine/cache" \
		--ignorefile "$1/deploy/Dockerfile.dockerignore" --file "$1/deploy/Dockerfile" --tag "$repository:$2" "$1"
}

# build_program_image NAME PROGRAM [FLAG] makes an image of one static program.
build_program_image() {
	local container
	container=$(buildah from scratch)
	quietly buildah copy "$container" "$2" /program
	buildah config --entrypoint "[\"/program\"${3:+,\"$3\"}]" "$container"
	quietly buildah commit --rm "$container" "$1"
}
