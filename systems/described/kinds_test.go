package described

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const kindsBase = `name: store
port: 80
get: {path: /, answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{is: ok}]}
status: {path: /status, answers: [{is: ok}], leader: "{{.Body}}"}
members:
  list: {path: /, answers: [{is: ok}], voters: "{{.Body}}"}
  set: {method: PUT, path: /, answers: [{is: ok}]}
`

const twoKinds = kindsBase + `node:
  args: ['{{nodes "ID" "," .Nodes}}', '{{nodes "ID" "," .Kinds.edge}}']
  env: {A: "{{.Node.Kind}}{{.Node.NumberInKind}}"}
  data: /{{.Node.Name}}
kinds:
  - {name: meta, count: 3, votes: true, serves: false}
  - {name: edge, count: 2, votes: false, serves: true, node: {args: [proxy], env: {B: b}, data: []}}
`

func TestEachKindHasItsCommand(t *testing.T) {
	s, err := New(sut.Ref{Spec: twoKinds})
	if err != nil {
		t.Fatal(err)
	}
	all := s.layout.placeholderNodes(1)
	got := []sut.Command{s.Command(all[2], all[:5]), s.Command(all[3], all[:5]),
		s.Joining(all[5], all[:3], all).Command}
	want := []sut.Command{
		{Args: []string{"n1,n2,n3", "n4,n5"}, Env: map[string]string{"A": "meta3"}, DataDir: "/n3"},
		{Args: []string{"proxy"}, Env: map[string]string{"A": "edge1", "B": "b"}},
		{Args: []string{"n1,n2,n3,n6", "n4,n5"}, Env: map[string]string{"A": "meta4"}, DataDir: "/n6"},
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Error(diff)
	}
}

func TestNodesWithoutAVoteAreNotMembersAndHaveNoRole(t *testing.T) {
	s, err := New(sut.Ref{Spec: twoKinds})
	if err != nil {
		t.Fatal(err)
	}
	n, asked := serve(t, s, 200, "n1 n2 n4")
	all := s.layout.placeholderNodes(0)
	all[0].Addr, all[3].Addr = n.Addr, n.Addr
	s.Acquaint(all)
	st, err := s.Status(t.Context(), all[3])
	if err != nil || st != (sut.Status{ID: "n4"}) || *asked != "" {
		t.Errorf("got %+v, %v after the request %q, want only a connection", st, err, *asked)
	}
	if ids, err := s.Members(t.Context(), all[0]); fmt.Sprint(ids) != "[n1 n2]" {
		t.Errorf("got the members %v, %v, want n1 and n2", ids, err)
	}
}

func TestErrorsInKindsHaveALine(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"votes: false, ", "", `want the key "votes"`},
		{"votes: true", "votes: false", "begin with the kinds that vote"},
		{"serves: true", "serves: false", "must serve"},
		{"name: meta", "name: edge", "two kinds"},
		{"name: meta", "name: a+b", "want a name"},
		{"count: 2", "count: -1", "want a count"},
		{"count: 2", "count: 9999999999", "want a count"},
		{"count: 2", "count: 2, needed: 3", "this kind of node has a count of 2"},
		{"count: 2", "count: 2, port: [1, 2, 3]", "each of the 2 nodes"},
		{"count: 2", "count: 2, port: []", "want the port"},
		{"count: 2", "services: [a]", `requires "compose"`},
		{"count: 3", "count: 3, image: x", "build under test"},
		{".Kinds.edge", ".Kinds.egde", `no kind "egde"`},
		{"kinds:", "sharded: true\nkinds:", "leave out members"},
	} {
		_, err := New(sut.Ref{Name: "s.yaml", Spec: strings.Replace(twoKinds, c.old, c.new, 1)})
		text := fmt.Sprint(err)
		if !strings.Contains(text, c.want) || !strings.HasPrefix(text, "s.yaml:") {
			t.Errorf("%s: got %v, want %q", c.new, err, c.want)
		}
	}
}

