package driver

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const groupedFile = `name: grouped
groups: %s
port: %d
get: {path: "/{{.Group}}/{{.Key}}", answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{is: ok}]}
transfer: {method: POST, path: "/{{.Group}}/to/{{.To.ID}}", answers: [{is: ok}]}
status: {path: "/{{.Group}}", leader: n1, members: "{{.JSON}}", answers: [{is: ok}]}
`

func TestRequestsNameTheirGroup(t *testing.T) {
	paths := make(chan string, 4)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		paths <- r.URL.Path
		fmt.Fprint(w, `["n1", 2]`)
	}))
	defer server.Close()
	addr := netip.MustParseAddrPort(server.Listener.Addr().String())
	s := open(t, fmt.Sprintf(groupedFile, "{names: [a, b, 3]}", addr.Port()), nil)
	nodes := []sut.Node{{ID: "n1", Addr: addr.Addr()}, {ID: "n2"}}
	s.Acquaint(nodes)
	ctx := sut.WithGroup(t.Context(), "a")
	for _, key := range []string{"k4", "s2/1"} {
		if _, err := dial(t, s, nodes[0]).Get(ctx, key); err != nil {
			t.Fatal(err)
		}
	}
	if st, err := s.Status(ctx, nodes[0]); err != nil || st.Members != "n1 n2" {
		t.Fatalf("Status() = %+v, %v; want the members n1 and n2", st, err)
	}
	if err := s.Transfer(ctx, nodes[0], nodes[1]); err != nil {
		t.Fatal(err)
	}
	got := []string{<-paths, <-paths, <-paths, <-paths}
	if want := []string{"/b/k4", "/3/s2/1", "/a", "/a/to/n2"}; !slices.Equal(got, want) {
		t.Errorf("got requests for %q, want %q", got, want)
	}
}

func TestARuleKeepsARangeInOneGroup(t *testing.T) {
	s := open(t, fmt.Sprintf(groupedFile, `{names: [0, 1, 2], of_key: "{{mod (crc32 .Key) 3}}"}`, 1),
		nil)
	for _, key := range []string{"123456789", "123456789/", "123456789/1", "123456789/2"} {
		if got, want := s.GroupOf(key), fmt.Sprint(0xcbf43926%3); got != want {
			t.Errorf("GroupOf(%q) = %q, want %q", key, got, want)
		}
	}
}

func TestMistakesInGroups(t *testing.T) {
	for groups, want := range map[string]string{
		"null":                                  `this key needs "groups"`,
		"{names: [a]}":                          "2 to 16 groups",
		"{names: [a, a]}":                       "listed twice",
		`{names: [a, "b c"]}`:                   "want a name",
		`{names: [a, b], of_key: "{{.Value}}"}`: "Value",
		`{names: [a, b], of_key: "{{.Key}}"}`:   `it gives "k0" for the key k0; want one of a, b`,
	} {
		_, err := New(sut.Ref{Name: "s.yaml", Spec: fmt.Sprintf(groupedFile, groups, 1)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("groups: %s: error %v, want %q", groups, err, want)
		}
	}
}
