package described

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// readWith sends the read r, which has further keys, to a node that handles it with h.
func readWith(t *testing.T, keys string, allPages bool, h http.HandlerFunc) api.Result {
	t.Helper()
	file := strings.NewReplacer("{path: /r}", "{path: /r, "+keys+"}", "  ignore: [ts]\n", "").Replace(
		apiFile("{method: PUT, path: /w}"))
	ctx := t.Context()
	if allPages {
		ctx = api.WithAllPages(ctx)
	}
	r, err := serveWith(t, open(t, file, nil), h).(api.Sender).SendRequest(ctx, api.Request{Name: "r"})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAReadHasAllPages(t *testing.T) {
	pages := func(w http.ResponseWriter, r *http.Request) {
		w.Header().Add("Link", `</r>; rel="first"`)
		switch r.URL.RawQuery {
		case "":
			w.Header().Add("Link", `<http://other.invalid/r?p={2}>; rel="next"`)
			fmt.Fprint(w, "[3,1]")
		case "p={2}":
			fmt.Fprint(w, "[2]")
		default:
			w.Header().Add("Link", `<?p=fails>; rel="next"`)
			w.WriteHeader(map[bool]int{true: 503, false: 200}[r.URL.Query().Has("p")])
			fmt.Fprint(w, "[4]")
		}
	}
	for _, c := range []struct {
		keys     string
		allPages bool
		want     string
		unread   api.Reason
	}{
		{"always: 'length <= 2'", true, "[3,1,2]", ""},
		{"unordered: [.]", true, "[1,2,3]", ""},
		{"", false, "[3,1]", api.TooManyPages},
		{"next_page: {}", true, "[3,1]", ""},
		{"query: {q: 1}", true, "[4]", api.PageFailed},
		{"query: {q: 1}, unordered: [.]", true, api.Unread, api.PageFailed},
	} {
		r := readWith(t, c.keys, c.allPages, pages)
		got := cmp.Or(r.Digest, string(r.Body))
		if got != c.want || r.Unread != c.unread || strings.Contains(r.Sent, "p=") {
			t.Errorf("%+v: got %s (%s) for %s", c, got, r.Unread, r.Sent)
		}
		if r.Stated != nil && string(r.Stated.Values[api.Always][0]) != "true" {
			t.Errorf("%s: the condition does not hold for one page", c.keys)
		}
	}
}

func TestHeadersThatAreState(t *testing.T) {
	const hash = `"5d41402abc4b"`
	for _, c := range []struct{ keys, etag, body, want string }{
		{"", `"7"`, `{"a":1}`, `{"a":1,"header:etag":"\"7\""}`},
		{"", hash, `[1]`, `[1,{"header:etag":"\"5d41402abc4b\""}]`},
		{"", `W/"7"`, `{"a":1}`, `{"a":1}`},
		{`ignore: ["header:ETag"]`, `"7"`, `[1]`, `[1]`},
		{"ignore: [by]", `"7"`, `{"by":1}`, `{"header:etag":"\"7\""}`},
		{"ignore: [by]", hash, `{"by":1}`, `{}`},
		{"response_headers: [X-Count]", `W/"7"`, "text", `["text",null,{"header:x-count":"3"}]`},
	} {
		r := readWith(t, c.keys, true, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("ETag", c.etag)
			w.Header().Set("X-Count", "3")
			fmt.Fprint(w, c.body)
		})
		if string(r.Body) != c.want {
			t.Errorf("%+v: got %s", c, r.Body)
		}
	}
}
