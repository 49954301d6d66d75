package project_test

import (
	"slices"
	"strings"
	"testing"
)

// layers lists the top-level folders from top to bottom. A package imports only its own folder and
// the folders of lower rows.
var layers = []string{
	"dev e2e",
	"cmd",
	"command",
	"campaign",
	"run",
	"report",
	"systems workloads simulation",
	"nemesis linearizability importer triage",
	"harness node",
	"internal",
}

// separations lists what the layers would allow, but the design does not: a package in one of the
// directories from imports none of the directories to, except for its own.
var separations = []struct{ why, from, to string }{
	{"the built-in store is a black box", "node cmd/raftnode", "harness internal"},
	{"the built-in store is a black box",
		"cmd/raftcheck command campaign run report systems workloads nemesis importer triage",
		"node/client node/kv node/peer node/raft node/server node/snapshot node/wal node/wire"},
	{"saved runs are checked without a cluster",
		"workloads linearizability importer triage report harness/check harness/timeline",
		"harness/cluster harness/clientdriver"},
	{"only package run combines the parts of a run", "report systems workloads", "nemesis systems"},
	{"a fault reaches the agents through the cluster", "nemesis", "nemesis/agent"},
	{"the phases of a run know no checker", "harness", "harness/check"},
	{"tests of other projects import it", "harness/raftchecktest", "harness internal"},
}

func folderOf(pkgPath string) string {
	folder, _, _ := strings.Cut(pkgPath, "/")
	return folder
}

// layerOf returns the row of a package in layers. The root package is below all of them.
func layerOf(pkgPath string) int {
	for i, row := range layers {
		if slices.Contains(strings.Fields(row), folderOf(pkgPath)) {
			return i
		}
	}
	return len(layers)
}

func withinAny(pkgPath, dirs string) bool {
	return slices.ContainsFunc(strings.Fields(dirs), func(d string) bool { return within(pkgPath, d) })
}

// objection says why the package in the directory from must not import importPath, or returns "".
func objection(from, importPath string) string {
	to, isOurs := relativePath(importPath)
	switch {
	case !isOurs && !mayImportLibrary(from, importPath):
		return "the library is not listed for this package"
	case !isOurs:
		return ""
	case folderOf(from) != folderOf(to) && layerOf(from) >= layerOf(to):
		return "it is not in a lower layer"
	}
	for _, s := range separations {
		for dir := range strings.FieldsSeq(s.to) {
			isOwn := within(from, dir) && from != "harness/raftchecktest"
			if withinAny(from, s.from) && within(to, dir) && !isOwn {
				return s.why
			}
		}
	}
	return ""
}

func TestImportsGoDownwards(t *testing.T) {
	for _, p := range allPackages(t) {
		for _, imp := range p.Imports {
			if why := objection(p.path(), imp); why != "" {
				t.Errorf("%s must not import %s: %s", p.path(), strings.TrimPrefix(imp, module), why)
			}
		}
	}
}

func TestPackagesOfOneFolderAreInternal(t *testing.T) {
	shared := map[string]bool{}
	for _, p := range allPackages(t) {
		for _, imp := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
			if to, _ := relativePath(imp); folderOf(to) != folderOf(p.path()) {
				shared[to] = true
			}
		}
	}
	// Modules of their own import these: users' programs, and the benchmarks in dev.
	const imported = "cmd node harness/raftchecktest nemesis/agent/crashfs"
	for _, p := range allPackages(t) {
		isLibrary := p.Name != "main" && len(p.GoFiles) > 0 && p.path() != folderOf(p.path())
		if isLibrary && !shared[p.path()] && !withinAny(p.path(), imported) &&
			!strings.Contains(p.path(), "internal/") {
			t.Errorf("only its own folder uses %s; move it below a directory internal", p.path())
		}
	}
}

func TestTheRulesOfImportsCanFail(t *testing.T) {
	for imports, want := range map[string]bool{
		"harness harness/sut": true, "node/server node/raft": true, "run nemesis/agent": true,
		"harness workloads": false, "triage/night report": false, "systems/etcd workloads": false,
		"internal/stats harness/history": false, "node/server harness/history": false,
		"harness/clientdriver node/raft": false, "cmd/raftcheck node/raft": false,
		"harness harness/check": false, "harness/check harness/cluster": false,
		"workloads harness/cluster": false, "harness/raftchecktest harness/history": false,
	} {
		from, to, _ := strings.Cut(imports, " ")
		if got := objection(from, module+to) == ""; got != want {
			t.Errorf("%s imports %s: allowed is %v, want %v", from, to, got, want)
		}
	}
	for _, library := range []string{"go.etcd.io/raft/v3", "github.com/docker/docker/client"} {
		if objection("harness", library) == "" {
			t.Errorf("harness may import %s", library)
		}
	}
}