// withCompose opens a file beside the Compose file c.yml.
func withCompose(t *testing.T, text, services string) (*System, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "c.yml"), []byte(services), 0o644); err != nil {
		t.Fatal(err)
	}
	s, err := New(sut.Ref{Name: filepath.Join(dir, "s.yaml"), Spec: text})
	if err != nil {
		t.Fatal(err)
	}
	return s, s.ReadCompose(t.Context())
}

func TestClientsKnowTheReplicasOfAService(t *testing.T) {
	text := kindsBase + `compose: {file: c.yml}
kinds:
  - {name: meta, services: [a], votes: true, serves: false, needed: 3, node: {data: /data}}
  - {name: edge, services: [b], votes: false, serves: true, port: 81}`
	s, err := withCompose(t, text, "services: {a: {image: s, scale: 3}, b: {image: t}}")
	if err != nil {
		t.Fatal(err)
	}
	if s, err = New(sut.Ref{Spec: text, Hosts: s.layout.hosts, Counts: s.layout.counts}); err != nil {
		t.Fatal(err)
	}
	all, got := s.layout.placeholderNodes(1), ""
	for _, n := range s.layout.nodesOf(all, all) {
		got += fmt.Sprintf("%s:%d ", n.Name, s.spec.PortOf(n))
	}
	if want := "a-1:80 a-2:80 a-3:80 b:81 a-5:80 "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestANewMemberContinuesTheServices(t *testing.T) {
	const cluster = "compose: {file: c.yml, nodes: [db1, db2]}\nnode: {data: '/{{.Node.Name}}'}"
	const services = `
networks: {default: {ipam: {config: [{subnet: 10.1.0.0/24}]}}}
services:
  db1:
    image: s
    command: --id=00 --url=http://red:80 --bind=10.1.0.5 --peers=db1,db2
    hostname: red
    environment: {ZONE: east}
    networks: {default: {ipv4_address: 10.1.0.5}}
  db2:
    image: s
    command: --id=01 --url=http://blue:80 --bind=10.1.0.6 --peers=db1,db2
    hostname: blue
    environment: {ZONE: west}
    networks: {default: {ipv4_address: 10.1.0.6}}`
	_, err := withCompose(t, kindsBase+cluster, services)
	text := fmt.Sprint(err)
	if !strings.Contains(text, "ZONE") || !strings.Contains(text, "join.env") {
		t.Errorf("got %v, want advice to set ZONE", err)
	}
	s, err := withCompose(t, kindsBase+"  join: {env: {ZONE: z}, more_args: [--join]}\n"+cluster,
		services)
	if err != nil {
		t.Fatal(err)
	}
	all := s.layout.placeholderNodes(2)
	all[3].Addr = netip.MustParseAddr("10.9.0.14")
	for i, want := range map[int]string{
		0: "/db1 z [--id=00 --url=http://red:80 --bind=10.1.0.5 --peers=db1,db2 --join]",
		3: "/db4 z [--id=03 --url=http://db4:80 --bind=10.9.0.14 --peers=db1,db2 --join]",
	} {
		c := s.Joining(all[i], all[1:2], all)
		if got := fmt.Sprintf("%s %s %s", c.DataDir, c.Env["ZONE"], c.Args); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheProgramAsksNodesThatServeAndHaveNoPort(t *testing.T) {
	s, err := New(sut.Ref{Spec: `name: store
program: {command: [/nowhere/client]}
kinds:
  - {name: voter, count: 1, votes: true, serves: true}
  - {name: observer, count: 1, votes: false, serves: true}
  - {name: archive, count: 1, votes: false, serves: false}
`})
	if err != nil {
		t.Fatal(err)
	}
	all := s.layout.placeholderNodes(0)
	s.Acquaint(all)
	if _, err := s.Status(t.Context(), all[1]); !strings.Contains(fmt.Sprint(err), "/nowhere") {
		t.Errorf("the observer: got %v, want the error of the program", err)
	}
	if _, err := s.Status(t.Context(), all[2]); err != nil {
		t.Errorf("the archive: got %v, want it to be ready without a request", err)
	}
}
