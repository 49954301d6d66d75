package described

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// The store has not seen the number of such a cas, so it would rightly carry out the repeat.
func TestACASThatAReadDecidedIsNotRepeated(t *testing.T) {
	s := open(t, plainFile+`
headers: {X-Request: "{{.Session}}/{{.Seq}}"}
operations:
  open_session: {method: POST, path: /, session: s, answers: [{is: ok}]}
cas:
  before: [{path: /, prepares: true, answers: [{when: "{{eq .Body .Old}}", is: ok}, {is: other}]}]
  method: PUT
  path: /
  answers: [{is: ok}]
`, nil)
	var reads atomic.Int32
	nodes := serveNodes(t, s, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && reads.Add(1) > 1 {
			_, _ = io.WriteString(w, "1")
		}
	})
	ctx, origin := exchange.WithOrigin(t.Context(), "n1")
	view, err := dial(t, s, nodes[0]).(sut.Retrier).Once(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if res, _ := view.(sut.KV).CAS(ctx, "k", "1", "2"); res.Swapped {
			t.Error("the value was swapped")
		}
	}
	if want := (exchange.Origin{Read: true}); !cmp.Equal(*origin, want) {
		t.Errorf("got %+v, want %+v", *origin, want)
	}
}

func TestLaterRulesApplyAfterAFailedTemplate(t *testing.T) {
	s := open(t, `
name: store
image: store
port: 1
get: {path: /, answers: [{is: ok}]}
put:
  method: PUT
  path: /
  answers: [{when: "{{(index .JSON.results 0).rows}}", is: ok}, {is: fail}]
errors: [{when: '{{eq .JSON.error "not leader"}}', is: fail}]
`, nil)
	for body, want := range map[string]string{
		`{"results":[],"error":"not leader"}`: "fail",
		`{"results":[],"error":"other"}`:      "unknown", // "otherwise" is not known to apply
	} {
		n, _ := serve(t, s, 200, body)
		var seen exchange.Exchange
		ctx := exchange.WithObserver(t.Context(), func(e exchange.Exchange) { seen = e })
		if err := dial(t, s, n).Put(ctx, "k", "1"); err == nil || seen.Meaning != want ||
			!strings.Contains(seen.FailedTemplate, "index out of range") {
			t.Errorf("%s: got %+v, want %s and the error of the template", body, seen, want)
		}
	}
}

func TestRedirectsAreRecordedEvenIfTheOperationFails(t *testing.T) {
	s := open(t, `
name: store
image: store
port: 1
get: {path: /, answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{status: [421], is: fail, redirect: "{{.Body}}"}]}
`, nil)
	n, _ := serve(t, s, 421, "n1")
	ctx, origin := exchange.WithOrigin(t.Context(), "n1")
	if err := dial(t, s, n).Put(ctx, "k", "1"); err == nil || len(origin.Redirects) != maxRedirects ||
		origin.Redirects[0] != (exchange.Redirect{From: "n1", To: "n1", Error: `status 421: "n1"`}) {
		t.Errorf("got %v after %+v", err, origin.Redirects)
	}
}
