package described

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// twoNodes are n1 and n2 at addresses without a server.
func twoNodes() []sut.Node {
	return []sut.Node{{ID: "n1", Addr: netip.MustParseAddr("10.0.0.1")},
		{ID: "n2", Addr: netip.MustParseAddr("10.0.0.2")}}
}

func TestAClientKnowsAllNodesAndItsOwnNumber(t *testing.T) {
	s := open(t, `
name: p
program:
  command: [client, '--me={{.Node.Number}}', '--all={{nodes "ADDR" "," .Nodes}}']
`, nil)
	all := twoNodes()
	s.Acquaint(all)
	got, err := tmpl.RenderArgs(s.spec.Program.Command, s.layout.commandData(all[1]))
	want := []string{"client", "--me=2", "--all=10.0.0.1,10.0.0.2"}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

func TestEmptyTemplateArgumentIsDropped(t *testing.T) {
	s := open(t, `
name: p
program: {binary: x}
node:
  args: ['{{if gt .Node.Number 1}}--join{{end}}', '{{if gt .Node.Number 1}}n1{{end}}', "", last]
`, nil)
	all := twoNodes()
	for i, want := range [][]string{{"", "last"}, {"--join", "n1", "", "last"}} {
		if diff := cmp.Diff(want, s.Command(all[i], all).Args); diff != "" {
			t.Errorf("node %d: %s", i+1, diff)
		}
	}
}

func TestARequestHasTheHeadersOfTheFile(t *testing.T) {
	text := strings.Replace(file, "port: 80", "port: 80\noptions: {mode: slow, token: ''}\n"+
		`headers: {Authorization: "{{.Options.token}}", X-All: "yes"}`, 1)
	text = strings.Replace(text, "options: {mode: slow}\n", "", 1)
	text = strings.Replace(text, "  path: /put\n",
		"  path: /put\n  headers: {If-Match: '{{.Key}}', X-All: 'no'}\n", 1)
	var got http.Header
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = r.Header
	}))
	defer server.Close()
	addr := netip.MustParseAddrPort(server.Listener.Addr().String())
	ask := func(token string) {
		s := open(t, text, map[string]string{"token": token})
		s.spec.Ports = []uint16{addr.Port()}
		n := sut.Node{ID: "n1", Addr: addr.Addr()}
		if err := dial(t, s, n).Put(t.Context(), "k", "v"); err != nil {
			t.Fatal(err)
		}
	}
	ask("Bearer x")
	if got.Get("Authorization") != "Bearer x" || got.Get("If-Match") != "k" ||
		got.Get("X-All") != "no" {
		t.Errorf("got %v", got)
	}
	ask("")
	if _, sent := got["Authorization"]; sent {
		t.Errorf("a header that yields nothing was sent: %v", got)
	}
	_, err := New(sut.Ref{Name: "f", Spec: strings.Replace(text, "X-All: \"yes\"", `"X All": "yes"`, 1)})
	if err == nil || !strings.Contains(err.Error(), "X All: want a name like") {
		t.Errorf("an invalid header: %v", err)
	}
}

// answering starts a node that answers by path and records the requests.
func answering(t *testing.T, s *System, answers map[string]int) (sut.Node, *[]string) {
	t.Helper()
	var asked []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.Path)
		w.WriteHeader(answers[r.URL.Path])
		_, _ = w.Write([]byte(`{"leader":1,"term":3}`))
	}))
	t.Cleanup(server.Close)
	addr := netip.MustParseAddrPort(server.Listener.Addr().String())
	s.spec.Ports = []uint16{addr.Port()}
	return sut.Node{ID: "n1", Addr: addr.Addr()}, &asked
}

