package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"

	"github.com/raftcheck/raftcheck/node/raft"
)

// handleNotes serves the keys of a group as an application does: each node lists its own state, and
// forwards writes to the leader.
func (r *replica) handleNotes(prefix string, hosts []string) {
	http.HandleFunc("GET "+prefix, func(w http.ResponseWriter, _ *http.Request) {
		r.step(func(raft.Time) { _ = json.NewEncoder(w).Encode(r.values) }) // the client may be gone
	})
	http.HandleFunc(prefix+"/{key}", func(w http.ResponseWriter, req *http.Request) {
		var leader raft.ID
		r.step(func(raft.Time) { leader = r.node.Status().Leader })
		if leader == 0 || leader == r.id || req.Header.Get("X-Forwarded-For") != "" {
			r.serveKey(w, req)
			return
		}
		target := &url.URL{Scheme: "http", Host: hosts[leader-1] + ":8080"}
		proxy := httputil.NewSingleHostReverseProxy(target)
		if build == likedTwice && req.Method == http.MethodPost {
			proxy.ServeHTTP(httptest.NewRecorder(), req)
		}
		proxy.ServeHTTP(w, req)
	})
}
