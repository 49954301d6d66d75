package catalog

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// bareFile describes a store with no optional key.
const bareFile = `
name: bare
port: 80
get: {path: /, answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{is: ok}]}
`

func openFile(t *testing.T, text string) sut.System {
	t.Helper()
	s, err := Catalog{}.OpenSystem(sut.Ref{Name: "store.yaml", Spec: text})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestARefusalNamesTheKeysToAdd(t *testing.T) {
	s := openFile(t, bareFile)
	want := map[string]string{
		"membership-add": "needs members with list", "membership-transfer": "needs transfer",
		"leader-cut": "needs status with role", "maintenance": "needs maintenance",
	}
	for _, f := range nemesis.Faults() {
		err := nemesis.Suits(f, s)
		if err == nil && want[f.Name()] == "" {
			continue
		}
		if err == nil || !strings.Contains(err.Error(), "the file of bare needs ") ||
			!strings.Contains(err.Error(), want[f.Name()]) {
			t.Errorf("%s: got %v, want an error that names the keys", f.Name(), err)
		}
	}
	queue, err := Catalog{}.Workload("queue")
	if err != nil {
		t.Fatal(err)
	}
	err = workloads.Fits(queue, s)
	if err == nil || !strings.Contains(err.Error(), "its file needs") {
		t.Errorf("queue: got %v, want an error that names the keys", err)
	}
}

func TestAFileWithoutSetLeavesOutFaultsThatExist(t *testing.T) {
	s := openFile(t, "name: p\nprogram: {command: [x]}\nmembers: {functions: [add, remove]}")
	without := s.(sut.Conditional).Without()
	if faults, err := nemesis.Select(without, 5); err != nil || len(faults) != 2 {
		t.Errorf("%v: got %d faults, %v, want 2 faults", without, len(faults), err)
	}
}
