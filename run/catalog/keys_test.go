package catalog

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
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
		"leader-cut": `needs "status" with "role"`, "maintenance": "needs maintenance",
	}
	for _, f := range (nemesis.Catalog{}).Faults() {
		err := nemesis.Suits(f, s)
		if err == nil && want[f.Name()] == "" {
			continue
		}
		if err == nil || !strings.Contains(err.Error(), "the system file of bare needs ") ||
			!strings.Contains(err.Error(), want[f.Name()]) {
			t.Errorf("%s: got %v, want an error that names the keys", f.Name(), err)
		}
	}
	queue, err := Catalog{}.Workload("queue")
	if err != nil {
		t.Fatal(err)
	}
	err = workloads.Fits(queue, s)
	if err == nil || !strings.Contains(err.Error(), "the system file needs") {
		t.Errorf("queue: got %v, want an error that names the keys", err)
	}
}

func TestAFileWithoutSetLeavesOutFaultsThatExist(t *testing.T) {
	s := openFile(t, "name: p\nprogram: {command: [x]}\nmembers: {functions: [add, remove]}")
	without := s.(sut.Conditional).Without()
	if faults, err := (nemesis.Catalog{}).Select(without, 5); err != nil || len(faults) != 2 {
		t.Errorf("%v: got %d faults, %v, want 2 faults", without, len(faults), err)
	}
}

func TestAdviceCanBeFollowedAsItStands(t *testing.T) {
	// follow returns a file with a client program, and with the entries that the advice names.
	follow := func(advice string) sut.System {
		advice, _, _ = strings.Cut(advice, ", or ")
		lists := map[string]string{}
		entries := regexp.MustCompile(`(?:needs|and) ([\w-]+(?: and \w+)*) in ([\w.]+)`)
		for _, m := range entries.FindAllStringSubmatch(advice, -1) {
			lists[m[2]] += strings.ReplaceAll(m[1], " and ", ",") + ","
		}
		text := fmt.Sprintf("name: p\nvalues: text\nfeatures: [%s]\n"+
			"program: {command: [x], transfer: true, operations: [%s], workloads: [%s]}\n",
			lists["features"], lists["program.operations"], lists["program.workloads"])
		if functions := lists["members.functions"]; functions != "" {
			text += "members: {functions: [" + functions + "]}"
		}
		if strings.Contains(advice, `the section "api"`) {
			text += "api: {writes: {w: {}}, reads: {r: {}}}"
		}
		return openFile(t, text)
	}
	check := func(fits func(sut.System) error) {
		if advice := fits(follow("")); advice != nil {
			if err := fits(follow(advice.Error())); err != nil {
				t.Errorf("after the advice %q: %v", advice, err)
			}
		}
	}
	for _, w := range (Catalog{}).Workloads() {
		check(func(s sut.System) error { return workloads.Fits(w, s) })
	}
	for _, f := range (nemesis.Catalog{}).Faults() {
		if f.Family() == "membership" {
			check(func(s sut.System) error { return nemesis.Suits(f, s) })
		}
	}
}

type withKinds struct {
	plain
	kinds []sut.Kind
}

func (s withKinds) Kinds() []sut.Kind { return s.kinds }

func TestTheKindsOfAnAdapterAreCheckedAndSetTheSize(t *testing.T) {
	s := withKinds{kinds: []sut.Kind{{Name: "meta", Count: 3, Votes: true}, {Name: "edge", Count: 4}}}
	open := func(map[string]string) (sut.System, error) { return s, nil }
	c, err := New([]System{{Name: "ours", Open: open}}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	cfg := config.Config{System: "ours", Nodes: 5}
	if _, _, err := c.ChooseSystem(&cfg); err == nil || !strings.Contains(err.Error(), "must serve") {
		t.Errorf("no kind serves: got %v", err)
	}
	s.kinds[1].Serves = true
	if ref, _, err := c.ChooseSystem(&cfg); err != nil || cfg.Nodes != 3 || ref.Nodes != 7 {
		t.Errorf("got %d voters of %d nodes, %v, want 3 of 7", cfg.Nodes, ref.Nodes, err)
	}
}
