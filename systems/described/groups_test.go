package described

import (
	"fmt"
	"hash/crc32"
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

func TestARuleSeesWholeKeysUnlessARangeIsSentToOneGroup(t *testing.T) {
	const (
		hashesKeys   = `{names: [0, 1, 2], of_key: "{{mod (crc32 .Key) 3}}"}`
		hashesRanges = `{names: [0, 1, 2], of_key: '{{mod (crc32 (find "^[^/]*" .Key)) 3}}'}`
		lists        = `operations: {range: {path: "%s/{{.Prefix}}", answers: [{is: ok}], ` +
			`items: .JSON, item: {key: "{{.Item}}", value: "{{.Item}}"}}}`
	)
	hash := func(key string) string { return fmt.Sprint(crc32.ChecksumIEEE([]byte(key)) % 3) }
	for _, c := range []struct {
		name, groups, rangePath string
		spreads                 bool
	}{
		{"the store hashes whole keys", hashesKeys, "", true},
		{"the store hashes the start of keys", hashesRanges, "", false},
		{"the request for a range names a group", hashesKeys, "/{{.Group}}", false},
	} {
		s := open(t, fmt.Sprintf(groupedFile, c.groups, 1)+fmt.Sprintf(lists, c.rangePath), nil)
		want := map[string]string{"k4": hash("k4"), "s4": hash("s4")}
		if c.spreads {
			want["s4"] = ""
		}
		for i := range 20 {
			key := fmt.Sprint("s4/", i)
			if want[key] = hash("s4"); c.spreads {
				want[key] = hash(key)
			}
			if ctx, _ := s.scope.withGroupOf(t.Context(), key); sut.GroupFrom(ctx) != want[key] {
				t.Errorf("%s: a request for %s names %q, want %q", c.name, key, sut.GroupFrom(ctx), want[key])
			}
		}
		for key, group := range want {
			if got := s.GroupOf(key); got != group {
				t.Errorf("%s: GroupOf(%q) = %q, want %q", c.name, key, got, group)
			}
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
