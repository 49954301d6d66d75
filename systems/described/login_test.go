package described

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// logIn asks a store with the given keys for its status, and every request gets the same response.
// It returns all text that could be shown, and the secrets that were announced.
func logIn(t *testing.T, keys string, status int, body string) (shown string, announced []string) {
	t.Helper()
	s := open(t, `{name: a, port: 1, get: {path: /, answers: [{is: ok}]},
  put: {method: PUT, path: /, answers: [{is: ok}]}, `+keys+"}", nil)
	nodes := serveNodes(t, s, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			w.WriteHeader(status)
			_, _ = fmt.Fprint(w, body)
		}
	})
	ctx := secret.WithListener(t.Context(), func(v string) { announced = append(announced, v) })
	ctx = exchange.WithObserver(ctx, func(e exchange.Exchange) { shown += fmt.Sprintln(e) })
	_, err := s.Status(ctx, nodes[0])
	return shown + fmt.Sprint(err), slices.Compact(slices.Sorted(slices.Values(announced)))
}

func TestTheBodyOfALoginIsNeverShown(t *testing.T) {
	const (
		request = `method: POST, body: '{"pin": "lion"}', answers: [{status: [403], is: fail},
  {status: [201], when: '{{lt .JSON.a 1}}', is: ok}, {status: [200], is: ok}]`
		response = `{"a": "tiger", "more": [{"b": "puma"}]}`
	)
	for _, keys := range []string{
		`init: {path: /login, %s}`,
		`init: {path: /session, %s, keep: {a: "{{.JSON.a}}"}, repeat_if: {status: [401]}}`,
		`init: {path: /oauth, %s, keep: {token: "{{.JSON.missing}}"}}`,
		`status: {path: /, role: leader, answers: [{is: ok}], headers: {Cookie: "{{.Kept.a}}"},
  before: [{path: /oauth, %s, keep: {a: "{{.JSON.a}}"}}]}`,
	} {
		for _, status := range []int{200, 201, 403, 500} {
			shown, _ := logIn(t, fmt.Sprintf(keys, request), status, response)
			isShown := func(value string) bool { return strings.Contains(shown, value) }
			if slices.ContainsFunc([]string{"lion", "tiger", "puma"}, isShown) ||
				!isShown(fmt.Sprint(status, " [secret] with the fields a, more.b")) {
				t.Errorf("%s, status %d: got %s, want only the names of fields", keys, status, shown)
			}
		}
	}
	shown, _ := logIn(t, "init: {path: /join, "+request+"}", 500, response)
	if !strings.Contains(shown, "tiger") {
		t.Errorf("got %s, want the body of a step that is no login", shown)
	}
}

func TestTokensThatAreNotKeptAreAnnounced(t *testing.T) {
	const token = "Zq81xPw7nK2mV9b4cT5e"
	for _, body := range []string{
		`{"refresh_token": "%s", "token_type": "Bearer", "expires_in": 3600, "scope": "read write"}`,
		`{"auth": {"refresh": ["%s"]}, "member_id": "8e9e05c52164694d", "term": "10276657743932975"}`,
		`{"session_id": "%s"}`,
		`token_type=bearer&refresh_token=%s`,
	} {
		for _, status := range []int{200, 500} {
			_, got := logIn(t, "init: {method: POST, path: /login, answers: [{status: [200], is: ok}]}",
				status, fmt.Sprintf(body, token))
			if !slices.Equal(got, []string{token}) {
				t.Errorf("%s, status %d: got %q, want only the token", body, status, got)
			}
		}
	}
}
