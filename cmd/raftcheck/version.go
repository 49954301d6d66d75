package main

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

// release is the version of a release build. The Makefile sets it when it links.
var release = ""

// version returns the version of the build in one word.
func version() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	v := info.Main.Version
	if commit := setting(info, "vcs.revision"); commit != "" && (v == "" || v == "(devel)") {
		v = "devel-" + commit[:min(12, len(commit))]
	}
	if v == "" || v == "(devel)" {
		v = "devel"
	}
	return v
}

func setting(info *debug.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

// buildDetails returns the output of --version: everything that is needed to answer a bug report.
func buildDetails() string {
	var b strings.Builder
	fmt.Fprintf(&b, "raftcheck version %s\n", version())
	fmt.Fprintf(&b, "%s, %s/%s\n", runtime.Version(), runtime.GOOS, runtime.GOARCH)
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b.String()
	}
	if commit := setting(info, "vcs.revision"); commit != "" {
		changed := ""
		if setting(info, "vcs.modified") == "true" {
			changed = ", changed since"
		}
		fmt.Fprintf(&b, "commit %s of %s%s\n", commit, setting(info, "vcs.time"), changed)
	}
	if setting(info, "CGO_ENABLED") == "0" {
		fmt.Fprintln(&b, "static: it can build its own tool image")
	}
	return b.String()
}
