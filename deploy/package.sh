#!/usr/bin/env bash
# Makes dist/shoal_VERSION_ARCH.deb and dist/shoal-VERSION.ARCH.rpm: bash deploy/package.sh
# VERSION is ShoalVersion in resp/version.go. Set ARCH=amd64 or ARCH=arm64 to build for another machine.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

export ARCH=${ARCH:-$(go env GOARCH)}

build=dist/build
rm -rf "$build"
mkdir -p "$build"
CGO_ENABLED=0 GOARCH=$ARCH go build -trimpath -ldflags "-s -w" -o "$build/shoal" ./cmd/shoal
here=("$build/shoal") # what runs on this machine
[[ $ARCH == "$(go env GOARCH)" ]] || here=(go run ./cmd/shoal)
VERSION=$("${here[@]}" --version)
export VERSION=${VERSION#shoal }
"${here[@]}" reference --man "$build/man"
gzip -9n "$build"/man/*.1
"${here[@]}" completion bash >"$build/shoal.bash"
"${here[@]}" completion zsh >"$build/_shoal"
"${here[@]}" completion fish >"$build/shoal.fish"
for kind in deb rpm; do
	go tool -modfile=deploy/tools.mod nfpm package --config deploy/package/nfpm.yaml --packager "$kind" --target dist/
done
