package project_test

import "strings"

// libraries lists the libraries that the packages in and below a directory may import, as prefixes
// without "github.com/". Tests may import more.
var libraries = map[string]string{
	"cmd/raftcheck/program": "spf13/",
	"campaign":              "gofrs/flock shirou/gopsutil/v4/cpu",
	"command":               "spf13/pflag gofrs/flock goccy/go-yaml invopop/jsonschema",
	"run":                   "spf13/pflag gofrs/flock goccy/go-yaml moby/sys/atomicwriter",
	"command/scaffold/apidraft": `go.yaml.in/yaml
		bufbuild/protocompile google.golang.org/protobuf/`,
	"harness/cluster/attach": "gofrs/flock moby/sys/atomicwriter shirou/gopsutil/v4/process",
	"harness/cluster/docker": `containerd/errdefs distribution/reference docker/ gofrs/flock
		magiconair/properties moby/go-archive moby/moby/api/ moby/moby/client testcontainers/
		google.golang.org/protobuf/encoding/protowire shirou/gopsutil/v4/mem`,
	"harness/cluster/local":   "gofrs/flock vishvananda/",
	"harness/cluster/sandbox": "moby/sys/user",
	"harness/history":         "klauspost/compress",
	"importer":                "klauspost/compress itchyny/gojq",
	"harness/store":           "klauspost/compress gofrs/flock",
	"systems/described/internal": `jackc/pgx/v5/pgconn go-sql-driver/mysql bufbuild/protocompile
		google.golang.org/protobuf/ itchyny/gojq`,
	"harness/sut":                 "klauspost/compress",
	"systems/nats":                "nats-io/nats.go",
	"internal/files":              "goccy/go-yaml gofrs/flock klauspost/compress",
	"harness/deploy":              "moby/patternmatcher",
	"systems/compose":             "compose-spec/ sirupsen/logrus",
	"harness/finding/findingtest": "gofrs/flock google/go-cmp",
	"dev":                         "anishathalye/porcupine bluekeyes/go-gitdiff spf13/",
	"internal/testkit":            "go-rod/rod gofrs/flock google/go-cmp",
	"linearizability":             "anishathalye/porcupine",
	"nemesis/agent": `google/nftables hanwen/go-fuse vishvananda/ moby/sys/mountinfo
		shirou/gopsutil/v4/net`,
	"simulation":        "vishvananda/netlink docker/go-units",
	"report/runreport":  "aymanbagabas/go-udiff/lcs",
	"triage/confidence": "gonum.org/v1/gonum/mathext",
}

// mayImportLibrary reports whether the package in the directory from may import a package of
// another module. Every package may import the standard library and golang.org/x.
func mayImportLibrary(from, importPath string) bool {
	host, _, _ := strings.Cut(importPath, "/")
	if !strings.Contains(host, ".") || host == "golang.org" {
		return true
	}
	name := strings.TrimPrefix(importPath, "github.com/")
	for dir, prefixes := range libraries {
		for prefix := range strings.FieldsSeq(prefixes) {
			if within(from, dir) && strings.HasPrefix(name, prefix) {
				return true
			}
		}
	}
	return false
}
