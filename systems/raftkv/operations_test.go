package raftkv

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestAConnectionCanDoWhatTheSystemClaims(t *testing.T) {
	conn := serve(t, answering(200, `{"session":7}`))
	view, err := conn.Once(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range Default().Abilities() {
		if !sut.Can(conn, a) || !sut.Can(view, a) {
			t.Errorf("a connection, or its view, is not able to %s", a)
		}
	}
}

// script answers by path. It records the requests with sorted fields, and without the timeout that
// some of them have.
func script(t *testing.T, answers map[string]string) (client, *[]string) {
	var asked []string
	return serve(t, func(w http.ResponseWriter, r *http.Request) {
		var fields map[string]any
		if err := json.NewDecoder(r.Body).Decode(&fields); err != nil {
			t.Error(err)
		}
		delete(fields, "timeout_ms")
		body, _ := json.Marshal(fields) // they come from JSON
		asked = append(asked, r.URL.Path+" "+string(body))
		answering(200, answers[r.URL.Path])(w, r)
	}), &asked
}

func TestATransactionIsSentAndUnderstood(t *testing.T) {
	conn, asked := script(t, map[string]string{"/v1/txn": `{"succeeded":true,"results":[` +
		`{"found":true,"value":"3","version":7},{"version":9},{"version":9,"value":"ab"}]}`})
	old, zero, seven := "1", uint64(0), uint64(7)
	res, err := conn.Txn(t.Context(), sut.Txn{
		If: []sut.Condition{{Key: "a", Value: &old}, {Key: "b", Version: &zero},
			{Key: "c", Version: &seven}},
		Then: []sut.Step{{Do: sut.StepGet, Key: "a"}, {Do: sut.StepPut, Key: "b", Value: "2"},
			{Do: sut.StepAppend, Key: "c", Value: "b"}},
	})
	want := sut.TxnResult{Succeeded: true,
		Values: []sut.Value{{Data: "3", Present: true, Version: 7}, {}, {}}}
	if diff := cmp.Diff(want, res); diff != "" || err != nil {
		t.Errorf("%v\n%s", err, diff)
	}
	sent := `/v1/txn {"compare":[{"key":"a","value":"1"},{"exists":false,"key":"b"},` +
		`{"key":"c","version":7}],"else":[],"then":[{"key":"a","op":"get"},{"key":"b","op":"put",` +
		`"value":"2"},{"key":"c","op":"append","value":"b"}]}`
	if diff := cmp.Diff([]string{sent}, *asked); diff != "" {
		t.Error(diff)
	}
}

func TestAListOfManyPagesIsReadToItsEnd(t *testing.T) {
	pages := []string{
		`{"items":[{"key":"s/1","value":"a","version":3}],"more":true}`,
		`{"items":[{"key":"s/2","value":"b","version":4}],"more":false}`,
	}
	var starts []string
	conn := serve(t, func(w http.ResponseWriter, r *http.Request) {
		var req struct{ Start string }
		if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
			t.Error(err)
		}
		starts = append(starts, req.Start)
		answering(200, pages[len(starts)-1])(w, r)
	})
	items, err := conn.Pages(t.Context(), "s/", 1)
	if err != nil || len(items) != 2 || items[1].Key != "s/2" || items[1].Data != "b" {
		t.Errorf("got %v, %v", items, err)
	}
	if diff := cmp.Diff([]string{"s/", "s/1\x00"}, starts); diff != "" {
		t.Error(diff)
	}
}

func TestAStatusIsUnderstood(t *testing.T) {
	s, n := systemAt(t, listen(t, answering(200,
		`{"role":"leader","leader":"n1","term":3,"commit":9,"applied":8,"digest":"4f1b"}`)))
	got, err := s.Status(t.Context(), n)
	want := sut.Status{ID: "n1", Role: "leader", Leader: "n1", Term: 3, Commit: 9, Applied: 8,
		Digest: "4f1b"}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v\n%s", err, diff)
	}
}

func TestOperatorsSendOneRequest(t *testing.T) {
	var asked []string
	s, n := systemAt(t, listen(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // after an error, the requests differ
		asked = append(asked, r.URL.Path+" "+strings.ReplaceAll(string(body), " ", ""))
		answering(200, `{"ok":true}`)(w, r)
	}))
	ctx, other := t.Context(), sut.Node{ID: "n2"}
	err := errors.Join(s.(sut.Transferring).Transfer(ctx, n, other),
		s.(sut.Learning).ChangeMembers(ctx, n, []sut.Node{n}, []sut.Node{other}),
		s.(sut.Maintained).Maintain(ctx, n, "snapshot"))
	want := []string{
		`/v1/admin/transfer {"to":"n2","wait":true,"timeout_ms":9000}`,
		`/v1/admin/members {"voters":["n1"],"learners":["n2"],"wait":true,"timeout_ms":9000}`,
		`/v1/admin/snapshot {}`,
	}
	if diff := cmp.Diff(want, asked); diff != "" || err != nil {
		t.Errorf("%v\n%s", err, diff)
	}
}
