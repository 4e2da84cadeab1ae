#!/usr/bin/env bash
# Builds the image and runs it alone, with Compose and with the Helm chart: bash test/containers/run.sh [PART...]
#
#   image     the health check and the documented ways to start a container; see image.sh
#   compose   compose.yaml, alone and with TLS; see compose.sh
#   chart     the life of a release under a kubelet, from 0.3.0 to its backup; see chart.sh
#   sentinel  a standalone release with TLS under a Sentinel client; see chart_sentinel.sh
#
# It needs root, a clone with the whole history, and the programs that `bash .ci/soak containers` installs. It needs no
# Docker and no registry, and runs in namespaces of its own; see sandbox.sh.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
for file in lib sandbox build podman image compose kubernetes release chart chart_sentinel; do
	# shellcheck disable=SC1090
	source "test/containers/$file.sh"
done

parts=(image compose chart sentinel)
for part; do
	[[ " ${parts[*]} " == *" $part "* ]] || die "there is no part $part: choose from ${parts[*]}"
done
(($# == 0)) || parts=("$@")

if ! in_sandbox; then
	((EUID == 0)) || die "namespaces and containers need root"
	download_modules
	exec_in_sandbox bash test/containers/run.sh "${parts[@]}"
fi

prepare_sandbox
trap show_logs_after_failure EXIT
configure_podman
build_images
for part in "${parts[@]}"; do "test_$part"; done
say "passed: ${parts[*]}"
