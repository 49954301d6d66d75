package described

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// file is the file of a system with every kind of answer.
const file = `
name: store
options: {mode: slow}
node:
  args: ["--id={{.Node.Number}}", '--all={{nodes "ID=ADDR:1" "," .Nodes}}', "--{{.Options.mode}}"]
  env: {NAME: "{{.Node.ID}}"}
  data: /data
port: 80
get:
  path: /get/{{path .Key}}?mode={{.Options.mode}}
  answers:
    - {status: [200], when: '{{eq .JSON.found false}}', is: absent}
    - {status: [200], is: ok}
  value: "{{.JSON.value}}"
put:
  method: PUT
  path: /put
  body: '{"k":{{json .Key}},"v":{{json .Value}}}'
  answers: [{status: [200, 204], is: ok}]
cas:
  method: POST
  path: /cas
  body: "{{.Key}} {{.Old}} {{.New}}"
  answers: [{status: [200], is: ok}, {status: [409], is: other}]
  value: "{{.Body}}"
errors:
  - {status: [503], when: '{{contains .Body "certainly not"}}', is: fail}
  - {status: [421], is: fail}
status:
  path: /status
  answers: [{status: [200], is: ok}]
  leader: "n{{.JSON.leader}}"
  term: "{{.JSON.term}}"
`

