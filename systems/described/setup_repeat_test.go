package described

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// guardedStore is a cluster whose nodes want a token, and may be sealed.
type guardedStore struct {
	mu           sync.Mutex
	tokens       map[string]string // the valid token of each node
	issued       int
	oneSession   bool // a login replaces the token of all nodes
	refuseLogins bool
	sealed       string // a node
	requests     []string
}

func (g *guardedStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	id, path := r.Header.Get("Node"), r.URL.Path
	g.requests = append(g.requests, id+path)
	switch {
	case path == "/login" && g.refuseLogins:
		w.WriteHeader(http.StatusForbidden)
	case path == "/login" || path == "/init":
		g.issued++
		if g.tokens[id] = fmt.Sprint(g.issued); g.oneSession {
			g.tokens["n1"], g.tokens["n2"] = g.tokens[id], g.tokens[id]
		}
		_, _ = fmt.Fprintf(w, `{"token":%q,"key":"k"}`, g.tokens[id])
	case g.sealed == id && path != "/unseal/k":
		w.WriteHeader(http.StatusLocked)
	case r.Header.Get("Token") != g.tokens[id]:
		w.WriteHeader(http.StatusUnauthorized)
	case path == "/unseal/k":
		g.sealed = ""
	default:
		_, _ = fmt.Fprint(w, "{}")
	}
}

const (
	okOr403    = "answers: [{status: [200], is: ok}, {status: [403], is: fail}]"
	keepsToken = okOr403 + `, keep: {token: "{{.JSON.token}}"}`
	loginStep  = "{path: /login, " + keepsToken + "}"
	initStep   = "{path: /init, " + okOr403 + `, keep: {key: "{{.JSON.key}}"}}`
	unsealStep = `{for: all, path: "/unseal/{{.Kept.key}}", repeat_if: {status: [423]}, ` +
		okOr403 + "}"
)

// bootGuarded runs steps as init, and then calls change. A put with status 401 means refusal.
func bootGuarded(
	t *testing.T, steps string, refusal sysfile.Meaning, founders int, change func(*guardedStore),
) (*System, []sut.Node, *guardedStore) {
	t.Helper()
	s := open(t, fmt.Sprintf(`
name: store
port: 80
headers: {Token: "{{.Kept.token}}", Node: "{{.Node.ID}}"}
get: {path: /get, answers: [{status: [200], is: ok}]}
put: {method: PUT, path: /put, answers: [{status: [200], is: ok}, {status: [401], is: %s}]}
status: {path: /status, answers: [{status: [200], is: ok}]}
init: [%s]`, refusal, steps), nil)
	s.requests.setup.initialNodes = founders
	g := &guardedStore{tokens: map[string]string{}}
	nodes := serveNodes(t, s, g.ServeHTTP)
	if _, err := s.Status(t.Context(), nodes[0]); err != nil {
		t.Fatal(err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.requests = nil
	change(g)
	return s, nodes, g
}

func (g *guardedStore) log() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return strings.Join(g.requests, " ")
}

func TestRefusedTokens(t *testing.T) {
	unchanged := func(*guardedStore) {}
	for _, c := range []struct {
		name, steps string
		refusal     sysfile.Meaning
		change      func(*guardedStore)
		want        string          // the requests of a put at n2, and then at n1
		is          sysfile.Meaning // of the put at n2
		note        string
	}{
		{"an unknown write is not sent again", loginStep, sysfile.MeansUnknown, unchanged,
			"n2/put n2/login n1/put", sysfile.MeansUnknown, ""},
		{"a failed write is sent again", loginStep, sysfile.MeansFail, unchanged,
			"n2/put n2/login n2/put n1/put", sysfile.MeansOK, ""},
		{"nodes share one session", loginStep, sysfile.MeansFail,
			func(g *guardedStore) { g.oneSession = true },
			"n2/put n2/login n2/put n1/put n1/put", sysfile.MeansOK, ""},
		{"a failed login does not make a write definite", loginStep, sysfile.MeansUnknown,
			func(g *guardedStore) { g.refuseLogins = true },
			"n2/put n2/login n1/put", sysfile.MeansUnknown, "repeat the step of init at"},
		{"each node has its token from the start", "{for: all, " + loginStep[1:], sysfile.MeansFail,
			unchanged,
			"n2/put n1/put", sysfile.MeansOK, ""},
		{"a cluster is initialised once", "{path: /init, " + keepsToken + "}", sysfile.MeansFail,
			unchanged,
			"n2/put n1/put", sysfile.MeansFail, "repeat_if: {status: [401]}"},
		{"the default can be turned off", "{repeat_if: [], " + loginStep[1:], sysfile.MeansFail,
			unchanged,
			"n2/put n1/put", sysfile.MeansFail, ""},
	} {
		s, nodes, g := bootGuarded(t, c.steps, c.refusal, 0, c.change)
		err := dial(t, s, nodes[1]).Put(t.Context(), "k", "1")
		if sysfile.MeaningOfError(err) != c.is || sut.IsOwn(err) ||
			!strings.Contains(fmt.Sprint(err), c.note) {
			t.Errorf("%s: got %v, want %s with %q", c.name, err, c.is, c.note)
		}
		if err := dial(t, s, nodes[0]).Put(t.Context(), "k", "1"); err != nil || g.log() != c.want {
			t.Errorf("%s: got %v after %q, want %q", c.name, err, g.log(), c.want)
		}
	}
}

func TestClientsShareALogin(t *testing.T) {
	s, nodes, g := bootGuarded(t, loginStep, sysfile.MeansUnknown, 0,
		func(g *guardedStore) { clear(g.tokens) })
	var wg sync.WaitGroup
	for range 8 {
		kv := dial(t, s, nodes[0])
		wg.Go(func() {
			if _, err := kv.Get(t.Context(), "k"); err != nil {
				t.Error(err)
			}
		})
	}
	if wg.Wait(); strings.Count(g.log(), "login") != 1 {
		t.Errorf("got %q, want one login", g.log())
	}
}

func TestStatusUnsealsANodeThatJoins(t *testing.T) {
	s, nodes, g := bootGuarded(t, initStep+","+loginStep+","+unsealStep, sysfile.MeansUnknown, 1,
		func(g *guardedStore) { g.sealed = "n2" })
	const want = "n2/status n2/unseal/k n2/login n2/unseal/k n2/status"
	if _, err := s.Status(t.Context(), nodes[1]); err != nil || g.log() != want {
		t.Errorf("got %v after %q, want %q", err, g.log(), want)
	}
}

func TestStepIsRepeatedWithoutAResponse(t *testing.T) {
	s := open(t, file+`init:
  {path: /open, answers: [{is: ok}], repeat_if: {when: '{{contains .Body "/status"}}'}}`, nil)
	opened := make(chan struct{}, 8)
	nodes := serveNodes(t, s, func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/open" {
			panic(http.ErrAbortHandler)
		}
		opened <- struct{}{}
	})
	if _, err := s.Status(t.Context(), nodes[0]); err == nil || len(opened) != 2 {
		t.Errorf("got %v after %d steps, want an error after 2", err, len(opened))
	}
}

