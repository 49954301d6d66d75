#!/bin/sh
# Usage, in the root of the repository: build.sh DIR
# Builds the versions of the guide's store into DIR. Only 1.1-rc1 has a bug, the mutant U10.
# It also builds the job board.
set -eu
out=$1
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

build() {
	version=$1
	shift
	CGO_ENABLED=0 go build -trimpath -buildvcs=false -ldflags "-s -buildid=$version" \
		-o "$out/kv-$version" "$@" ./cmd/raftnode
}

patch -s -o "$work/read.go" node/raft/read.go dev/mutants/patches/U10-*.patch
printf '{"Replace": {"node/raft/read.go": "%s"}}' "$work/read.go" >"$work/overlay.json"
build 1.0
build 1.1-rc1 -overlay "$work/overlay.json"
build 1.1-rc2
cp "$out/kv-1.0" "$out/kv"

cp "$(examples/build.sh jobboard 1.7.3)" "$out/jobboard"
cp examples/jobboard/openapi.yaml "$out/jobboard.openapi.yaml"