func open(t *testing.T, text string, options map[string]string) *System {
	t.Helper()
	s, err := New(sut.Ref{Name: "dir/store.yaml", Spec: text, Options: options})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// serve starts a node of s that answers every request with status and body. The string holds the
// last request.
func serve(t *testing.T, s *System, status int, body string) (sut.Node, *string) {
	t.Helper()
	asked := new(string)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got, _ := io.ReadAll(r.Body)
		*asked = strings.TrimSpace(r.Method + " " + r.URL.String() + " " + string(got))
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(server.Close)
	addr := netip.MustParseAddrPort(server.Listener.Addr().String())
	s.spec.Ports = []uint16{addr.Port()}
	return sut.Node{ID: "n1", Addr: addr.Addr()}, asked
}

func dial(t *testing.T, s *System, n sut.Node) sut.KV {
	t.Helper()
	conn, err := s.Dial(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn.(sut.KV)
}

func TestARequestIsFilledInAndItsResponseIsRead(t *testing.T) {
	s := open(t, file, map[string]string{"mode": "quick"})
	n, asked := serve(t, s, 200, `{"found":true,"value":12345678901234567890}`)
	v, err := dial(t, s, n).Get(t.Context(), "a/b")
	if want := (sut.Value{Data: "12345678901234567890", Present: true}); err != nil || v != want {
		t.Errorf("got %v, %v, want %v", v, err, want)
	}
	if want := "GET /get/a%2Fb?mode=quick"; *asked != want {
		t.Errorf("asked %q, want %q", *asked, want)
	}
	n, _ = serve(t, s, 200, `{"found":false}`)
	if v, err := dial(t, s, n).Get(t.Context(), "k"); err != nil || v.Present {
		t.Errorf("an absent key: got %v, %v", v, err)
	}
	n, asked = serve(t, s, 204, "")
	err = dial(t, s, n).Put(t.Context(), "k", `"x"`)
	if want := `PUT /put {"k":"k","v":"\"x\""}`; err != nil || *asked != want {
		t.Errorf("asked %q, %v, want %q", *asked, err, want)
	}
	for status, want := range map[int]sut.CASResult{
		200: {Swapped: true}, 409: {Found: &sut.Value{Data: "17", Present: true}},
	} {
		n, asked = serve(t, s, status, "17")
		got, err := dial(t, s, n).CAS(t.Context(), "k", "1", "2")
		if diff := cmp.Diff(want, got); err != nil || diff != "" || *asked != "POST /cas k 1 2" {
			t.Errorf("asked %q, %v\n%s", *asked, err, diff)
		}
	}
}

func TestOnlyDeclaredErrorsAreDefinite(t *testing.T) {
	for _, c := range []struct {
		name     string
		status   int
		body     string
		definite bool
	}{
		{"by its status", 421, "", true},
		{"by what it says", 503, "certainly not", true},
		{"it says something else", 503, "perhaps", false},
		{"no rule matches", 500, "", false},
		{"a rule for absent keys does not apply to a write", 404, "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := open(t, file, nil)
			n, _ := serve(t, s, c.status, c.body)
			err := dial(t, s, n).Put(t.Context(), "k", "v")
			if err == nil || sut.Definite(err) != c.definite {
				t.Errorf("got %v, want definite %v", err, c.definite)
			}
		})
	}
	s := open(t, file, nil)
	n, _ := serve(t, s, 200, `no JSON`)
	if v, err := dial(t, s, n).Get(t.Context(), "k"); err == nil {
		t.Errorf("an answer that cannot be read: got %v", v)
	}
}

func TestMissingFieldIsNotAValue(t *testing.T) {
	for body, want := range map[string]sut.Value{
		`{"found":true}`:                                {},
		`{"found":true,"value":null}`:                   {},
		`{"found":true,"value":"\u003cno value\u003e"}`: {Data: "<no value>", Present: true},
	} {
		s := open(t, file, nil)
		n, _ := serve(t, s, 200, body)
		v, err := dial(t, s, n).Get(t.Context(), "k")
		if v != want || (err == nil) != want.Present {
			t.Errorf("%s: read %+v, %v, want %+v", body, v, err, want)
		}
		n, _ = serve(t, s, 200, `{"leader":null}`)
		st, err := s.Status(t.Context(), n)
		if err != nil || st.Leader != "" || st.Term != 0 {
			t.Errorf("a node without a leader: got %+v, %v", st, err)
		}
	}
}

func TestTheNodesCommandIsFilledIn(t *testing.T) {
	s := open(t, file, nil)
	all := []sut.Node{{ID: "n1", Addr: netip.MustParseAddr("10.0.0.1")},
		{ID: "n2", Addr: netip.MustParseAddr("10.0.0.2")}}
	want := sut.Command{
		Args: []string{"--id=2", "--all=n1=10.0.0.1:1,n2=10.0.0.2:1", "--slow"},
		Env:  map[string]string{"NAME": "n2"}, DataDir: "/data",
	}
	if diff := cmp.Diff(want, s.Command(all[1], all)); diff != "" {
		t.Error(diff)
	}
}

func TestStatusIsParsed(t *testing.T) {
	s := open(t, file, nil)
	n, _ := serve(t, s, 200, `{"leader":2,"term":7}`)
	got, err := s.Status(t.Context(), n)
	want := sut.Status{ID: "n1", Leader: "n2", Role: "follower", Term: 7}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	if s.Leaderless() {
		t.Error("a system that reports its leader counts as leaderless")
	}
	s = open(t, strings.Replace(file, "\nstatus:\n", "\nstatus:\n  commit: '1'\n", 1), nil)
	if diff := cmp.Diff([]string{"applied"}, capability.Of(s).MissingIndexes); diff != "" {
		t.Error(diff)
	}
}

func TestNodeWithoutStatusIsReadyWhenProbeSucceeds(t *testing.T) {
	before, after, _ := strings.Cut(file, "status:\n")
	s := open(t, before+"#"+strings.ReplaceAll(after, "\n", "\n#"), nil)
	n, asked := serve(t, s, 200, `{"found":false}`)
	if _, err := s.Status(t.Context(), n); err == nil || !strings.Contains(*asked, probeKey) ||
		!strings.HasPrefix(*asked, "PUT") {
		t.Errorf("asked %q, %v, want a write and not to be ready", *asked, err)
	}
	n, _ = serve(t, s, 200, `{"found":true,"value":1}`)
	if _, err := s.Status(t.Context(), n); err != nil {
		t.Errorf("it shows it: %v", err)
	}
	n, asked = serve(t, s, 200, `{"found":false}`)
	if _, err := s.Status(t.Context(), n); err != nil || strings.HasPrefix(*asked, "PUT") {
		t.Errorf("asked %q, %v: what is lost later is for the checker to see", *asked, err)
	}
	if !s.Leaderless() {
		t.Error("a system that reports no leader does not count as leaderless")
	}
}

func TestInvalidFileErrors(t *testing.T) {
	change := func(old, new string) string { return strings.Replace(file, old, new, 1) }
	for _, c := range []struct{ name, text, want string }{
		{"it is empty", "", "the file is empty"},
		{"it is not YAML", "a: [", "not closed"},
		{"an unknown field", file + "colour: red\n",
			"store.yaml:34:1: colour: there is no such key"},
		{"two images", file + "image: a\nbinary: b\n", "set at most one of them"},
		{"no port", change("port: 80", ""), "port: want"},
		{"a write without a method", change("method: PUT", ""), "want the HTTP method"},
		{"a template that does not end", change("{{.JSON.value}}", "{{.JSON"),
			`store.yaml:14:3: value: "{{.JSON": unclosed`},
		{"a template of a command with an unknown field", change("{{.Node.Number}}", "{{.Node.Age}}"),
			"Age"},
		{"a template of a command that names an unknown option",
			change("--{{.Options.mode}}", "--{{.Options.mood}}"), `store.yaml:5:77: args: there is no option "mood"`},
		{"a request that prints an unknown option", change("?mode={{.Options.mode}}",
			"?mode={{.Options.mood}}"), `store.yaml:10:3: path: there is no option "mood": add it to options`},
		{"a request with an unknown field", change("{{path .Key}}", "{{path .Kee}}"),
			"path: there is no .Kee: want one of .Ack, "},
		{"an answer with an unknown field", change("{{.JSON.value}}", "{{.Jason.value}}"),
			"there is no .Jason"},
		{"a name in a branch that the first node does not take",
			change("{{.Node.Number}}", "{{if gt .Node.Number 1}}{{.Node.Adr}}{{end}}"),
			"args: there is no .Node.Adr: want one of .Node.Addr, .Node.ID, .Node.Kind, .Node.Name"},
		{"a name of the data within a list",
			change("{{.Node.Number}}", "{{range .Nodes}}{{.ID}}{{$.Nod.ID}}{{end}}"), "there is no .Nod:"},
		{"an answer that a write cannot have", change("[200, 204], is: ok", "[200], is: absent"),
			`store.yaml:19:29: is: "absent": want one of ok, fail, unknown`},
		{"no client at all", "name: x\n", `"get" and "put", or the key "program"`},
		{"two kinds of client", file + "program: {binary: x}\n", `either "program" or the requests`},
		{"a wrong duration", file + "election_timeout: soon\n", "want a duration"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := New(sut.Ref{Name: "store.yaml", Spec: c.text})
			if err == nil || !strings.Contains(err.Error(), c.want) ||
				!strings.Contains(err.Error(), "store.yaml") {
				t.Errorf("got %v, want one with %q", err, c.want)
			}
		})
	}
	if _, err := New(sut.Ref{Name: "x", Spec: change("?mode={{.Options.mode}}",
		"{{if .Options.old}}?mode={{.Options.old}}{{end}}")}); err != nil {
		t.Errorf("a branch for an option that is gone: %v", err)
	}
	_, err := New(sut.Ref{Name: "x", Spec: file, Options: map[string]string{"speed": "1"}})
	if err == nil || !strings.Contains(err.Error(), `no option "speed": there is mode`) {
		t.Errorf("an unknown option: %v", err)
	}
}

