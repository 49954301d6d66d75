#!/bin/sh
# build.sh SYSTEM VERSION [OUTPUT]: build a real store, unmodified, from the Go module proxy, as one
# static Linux binary for `raftcheck test --binary`. SYSTEM is etcd, raftexample, nats,
# nats-always, hashicorp, hashicorp-traced, etcdraft, dragonboat, jobboard.
#
#   examples/build.sh etcd 3.5.0          writes bin/etcd-3.5.0
#   examples/build.sh nats 2.10.22        writes bin/nats-2.10.22
#   examples/build.sh nats-always 2.15.2  the same with sync_interval: always
#   examples/build.sh raftexample 3.5.11  writes bin/raftexample-3.5.11
#   examples/build.sh hashicorp 1.7.3     writes bin/hashicorp-1.7.3: our store on their library
#   examples/build.sh hashicorp-traced 1.7.3    the same with a trace; 1.7.3 or later
#   examples/build.sh etcdraft 3.7.0      our store on go.etcd.io/raft, with a trace; 3.7.0 or later
#   examples/build.sh dragonboat 4.0.0-20221229082114-168790480b9e    likewise; the newest that the
#                                         proxy has of version 4
#   examples/build.sh jobboard 1.7.3      writes bin/jobboard-1.7.3: our job board on hashicorp/raft
#
# `go version -m FILE` names the modules that are in it, with their checksums. The variable COVERPKG
# names packages to instrument for coverage, such as go.etcd.io/raft/v3/...
set -eu

usage() {
	sed -n '2,18s/^# \{0,1\}//p' "$0" >&2
	exit 254
}

[ $# -ge 2 ] && [ $# -le 3 ] || usage
system=$1
version=${2#v}
here=$(cd "$(dirname "$0")" && pwd)
out=${3:-$here/../bin/$system-$version}
mkdir -p "$(dirname "$out")"
out=$(cd "$(dirname "$out")" && pwd)/$(basename "$out")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

export CGO_ENABLED=0 GOOS=linux GOWORK=off GOFLAGS=-mod=mod

# module makes an empty module that requires exactly one version of one module.
module() {
	cd "$work"
	printf 'module build\n\ngo 1.26\n\nrequire %s v%s\n' "$1" "$version" >go.mod
}

case $system in
etcd)
	# `go install` refuses a module with replace lines, so etcd's own main is called from one of
	# ours, as etcd's main.go does.
	module go.etcd.io/etcd/server/v3
	cat >main.go <<'GO'
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
GO
	package=.
	;;
raftexample)
	module go.etcd.io/etcd/v3
	package=go.etcd.io/etcd/v3/contrib/raftexample
	;;
nats)
	module github.com/nats-io/nats-server/v2
	package=github.com/nats-io/nats-server/v2
	;;
nats-always)
	# The option has no flag. This is NATS's own main.go, which sets it.
	module github.com/nats-io/nats-server/v2
	cat >main.go <<'GO'
package main

import (
	"flag"
	"os"

	"github.com/nats-io/nats-server/v2/server"
)

func main() {
	flags := flag.NewFlagSet("nats-server", flag.ExitOnError)
	options, err := server.ConfigureOptions(flags, os.Args[1:], server.PrintServerAndExit,
		flags.Usage, server.PrintTLSHelpAndDie)
	if err != nil {
		server.PrintAndDie(err.Error())
	}
	options.SyncAlways = true
	s, err := server.NewServer(options)
	if err != nil {
		server.PrintAndDie(err.Error())
	}
	s.ConfigureLogger()
	if err := server.Run(s); err != nil {
		server.PrintAndDie(err.Error())
	}
	s.WaitForShutdown()
}
GO
	package=.
	;;
hashicorp | hashicorp-traced | etcdraft | dragonboat | jobboard)
	case $system in
	hashicorp* | jobboard) library=github.com/hashicorp/raft ;;
	etcdraft) library=go.etcd.io/raft/v3 ;;
	dragonboat) library=github.com/lni/dragonboat/v4 ;;
	esac
	package=./${system%-traced}
	cp -r "$here/go.mod" "$here/go.sum" "$here/kv" "$here/$package" "$work"
	cd "$work"
	go mod edit -require="$library@v$version"
	trace=github.com/raftcheck/raftcheck/trace
	case $system in
	hashicorp-traced | etcdraft)
		GOFLAGS="$GOFLAGS -tags=traced"
		# Without the second replacement, the trace module could raise the version of the library.
		go mod edit -replace="$trace=$here/../trace" -replace="$library=$library@v$version"
		;;
	*) go mod edit -droprequire="$trace" -dropreplace="$trace" ;;
	esac
	;;
*) usage ;;
esac

go build -trimpath -ldflags='-s -w' ${COVERPKG:+-cover "-coverpkg=$package,$COVERPKG"} -o "$out" "$package"
echo "$out"
