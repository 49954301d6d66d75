package docker

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/docker/docker/api/types/network"
)

// TestTakenNetworks uses an engine that refuses the first subnets, with the messages of Docker and
// Podman. Other subnets must be tried.
func TestTakenNetworks(t *testing.T) {
	for name, words := range map[string]string{
		"Docker": "Pool overlaps with other one on this address space",
		"Podman": "subnet 10.83.7.0/24 is already used on the host or by another config",
	} {
		t.Run(name, func(t *testing.T) {
			var asked []string
			srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodGet {
					_, _ = w.Write([]byte(`{}`))
					return
				}
				var req network.CreateRequest
				if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
					t.Error(err)
				}
				asked = append(asked, req.IPAM.Config[0].Subnet)
				if len(asked) < 3 {
					w.WriteHeader(http.StatusForbidden)
					_ = json.NewEncoder(w).Encode(map[string]string{"message": words})
					return
				}
				w.WriteHeader(http.StatusCreated)
				_, _ = w.Write([]byte(`{"Id":"1"}`))
			}))
			defer srv.Close()
			e := engineAt(t, "tcp://"+srv.Listener.Addr().String())
			got, err := e.createNetwork(t.Context(), "raftcheck-1", nil, true)
			if err != nil || len(asked) != 3 || got.String() != asked[2] || asked[0] == asked[1] {
				t.Errorf("asked for %v and got %v, %v; want the third", asked, got, err)
			}
		})
	}
}

// TestNetworksHaveNoIPv6 uses an engine on which IPv6 is the default, and one that forces it.
func TestNetworksHaveNoIPv6(t *testing.T) {
	for _, isForced := range []bool{false, true} {
		var req network.CreateRequest
		srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_ = json.NewDecoder(r.Body).Decode(&req) // an inspection has no body
			_ = json.NewEncoder(w).Encode(network.Inspect{
				EnableIPv6: isForced || req.EnableIPv6 == nil || *req.EnableIPv6})
		}))
		t.Cleanup(srv.Close)
		e := engineAt(t, "tcp://"+srv.Listener.Addr().String())
		_, err := e.createNetwork(t.Context(), "raftcheck-1", nil, false)
		if isForced {
			wantHint(t, err, "has enabled IPv6", "turn off IPv6")
		} else if err != nil {
			t.Error(err)
		}
	}
}