func TestBuiltinFilesAreValid(t *testing.T) {
	for _, name := range []string{"raftexample", "hashicorp"} {
		s, err := Builtin(name, nil)
		if err != nil || s.Name() != name {
			t.Errorf("%s: %v", name, err)
		}
	}
	if s, err := Builtin("raftexample", nil); err != nil || !s.Lacks("cas") || s.Lacks("read") {
		t.Error("raftexample has no cas, and can read")
	}
}

func TestLeadershipIsTransferredIfTheFileSaysHow(t *testing.T) {
	without := open(t, file, nil)
	if sut.CanTransfer(without) {
		t.Error("a file without transfer can transfer leadership")
	}
	if err := without.Transfer(t.Context(), sut.Node{}, sut.Node{}); !errors.Is(err,
		errors.ErrUnsupported) {
		t.Errorf("got %v, want ErrUnsupported", err)
	}
	s := open(t, file+`
transfer:
  method: POST
  path: /lead?node={{.To.ID}}
  answers: [{status: [200], is: ok}]
`, nil)
	n, asked := serve(t, s, 200, "")
	err := s.Transfer(t.Context(), n, sut.Node{ID: "n2"})
	if want := "POST /lead?node=n2"; err != nil || *asked != want || !sut.CanTransfer(s) {
		t.Errorf("asked %q, %v, want %q", *asked, err, want)
	}
}
