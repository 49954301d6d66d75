// Package version says which version of raftcheck this program contains.
package version

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

// release is the version of a release build. The Makefile sets it when it links.
var release = ""

// module is the path of raftcheck's module.
const module = "github.com/raftcheck/raftcheck"

// String returns the version of raftcheck in one word.
func String() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	m := moduleIn(info)
	switch commit := setting(info, "vcs.revision"); {
	case m.Version != "" && m.Version != "(devel)":
		return m.Version
	case commit != "" && m == &info.Main:
		return "devel-" + commit[:min(12, len(commit))]
	}
	return "devel"
}

// Module returns the module from which raftcheck was built: the main module, or a dependency of
// another program. If that program replaces the dependency, Module returns the replacement. ok is
// false if the program has no build information.
func Module() (m *debug.Module, ok bool) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil, false
	}
	return moduleIn(info), true
}

// IsExtended reports whether this program was built from another module that imports raftcheck.
func IsExtended() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && moduleIn(info) != &info.Main
}

func moduleIn(info *debug.BuildInfo) *debug.Module {
	for _, dep := range info.Deps {
		if dep.Path == module {
			return cmp.Or(dep.Replace, dep)
		}
	}
	return &info.Main
}

func setting(info *debug.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

// Details returns the output of --version: everything that is needed to answer a bug report.
func Details() string {
	var b strings.Builder
	fmt.Fprintf(&b, "raftcheck version %s\n", String())
	fmt.Fprintf(&b, "%s, %s/%s\n", runtime.Version(), runtime.GOOS, runtime.GOARCH)
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b.String()
	}
	if IsExtended() {
		fmt.Fprintf(&b, "as a part of %s %s\n", info.Path, info.Main.Version)
	}
	if commit := setting(info, "vcs.revision"); commit != "" {
		changed := ""
		if setting(info, "vcs.modified") == "true" {
			changed = ", changed since"
		}
		fmt.Fprintf(&b, "commit %s of %s%s\n", commit, setting(info, "vcs.time"), changed)
	}
	if setting(info, "CGO_ENABLED") == "0" {
		fmt.Fprintln(&b, "statically linked, so raftcheck can build its tool image from this "+
			"executable")
	}
	return b.String()
}