func TestRepeatNeedsACondition(t *testing.T) {
	_, err := sysfile.Parse("s.yaml", file+"init: {path: /open, answers: [{is: ok}], repeat_if: {}}")
	if !strings.Contains(fmt.Sprint(err), `want "status" or "when"`) {
		t.Errorf("got %v", err)
	}
}

func TestWhichKeptValuesAreSecret(t *testing.T) {
	const random = "Zq81xPw7nK2m"
	step := func(path, name, value, more string) string {
		return fmt.Sprintf("{path: %s, answers: [{is: ok}], keep: {%s: %s}%s}", path, name, value, more)
	}
	for _, c := range []struct{ keys, want string }{
		{"init: " + step("/login", "a", "tiger", ""), "tiger"},
		{"init: " + step("/login", "a", "tiger", ", repeat_if: []"), "tiger"},
		{"init: " + step("/session", "a", "tiger", ", repeat_if: {status: [403]}"), "tiger"},
		{"init: " + step("/init", "root_token", "tiger", ""), "tiger"},
		{"init: " + step("/init", "a", random, ""), random},
		{"init: {path: /, answers: [{is: ok}], before: [" + step("/a", "a", random, "") + "]}", random},
		{"init: " + step("/init", "id", "'4711'", ""), ""},
		{"status: {path: /, role: leader, answers: [{is: ok}], before: [" +
			step("/login", "a", "tiger", "") + ", " + step("/lock", "token", random, "") + "]}", "tiger"},
	} {
		s := open(t, `{name: a, port: 1, get: {path: /, answers: [{is: ok}]},
  put: {method: PUT, path: /, answers: [{is: ok}]}, `+c.keys+"}", nil)
		nodes := serveNodes(t, s, func(http.ResponseWriter, *http.Request) {})
		var got string
		ctx := secret.WithListener(t.Context(), func(value string) { got += value })
		if _, err := s.Status(ctx, nodes[0]); got != c.want {
			t.Errorf("%s: got %q (%v), want %q", c.keys, got, err, c.want)
		}
	}
}
