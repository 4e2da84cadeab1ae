#!/usr/bin/env bash
# Builds each release from git history and tests the upgrade to the working tree with real processes.
#
#   bash test/upgrade/run.sh [FLAGS]          rehearse the upgrades; --help lists the flags
#   bash test/upgrade/run.sh record [FLAGS]   write the golden data directories and backups again
#
# It needs Go, git and a clone with the whole history.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for commit in d751565 a190762 1f4fdb19; do
	git cat-file -e "$commit^{commit}" 2>/dev/null || {
		echo "commit $commit is not in this clone: run git fetch --unshallow" >&2
		exit 1
	}
	mkdir "$work/$commit"
	git archive "$commit" | tar -x -C "$work/$commit"
	go -C "$work/$commit" build -o "$work/shoal-$commit" ./cmd/shoal
done
go build -o "$work/upgrade" ./test/upgrade

if [[ ${1:-} == record ]]; then
	shift
	"$work/upgrade" record --releases "$work" --out test/upgrade/testdata "$@"
	if (($# == 0)); then
		mkdir "$work/d751565/cmd/generate"
		cp engine/format1/testdata/generate.go "$work/d751565/cmd/generate"
		go -C "$work/d751565" run ./cmd/generate "$PWD/engine/format1/testdata"
	fi
else
	go build -o "$work/shoal" ./cmd/shoal
	"$work/upgrade" rehearse --releases "$work" --new "$work/shoal" "$@"
fi
