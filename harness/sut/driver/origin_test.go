package driver

import (
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/exchange"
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
	if want := (exchange.Origin{Read: true}); *origin != want {
		t.Errorf("got %+v, want %+v", *origin, want)
	}
}
