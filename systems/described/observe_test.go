package described

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
)

func TestObserverSeesEachExchange(t *testing.T) {
	for status, want := range map[int]exchange.Exchange{
		200: {Answer: "200 text", Rule: "dir/store.yaml:19", Meaning: "ok"},
		421: {Answer: "421 text", Rule: "dir/store.yaml:28", Meaning: "fail"},
		500: {Answer: "500 text", Meaning: "unknown"},
	} {
		want.Operation, want.Node, want.Request = "put", "n1", `PUT /put {"k":"k","v":"1"}`
		s := open(t, file, nil)
		n, _ := serve(t, s, status, "text")
		var got []exchange.Exchange
		ctx := exchange.WithObserver(t.Context(), func(e exchange.Exchange) { got = append(got, e) })
		want.Err = dial(t, s, n).Put(ctx, "k", "1")
		if len(got) != 1 || !cmp.Equal(got[0], want, cmpopts.EquateErrors()) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
