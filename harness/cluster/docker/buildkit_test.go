package docker

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestSessionCredentials sends requests like BuildKit: gRPC over a connection that raftcheck
// opened.
func TestSessionCredentials(t *testing.T) {
	dir := t.TempDir()
	t.Setenv(envDockerConfig, dir)
	must(t, os.WriteFile(filepath.Join(dir, "config.json"), []byte(`{"auths": {
		"registry.test": {"auth": "YW5uOnNlY3JldA=="},
		"https://index.docker.io/v1/": {"auth": "Ym9iOmh1Yg=="}}}`), 0o644))
	ours, theirs := net.Pipe()
	done := serveSession(ours)
	defer done()
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true)
	client := http.Client{Transport: &http.Transport{Protocols: &protocols,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return theirs, nil }}}
	for _, c := range []struct{ method, request, response, status string }{
		{methodHealth, "", "\b\x01", "0"},
		{methodCredentials, "\n\rregistry.test", "\n\x03ann\x12\x06secret", "0"},
		{methodCredentials, "\n\x14registry-1.docker.io", "\n\x03bob\x12\x03hub", "0"},
		{methodCredentials, "\n\x0aother.test", "\n\x00\x12\x00", "0"},
		{methodCredentials, "\n\xff", "", "2"},
		{"/moby.filesync.v1.Auth/FetchToken", "", "", "12"},
	} {
		message := func(s string) string { return "\x00\x00\x00\x00" + string(rune(len(s))) + s }
		resp, err := client.Post("http://buildkit"+c.method, "application/grpc",
			strings.NewReader(message(c.request)))
		must(t, err)
		response, err := io.ReadAll(resp.Body)
		must(t, err)
		must(t, resp.Body.Close())
		want := ""
		if c.status == "0" {
			want = message(c.response)
		}
		if status := resp.Trailer.Get("Grpc-Status"); status != c.status || string(response) != want {
			t.Errorf("%s %q: got %q with status %s, want %q with %s", c.method, c.request, response, status,
				want, c.status)
		}
	}
}