func TestAClusterIsInitialisedOnceByItsFirstNode(t *testing.T) {
	s := open(t, file+"init: {method: POST, path: /init, answers: [{status: [200], is: ok}]}\n", nil)
	answers := map[string]int{"/init": 503, "/status": 200}
	n, asked := answering(t, s, answers)
	other := sut.Node{ID: "n2", Addr: n.Addr}
	s.Acquaint([]sut.Node{n, other})
	if _, err := s.Status(t.Context(), other); err != nil || slices.Contains(*asked, "/init") {
		t.Errorf("the second node was asked %v, %v", *asked, err)
	}
	if _, err := s.Status(t.Context(), n); err == nil || !strings.Contains(err.Error(), "initialise") {
		t.Errorf("it refuses: %v", err)
	}
	answers["/init"] = 200
	*asked = nil
	for range 2 {
		if _, err := s.Status(t.Context(), n); err != nil {
			t.Error(err)
		}
	}
	if want := []string{"/init", "/status", "/status"}; !slices.Equal(*asked, want) {
		t.Errorf("asked %v, want %v", *asked, want)
	}
}

func TestAStatusThatOnlyTheLeaderHasIsEnough(t *testing.T) {
	s := open(t, strings.Replace(file, "answers: [{status: [200], is: ok}]\n  leader",
		"answers: [{status: [200], is: ok}, {status: [421], is: follower}]\n  leader", 1), nil)
	answers := map[string]int{"/status": 421}
	n, _ := answering(t, s, answers)
	other := sut.Node{ID: "n2", Addr: n.Addr}
	st, err := s.Status(t.Context(), other)
	if err != nil || st.Role != "follower" || st.Leader != "" {
		t.Errorf("before anybody leads: %+v, %v", st, err)
	}
	answers["/status"] = 200
	want := sut.Status{ID: "n1", Leader: "n1", Role: "leader", Term: 3}
	if st, err := s.Status(t.Context(), n); err != nil || st != want {
		t.Errorf("got %+v, %v, want %+v", st, err, want)
	}
	answers["/status"] = 421
	want = sut.Status{ID: "n2", Leader: "n1", Role: "follower"} // the term is not the leader's
	if st, err := s.Status(t.Context(), other); err != nil || st != want {
		t.Errorf("got %+v, %v, want %+v", st, err, want)
	}
}

// TestBrokenProgramErrorIncludesItsOutput runs client programs with typical bugs.
func TestBrokenProgramErrorIncludesItsOutput(t *testing.T) {
	for _, c := range []struct {
		name, script string
		hopeless     bool
		says         []string
	}{
		{"it fails at its start", "echo no module named redis >&2; exit 3", false,
			[]string{"the client program: it ended with exit code 3", "no module named redis"}},
		{"it prints other things", "echo Connected; cat", true,
			[]string{`wrote "Connected"`, "standard error"}},
		{"it never ends its line", `tr "\0" x </dev/zero`, true, []string{`wrote "xxx`}},
		{"it exits with code 0", "true", false, []string{"exit code 0"}},
		{"its output has colours", `printf '\033[31mred\n' >&2; exit 1`, false, []string{`\x1b[31mred`}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := open(t, "name: p\nprogram: {command: [sh, -c, '"+
				strings.ReplaceAll(c.script, "'", "''")+"']}\n", nil)
			_, err := s.Status(t.Context(), sut.Node{ID: "n1"})
			if !sut.IsOwn(err) || sut.IsHopeless(err) != c.hopeless {
				t.Errorf("got %v, want it to be no trouble of the node, hopeless %v", err, c.hopeless)
			}
			for _, want := range c.says {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("got %v, want %q in it", err, want)
				}
			}
		})
	}
}

func TestAProgramThatHasWorkedEndsWithItsNode(t *testing.T) {
	_, c := programConnOf(t)
	if _, err := c.Get(t.Context(), "there"); err != nil {
		t.Fatal(err)
	}
	if err := c.Put(t.Context(), "ends", "v"); err == nil || sut.IsOwn(err) {
		t.Errorf("got %v, want it to count as one of the node", err)
	}
}

func TestExamplesAreValid(t *testing.T) {
	files, err := filepath.Glob("../../examples/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no examples: %v", err)
	}
	for _, path := range files {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(raw), "\napiVersion: ") {
			continue // this file does not describe a store
		}
		s, err := New(sut.Ref{Name: path, Spec: string(raw)})
		if err != nil {
			t.Error(err)
			continue
		}
		if client := capability.Of(s).Program.Binary; client != "" {
			if info, err := os.Stat(client); err != nil || info.Mode()&0o111 == 0 {
				t.Errorf("%s: its client cannot be executed: %v", path, err)
			}
		}
	}
}
