package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/raft"
)

const (
	maxBodyBytes   = 64 << 10
	forwardTimeout = 3 * time.Second
	// forwardedBy marks a forwarded request, so that it is not forwarded twice.
	forwardedBy = "X-Forwarded-By-Node"
)

// leaderClient forwards requests. It has its own transport to ignore proxies in the environment.
var leaderClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 16}}

func (n *node) handler() http.Handler {
	mux := http.NewServeMux()
	for route, op := range operations {
		h := n.onLeader(n.write(route, op))
		if bug("no-forward") && route == "PATCH /jobs/{id}" {
			h = n.write(route, op)
		}
		if bug("early-check") && route == "POST /workers/{id}/claim" {
			h = n.refuseEmptyClaims(h)
		}
		if bug("short-cut") && route == "DELETE /jobs/{id}" {
			h = n.write(route, op)
		}
		if bug("extra-mile") {
			h = retry(h)
		}
		mux.Handle(route, h)
	}
	mux.Handle("GET /queues", n.local(n.listQueues))
	mux.Handle("GET /queues/{id}", n.local(getQueue))
	mux.Handle("GET /jobs", n.local(n.listJobs))
	mux.Handle("GET /jobs/{id}", n.local(getJob))
	mux.Handle("GET /workers", n.local(n.listWorkers))
	mux.Handle("GET /settings", n.local(getSettings))
	mux.Handle("GET /queues/{id}/backlog", n.onLeader(n.planned(n.getBacklog)))
	mux.Handle("GET /load", n.onLeader(n.planned(n.getLoad)))
	mux.Handle("GET /status", endpoint(n.status))
	mux.Handle("POST /transfer", n.onLeader(n.transfer))
	return http.MaxBytesHandler(mux, maxBodyBytes)
}

// endpoint computes the response to a request.
type endpoint func(*http.Request) response

// ServeHTTP implements [http.Handler].
func (e endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	res := e(r)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(res.status)
	_ = json.NewEncoder(w).Encode(res.body) // fails only if the client is gone
}

// write returns an endpoint that validates a request and sends it through the log.
func (n *node) write(route string, op operation) endpoint {
	return func(r *http.Request) response {
		c := command{
			Route: route, ID: r.PathValue("id"), Time: time.Now().UTC(),
			Force: r.URL.Query().Get("force") == "true",
		}
		body, err := readBody(r)
		if err == nil {
			c.Fields, err = op.parse(body)
		}
		if err != nil {
			return invalid("%v", err)
		}
		if bug("short-cut") && route == "DELETE /jobs/{id}" && n.raft.State() != raft.Leader {
			return n.predict(c)
		}
		return n.submit(c)
	}
}

// retry repeats a write for up to two seconds while its outcome is unknown.
func retry(next endpoint) endpoint {
	return func(r *http.Request) response {
		deadline := time.Now().Add(2 * time.Second)
		body, err := readBody(r)
		if err != nil {
			return invalid("%v", err)
		}
		res := next(r)
		for res.status == http.StatusServiceUnavailable && r.Header.Get(forwardedBy) == "" {
			time.Sleep(50 * time.Millisecond)
			if r.Context().Err() != nil || time.Now().After(deadline) {
				break
			}
			r.Body = io.NopCloser(bytes.NewReader(body))
			res = next(r)
		}
		return res
	}
}

// refuseEmptyClaims refuses a claim from a queue without a backlog, before it enters the log.
func (n *node) refuseEmptyClaims(next endpoint) endpoint {
	return func(r *http.Request) response {
		var f fields
		body, _ := readBody(r)
		if json.Unmarshal(body, &f) == nil && f.Queue != "" && n.machine.drained(f.Queue) {
			return conflict("no job is available")
		}
		return next(r)
	}
}

// onLeader returns an endpoint that calls e if this node leads, and else forwards to the leader.
func (n *node) onLeader(e endpoint) endpoint {
	return func(r *http.Request) response {
		if n.raft.State() == raft.Leader {
			return e(r)
		}
		addr, leader := n.raft.LeaderWithID()
		if leader == "" || r.Header.Get(forwardedBy) != "" {
			return unavailable(errors.New("no leader is known"))
		}
		body, err := readBody(r)
		if err != nil {
			return invalid("%v", err)
		}
		host, _, _ := net.SplitHostPort(string(addr))
		res, err := n.forward(r, body, host)
		if err != nil {
			return unavailable(fmt.Errorf("forward to %s: %w", leader, err))
		}
		return res
	}
}

// forward repeats a request on another node and returns its response.
func (n *node) forward(r *http.Request, body []byte, host string) (response, error) {
	path := r.URL.RequestURI()
	if bug("lost-query") && r.URL.Path != "/transfer" {
		path = r.URL.EscapedPath()
	}
	ctx, cancel := context.WithTimeout(r.Context(), forwardTimeout)
	defer cancel()
	target := "http://" + net.JoinHostPort(host, clientPort) + path
	req, err := http.NewRequestWithContext(ctx, r.Method, target, bytes.NewReader(body))
	if err != nil {
		return response{}, err
	}
	req.Header.Set(forwardedBy, string(n.id))
	res, err := leaderClient.Do(req)
	if err != nil {
		return response{}, err
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	return response{res.StatusCode, json.RawMessage(raw)}, err
}

// readBody returns the body of a request and leaves it readable.
func readBody(r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	return body, err
}

// response is an HTTP status and a value to encode as JSON. The value is encoded without a lock,
// so it must not share mutable memory with the state.
type response struct {
	status int
	body   any
}

// object is a JSON object.
type object map[string]any

func ok(body any) response      { return response{http.StatusOK, body} }
func created(body any) response { return response{http.StatusCreated, body} }

func invalid(format string, args ...any) response {
	return response{http.StatusBadRequest, object{"error": fmt.Sprintf(format, args...)}}
}

func notFound(kind, id string) response {
	return response{http.StatusNotFound, object{"error": kind + " " + id + " does not exist"}}
}

func conflict(format string, args ...any) response {
	return response{http.StatusConflict, object{"error": fmt.Sprintf(format, args...)}}
}

func unavailable(err error) response {
	return response{http.StatusServiceUnavailable, object{"error": err.Error()}}
}
