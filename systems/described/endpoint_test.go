package described

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// redirectedRequests are the requests of a store that may redirect a read.
const redirectedRequests = `
get:
  path: "/{{.Key}}"
  answers: [{status: [200], is: ok}, {status: [307], is: fail, redirect: "{{.Headers.location}}"}]
put: {method: PUT, path: "/{{.Key}}", answers: [{status: [200], is: ok}]}
`

// serveByName starts an HTTP server, and returns its endpoint with a host name.
func serveByName(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return fmt.Sprint("localhost:", server.Listener.Addr().(*net.TCPAddr).Port)
}

func TestRedirectsReachOnlyTheListedEndpoints(t *testing.T) {
	leader := serveByName(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.Host) })
	unlisted := serveByName(t, func(http.ResponseWriter, *http.Request) {
		t.Error("a server that the file does not list got a request")
	})
	for target, followed := range map[string]bool{leader: true, "b.test:80": true, unlisted: false} {
		redirect := http.RedirectHandler("http://"+target, http.StatusTemporaryRedirect)
		follower := serveByName(t, redirect.ServeHTTP)
		s := open(t, fmt.Sprintf("attach: {endpoints: [%q, %q], names: [b, a]}", leader, follower)+
			redirectedRequests, nil)
		v, err := dial(t, s, sut.Node{ID: "n2"}).Get(t.Context(), "k")
		if followed && v.Data != leader || !followed && !sut.Definite(err) {
			t.Errorf("%s: got %v, %v; want it followed to %s: %v", target, v, err, leader, followed)
		}
	}
}

func TestResponsesIdentifyTheNodesOfARunningCluster(t *testing.T) {
	for attach, names := range map[string]map[string]int{
		`endpoints: ["localhost:1", "127.0.0.1:2"], names: [db-1, db-10]`: {
			"db-1": 0, "n2": 1, "http://DB-10.backend.(*sqlBackend).svc.:2380/x": 1, "127.0.0.1:1": 0,
			"[::1]:2":   1,
			"localhost": -1, "127.0.0.1:3": -1, "db": -1, "": -1},
		`endpoints: ["db.east:1", "db.west:1", "[fd00::1]:1", "arbiter.east:1"]`: {
			"db.west:2380": 1, "http://[FD00:0::1]:9": 2, "arbiter": 3, "db": -1, "db.north:1": -1},
		`endpoints: ["h:1", "h:2"], names: ["h:2", "http://h:12"]`: {"h:2": 0, "h:12": 1},
		`endpoints: ["h:1", "h:2"], names: [10, n1]`:               {"n1": 1, "10": 0, "10.0.0.2": -1},
	} {
		s := open(t, "attach: {"+attach+"}"+redirectedRequests, nil)
		for name, want := range names {
			if got := s.layout.findNode(name, s.layout.nodeDataOf(sut.Node{ID: "n1"}).All); got != want {
				t.Errorf("%s: %q has the index %d, want %d", attach, name, got, want)
			}
		}
	}
}

func TestAnUnknownHostIsOurTrouble(t *testing.T) {
	host := strings.Repeat("x", 64) // too long for DNS, so no server is asked
	s, n := open(t, "attach: {endpoints: '"+host+":1'}"+redirectedRequests, nil), sut.Node{ID: "n1"}
	wantMeaning(t, dial(t, s, n).Put(t.Context(), "k", "1"), sysfile.MeansFail)
	if _, err := s.Status(t.Context(), n); !sut.IsOwn(err) {
		t.Errorf("got %v, want an error in the file", err)
	}
}

func TestKindsTakeTheEndpointsInOrder(t *testing.T) {
	s := open(t, fmt.Sprintf(`attach: {endpoints: ["localhost:1", %q]}
kinds:
  - {name: server, count: 1, votes: true, serves: true}
  - {name: storage, count: 1, votes: false, serves: false}`, serveByName(t, http.NotFound))+
		redirectedRequests, nil)
	if _, err := s.Status(t.Context(), sut.Node{ID: "n2"}); err != nil {
		t.Errorf("the open port of the storage node: %v", err)
	}
}

func TestCertificatesOfARunningClusterAreVerified(t *testing.T) {
	ok := func(http.ResponseWriter, *http.Request) {}
	server := httptest.NewUnstartedServer(http.HandlerFunc(ok))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	files := map[string]string{"ca.pem": string(pem.EncodeToMemory(
		&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))}
	for _, c := range []struct {
		host, keys string
		accepted   bool
	}{
		{"127.0.0.1", "", false},
		{"127.0.0.1", "ca: ca.pem", true},
		{"localhost", "ca: ca.pem", false},
		{"localhost", "ca: ca.pem, server_name: example.com", true},
		{"localhost", "skip_verify: true", true},
	} {
		s := openWithFiles(t, fmt.Sprintf("attach: {endpoints: '%s:%d'}\ntls: {%s}", c.host,
			server.Listener.Addr().(*net.TCPAddr).Port, c.keys)+redirectedRequests, files)
		err := dial(t, s, sut.Node{ID: "n1"}).Put(t.Context(), "k", "1")
		if c.accepted && err != nil || !c.accepted && (!sut.Definite(err) || !sut.IsHopeless(err)) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestRESPReachesAHostName(t *testing.T) {
	addr := listen(t, func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 1024))
		fmt.Fprint(conn, "+17\r\n")
	})
	s := open(t, fmt.Sprintf(`attach: {endpoints: ["localhost:1", "localhost:%d"]}
get: {resp: [GET, "{{.Key}}"], answers: [{is: ok}]}
put: {resp: [SET, "{{.Key}}", "{{.Value}}"], answers: [{is: ok}]}`, addr.(*net.TCPAddr).Port), nil)
	wantStored(t, dial(t, s, sut.Node{ID: "n2"}), "k", "17")
}

func (s sqlServer) testHostName(t *testing.T) {
	s = s.ordinary(t)
	addr := listen(t, func(client net.Conn) { // the server's own address has no name
		if server, err := net.Dial("tcp", s.Addr.String()); err == nil {
			defer server.Close()
			go func() { _, _ = io.Copy(client, server) }()
			_, _ = io.Copy(server, client)
		}
	})
	system := open(t, fmt.Sprintf(`attach: {endpoints: ["localhost:1", "localhost:%d"]}
%s: {user: %q, password: %q}
tls: {skip_verify: true}`, addr.(*net.TCPAddr).Port, s.key, s.User, s.Password), nil)
	if _, err := system.Status(t.Context(), sut.Node{ID: "n2"}); err != nil {
		t.Error(err)
	}
	system.CloseIdle()
	for n := range system.backend.(*sqlBackend).statusClients.byNode.Range {
		t.Errorf("the status connection of %v is still kept", n)
	}
}
