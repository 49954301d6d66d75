package run

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// features describes a store and its file. A native workload is carried out by the store itself.
type features struct{ protocol, reads, redirects, serves, workload, waiver string }

func (f features) values() []string {
	return []string{f.protocol, f.reads, f.redirects, f.serves, f.workload, f.waiver}
}

// txnWorkloads use transactions, and need linearizable reads.
var txnWorkloads = []string{"append", "bank", "lock"}

// featureValues lists the values of each feature.
var featureValues = [][]string{
	{"http", "grpc", "resp"},
	{"linearizable", "sequential", "eventual"},
	{"followed", "none"},
	{"all", "leader"},
	{"mixed", "register", "set", "counter", "queue", "native-queue", "counter-retry",
		"append", "bank", "lock"},
	{"", "liveness", "conduct"},
}

var featureTable = []features{
	{"grpc", "linearizable", "followed", "all", "mixed", "conduct"},
	{"http", "sequential", "none", "leader", "mixed", ""},
	{"resp", "eventual", "followed", "leader", "mixed", "liveness"},
	{"http", "linearizable", "none", "all", "register", "liveness"},
	{"grpc", "sequential", "followed", "all", "register", "conduct"},
	{"resp", "eventual", "followed", "leader", "register", ""},
	{"resp", "linearizable", "followed", "all", "set", "liveness"},
	{"grpc", "sequential", "followed", "all", "set", ""},
	{"http", "eventual", "none", "leader", "set", "conduct"},
	{"http", "linearizable", "followed", "leader", "counter", ""},
	{"resp", "sequential", "followed", "all", "counter", "conduct"},
	{"grpc", "eventual", "none", "all", "counter", "liveness"},
	{"grpc", "linearizable", "followed", "leader", "queue", "liveness"},
	{"resp", "sequential", "none", "leader", "queue", "conduct"},
	{"http", "eventual", "followed", "all", "queue", ""},
	{"http", "linearizable", "none", "leader", "native-queue", "conduct"},
	{"grpc", "sequential", "followed", "all", "native-queue", "liveness"},
	{"resp", "eventual", "none", "all", "native-queue", ""},
	{"http", "sequential", "followed", "all", "counter-retry", "liveness"},
	{"grpc", "eventual", "followed", "leader", "counter-retry", ""},
	{"resp", "linearizable", "none", "all", "counter-retry", "conduct"},
	{"http", "linearizable", "followed", "all", "append", ""},
	{"grpc", "linearizable", "none", "leader", "append", "liveness"},
	{"resp", "linearizable", "followed", "leader", "append", "conduct"},
	{"grpc", "linearizable", "followed", "all", "bank", ""},
	{"resp", "linearizable", "none", "leader", "bank", "liveness"},
	{"http", "linearizable", "followed", "leader", "bank", "conduct"},
	{"resp", "linearizable", "followed", "all", "lock", ""},
	{"http", "linearizable", "none", "leader", "lock", "liveness"},
	{"grpc", "linearizable", "followed", "leader", "lock", "conduct"},
}

func TestTheTableHasEveryPairOfFeatures(t *testing.T) {
	for i := range featureValues {
		for j := range i {
			for _, a := range featureValues[i] {
				for _, b := range featureValues[j] {
					has := func(f features) bool { return f.values()[i] == a && f.values()[j] == b }
					refused := slices.Contains(txnWorkloads, a) && sut.Reads(b).MayBeStale()
					if !refused && !slices.ContainsFunc(featureTable, has) {
						t.Errorf("no row has both %q and %q", a, b)
					}
				}
			}
		}
	}
}

// TestFeaturesInPairs makes whole runs, from a system file to the verdict, in virtual time.
func TestFeaturesInPairs(t *testing.T) {
	for _, f := range featureTable {
		for loses, want := range map[bool]check.Validity{false: check.Valid, true: check.Invalid} {
			t.Run(fmt.Sprintf("%s/loses=%v", strings.Join(f.values(), ","), loses), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					res := runAgainst(t, newMockStore(f, loses))
					if res.Checked.Verdict != want || res.Failure != nil {
						text, _ := os.ReadFile(filepath.Join(res.Dir, "report.txt"))
						t.Errorf("got %v, %v, want %v\n%s", res.Checked.Verdict, res.Failure, want, text)
					}
				})
			})
		}
	}
}

