package docker

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	endpoint "github.com/docker/cli/cli/context/docker"
	"github.com/docker/cli/cli/context/store"
	"github.com/moby/moby/api/types/container"
)

// tlsEngine starts an engine with API 1.41 that demands a certificate of its clients. It returns
// its address, and a certificate and key that are both its own and good for a client.
func tlsEngine(t *testing.T) (host string, cert, key []byte) {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("/_ping", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Api-Version", "1.41")
	})
	mux.HandleFunc("/v1.41/version", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"ApiVersion":"1.41","Os":"linux"}`)
	})
	mux.HandleFunc("/v1.41/containers/create", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"Id":"created"}`)
	})
	srv := httptest.NewUnstartedServer(mux)
	srv.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	srv.Config.ErrorLog = log.New(io.Discard, "", 0) // refused handshakes are expected
	srv.StartTLS()
	t.Cleanup(srv.Close)
	der, err := x509.MarshalPKCS8PrivateKey(srv.TLS.Certificates[0].PrivateKey)
	must(t, err)
	return "tcp://" + srv.Listener.Addr().String(),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: srv.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}

// TestContextWithCertificates checks that both clients use the certificates of a context, and the
// API version of the engine.
func TestContextWithCertificates(t *testing.T) {
	host, cert, key := tlsEngine(t)
	type files = map[string][]byte
	for _, c := range []struct {
		name       string
		files      files
		skipVerify bool
		problem    string
	}{
		{"all three files", files{"ca.pem": cert, "cert.pem": cert, "key.pem": key}, false, ""},
		{"no CA and no verification", files{"cert.pem": cert, "key.pem": key}, true, ""},
		{"no CA", files{"cert.pem": cert, "key.pem": key}, false, "failed to verify certificate"},
		{"no certificate of the client", files{"ca.pem": cert}, false, "no Docker engine responds"},
		{"a damaged CA", files{"ca.pem": key}, false, "ca.pem contains no certificate"},
		{"a damaged key", files{"cert.pem": cert, "key.pem": cert}, false, "cert.pem and key.pem"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dockerDir(t, host, `{"currentContext": "far"}`)
			t.Setenv("DOCKER_API_VERSION", "")
			contexts := store.New(filepath.Join(configDir(), "contexts"), store.NewConfig(nil))
			must(t, contexts.CreateOrUpdate(store.Metadata{Name: "far", Endpoints: map[string]any{
				endpoint.DockerEndpoint: endpoint.EndpointMeta{Host: host, SkipTLSVerify: c.skipVerify}}}))
			must(t, contexts.ResetEndpointTLSMaterial("far", endpoint.DockerEndpoint,
				&store.EndpointTLSData{Files: c.files}))
			e, err := Connect(t.Context(), nil)
			if c.problem != "" {
				if err == nil || !strings.Contains(err.Error(), c.problem) {
					t.Fatalf("got %v, want %q", err, c.problem)
				}
				return
			}
			must(t, err)
			defer e.Close()
			id, err := e.createContainer(t.Context(), "", &container.Config{Image: "x"}, nil)
			if err != nil || id != "created" {
				t.Errorf("create a container: got %q, %v", id, err)
			}
		})
	}
}
