package history_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestReadBuildOfAGoProgramAndOfAScript(t *testing.T) {
	own, err := os.Open(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	first, err := history.ReadBuild(own)
	if err != nil || !strings.HasPrefix(first.Digest, "sha256:") {
		t.Fatalf("got %+v, %v", first, err)
	}
	script, err := history.ReadBuild(bytes.NewReader([]byte("#!/bin/sh\n")))
	const want = "sha256:a8076d3d28d21e02012b20eaf7dbf75409a6277134439025f282e368e3305abf"
	if err != nil || script != (history.Build{Digest: want}) {
		t.Errorf("got %+v, %v, want digest %s", script, err, want)
	}
	if script.Same(first) || !script.Same(script) {
		t.Error("Same does not match the digests")
	}
}

func TestBuildInOneLine(t *testing.T) {
	for _, c := range []struct {
		build history.Build
		want  string
	}{
		{history.Build{}, ""},
		{history.ImageBuild("registry.test:5000/store:v3@sha256:1", "sha256:0123456789abcdef"),
			"v3, sha256:0123456789ab"},
		{history.ImageBuild("registry.test:5000/store", ""), ""},
		{history.ImageBuild("store:0123456789ab", "sha256:0123456789abcdef"), "sha256:0123456789ab"},
		{history.Build{Revision: "0123456789abcdef", Modified: true},
			"revision 0123456789ab, modified"},
	} {
		if got := c.build.String(); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.build, got, c.want)
		}
	}
}