func runAgainst(t *testing.T, store *mockStore) Result {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"mock.yaml": store.file(), "mock.proto": mockProto} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	cfg := config.Default()
	cfg.System, cfg.Store = filepath.Join(dir, "mock.yaml"), filepath.Join(dir, "store")
	cfg.Workload, cfg.Faults = strings.TrimPrefix(store.workload, "native-"), []string{"none"}
	cfg.Nodes, cfg.Seed, cfg.Rate, cfg.TimeLimit = 3, 1, 100, 2*time.Second
	cfg.Load.Keys = 3
	spec, err := Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	spec.runtime = fake.New(fake.Behaviour{}) // only for the names and addresses of the nodes
	return Do(exchange.WithNetwork(t.Context(), store.listen(t)), Request{Spec: spec})
}

func (f features) hasSessions() bool {
	return f.workload == "counter-retry" || f.workload == "append"
}

// file returns the system file of a [mockStore].
func (f features) file() string {
	fields, refused := `method: GET, path: /, body: "%s"`, 307
	hit, value := ".JSON.hit", ".JSON.value"
	switch f.protocol {
	case "grpc":
		fields, refused = `grpc: mock.Store/Do, body: '{"value":"%s"}'`, 9
	case "resp":
		fields, refused, hit, value = `resp: ["%s"]`, -1, "(index .JSON 0)", "index .JSON 1"
	}
	// request returns the fields of a request. miss is the meaning of a response whose hit is 0.
	request := func(command, miss string) string {
		redirect := ""
		if f.redirects == "followed" && command != "status" {
			redirect = `, redirect: "{{.Body}}"`
		}
		if f.hasSessions() {
			command += "{{if .Seq}}@{{.Session}}/{{.Seq}}{{end}}"
		}
		return fmt.Sprintf(fields+`, answers: [{status: [%d], is: fail%s}, {when: "{{not %s}}", is: %s}, {is: ok}]`,
			command, refused, redirect, hit, miss)
	}
	value = `"{{` + value + `}}"`
	text := fmt.Sprintf("reads: %s\nserves: %s\nwaive: [%s]", f.reads, f.serves, f.waiver) + `
name: mock
image: mock
port: 1
protos: [mock.proto]
election_timeout: 200ms
status: {` + request("status", "unknown") + `, leader: ` + value + `}
get: {` + request("get,{{.Key}}", "absent") + `, value: ` + value + `}
put: {` + request("put,{{.Key}},{{.Value}}", "unknown") + `}
cas: {` + request("cas,{{.Key}},{{.Old}},{{.New}}", "other") + `,
  before: [{` + request("equals,{{.Key}},{{.Old}}", "other") + `, prepares: true}]}
operations:
  delete: {` + request("delete,{{.Key}}", "absent") + `,
    before: [{` + request("get,{{.Key}}", "absent") + `, prepares: true}]}
  append: {` + request("append,{{.Key}},{{.Value}}", "unknown") + `}
  increment: {` + request("increment,{{.Key}}", "unknown") + `, value: ` + value + `}
  range: {` + request("range,{{.Prefix}}", "absent") + `, items: ` + value + `,
    item: {key: "{{index .Item 0}}", value: "{{index .Item 1}}"}}
`
	if f.hasSessions() {
		text += `  open_session: {` + request("open_session", "unknown") + `, session: ` + value + "}\n"
	}
	if f.workload == "append" && f.protocol == "resp" { // the other protocols have conditions
		text += `  plain_txn: {` + request("txn,{{b64 (printf `{%q:%s}` `then` (json .Steps))}}", "unknown") +
			`, items: ` + value + `,
    item: {found: "{{index .Item 0}}", value: "{{index .Item 1}}"}}
`
	} else if slices.Contains(txnWorkloads, f.workload) {
		text += `  txn: {` + request("txn,{{b64 (json .Txn)}}", "other") + `, items: ` + value + `,
    item: {found: "{{index .Item 0}}", value: "{{index .Item 1}}"}}
`
	}
	if f.workload == "native-queue" {
		text += `workloads:
  queue:
    enqueue: {` + request("append,{{.Key}},{{.Value}} ", "unknown") + `}
    dequeue: {` + request("dequeue,{{.Key}}", "absent") + `, value: ` + value + `}
`
	}
	return text
}
