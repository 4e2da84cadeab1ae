#!/usr/bin/env bash
# Checks that the working tree behaves exactly as a commit does: test/sim/same.sh [COMMIT [SEEDS]]
#
# It compares the digest of all events, frames and client replies of both simulators' seeds. That is stricter than their
# checks, and is the test of a refactoring. The defaults are HEAD and 2000 seeds.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
commit=${1:-HEAD} seeds=${2:-2000}

other=$(mktemp -d)
trap 'rm -rf "$other"' EXIT
git archive "$commit" | tar -x -C "$other"

# A commit from before the workloads is compared by the default clients alone.
tests='^TestSeeds$'
[[ ! -e $other/test/sim/workload.go ]] || tests='^TestSeeds(OfWorkloads)?$'

# So is one from before the digest of strong databases, by that of merging ones.
simulators=(sim)
! grep -qs '"digest"' "$other/test/strongsim/strongsim_test.go" || simulators+=(strongsim)

digest() {
	local simulator
	for simulator in "${simulators[@]}"; do
		go -C "$1/test/$simulator" test -timeout 0 -run "$tests" -seeds="$seeds" -digest | grep -v '^ok\|^PASS' || return
	done
}
before=$(digest "$other") || { echo "$before"; exit 1; }
after=$(digest .) || { echo "$after"; exit 1; }
printf '%s:\n%s\nworking tree:\n%s\n' "$commit" "$before" "$after"
[[ $before == "$after" ]]
