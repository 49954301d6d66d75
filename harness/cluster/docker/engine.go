// Package docker runs clusters in containers of a Docker engine.
//
// Each node is a pod of two containers:
//
//	┌ agent  (the raftcheck binary: process 1, owns address, network and process namespace) ┐
//	│   ▲ attached stdin/stdout: JSON lines                                                 │
//	│ node   (the image under test: no capability, read-only, one volume, joins the agent)  │
//	└───────────────────────────────────────────────────────────────────────────────────────┘
//
// Since the agent owns the namespaces, its faults stay in effect when the node exits, connections
// to a killed node are refused at once, as by a real machine, and a restart needs no network
// set-up. testcontainers-go creates and starts containers. Containers are therefore described with
// the types of its client library, github.com/moby/moby. All other calls use the client of
// github.com/docker/docker. Everything has the labels of labels.go, by which the run itself, its
// reaper or a later run finds and removes it. A [Pool] keeps pods for later clusters.
package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/client"
	moby "github.com/moby/moby/client"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
)

// MinAPI is the oldest supported API version: that of Docker 20.10.
const MinAPI = "1.41"

// callTimeout bounds a single call to the engine.
const callTimeout = pod.CallTimeout

// Error is a problem with the engine that its user can solve.
type Error struct {
	// Problem says what was tried and what happened.
	Problem string
	// Advice is what to do next, a sentence without "hint:".
	Advice string
	// Err is the cause; it may be nil.
	Err error
}

func (e *Error) Error() string {
	if e.Err == nil {
		return e.Problem
	}
	return e.Problem + ": " + e.Err.Error()
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Hint returns the advice.
func (e *Error) Hint() string { return e.Advice }

// Engine is a connection to a Docker engine that is new enough.
type Engine struct {
	cli  *client.Client
	moby *moby.Client // creates containers; see [newMobyClient]
	log  *slog.Logger

	podman  bool // it is Podman, behind Docker's API
	pooled  bool // its connections belong to a [Pool]
	desktop bool // it is Docker Desktop, which runs in a virtual machine

	// Host is where it listens, in the format of DOCKER_HOST. Context is the Docker context that
	// contains this address; empty for none.
	Host, Context string
	// Version and API are the versions of the engine and its API, Speaks is the API version in use.
	Version, API, Speaks string
	// OS, Arch ("amd64") and Kernel describe the system of its containers.
	OS, Arch, Kernel string
}

// Connect connects to the engine that the docker command would use: the engine of DOCKER_HOST or of
// the current context, otherwise the first engine that responds at the usual addresses. The caller
// must close the Engine. log may be nil.
func Connect(ctx context.Context, log *slog.Logger) (*Engine, error) {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	candidates, err := addresses()
	if err != nil {
		return nil, err
	}
	var firstErr, permissionErr error
	for _, a := range candidates {
		e, err := connect(ctx, a, log)
		if err == nil {
			return e, nil
		}
		if e, ok := errors.AsType[*Error](err); ok && e.Err == nil {
			return nil, err // the engine responded but is not supported
		}
		firstErr = cmp.Or(firstErr, err)
		permissionErr = cmp.Or(permissionErr, a.permissionError())
	}
	if permissionErr != nil {
		return nil, permissionErr
	}
	noEngine := &Error{Problem: "no Docker engine responds", Err: firstErr,
		Advice: "start Docker, or set DOCKER_HOST to its address"}
	if name := candidates[0].context; name != "" {
		noEngine.Problem = fmt.Sprintf("no Docker engine responds at %s, the address of the context %q",
			candidates[0].host, name)
		noEngine.Advice = "start the engine, or choose another context: docker context ls, " +
			"docker context use NAME"
	}
	return nil, noEngine
}

func connect(ctx context.Context, a address, log *slog.Logger) (*Engine, error) {
	cli, err := client.NewClientWithOpts(append(a.opts, client.WithAPIVersionNegotiation())...)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	v, err := cli.ServerVersion(ctx)
	if err != nil {
		cli.Close()
		return nil, err
	}
	e := &Engine{cli: cli, log: log, Host: a.host, Context: a.context, Version: v.Version,
		API: v.APIVersion, Speaks: cli.ClientVersion(), OS: v.Os, Arch: v.Arch,
		Kernel: v.KernelVersion, desktop: strings.HasPrefix(v.Platform.Name, "Docker Desktop")}
	e.podman = slices.ContainsFunc(v.Components, func(c types.ComponentVersion) bool {
		return strings.HasPrefix(c.Name, "Podman")
	})
	if err := e.checkSupported(); err != nil {
		cli.Close()
		return nil, err
	}
	if e.moby, err = newMobyClient(cli); err != nil {
		cli.Close()
		return nil, err
	}
	return e, nil
}

// checkSupported returns an error if the engine cannot run clusters.
func (e *Engine) checkSupported() error {
	if !apiAtLeast(e.API, MinAPI) {
		return &Error{
			Problem: fmt.Sprintf(
				"the Docker engine %s at %s is too old: it has API version %s, but raftcheck needs %s",
				e.Version, e.Host, e.API, MinAPI),
			Advice: "install Docker Engine 20.10 or newer"}
	}
	if e.OS != "linux" {
		return &Error{
			Problem: fmt.Sprintf("the Docker engine at %s runs %s containers", e.Host, e.OS),
			Advice:  "switch it to Linux containers"}
	}
	return nil
}

// Close ends the connections to the engine, unless they belong to a [Pool].
func (e *Engine) Close() error {
	if e.pooled {
		return nil
	}
	return errors.Join(e.cli.Close(), e.moby.Close())
}

// apiAtLeast compares versions such as "1.41".
func apiAtLeast(have, want string) bool {
	h, w := versionNumbers(have), versionNumbers(want)
	return h[0] > w[0] || h[0] == w[0] && h[1] >= w[1]
}

// versionNumbers returns the first two numbers of a version such as "6.18.44-fc". Invalid numbers
// are zero, the oldest version.
func versionNumbers(v string) [2]int {
	var n [2]int
	for i, s := range strings.SplitN(v, ".", 3)[:min(2, strings.Count(v, ".")+1)] {
		end := strings.IndexFunc(s, func(r rune) bool { return r < '0' || r > '9' })
		if end >= 0 {
			s = s[:end]
		}
		n[i], _ = strconv.Atoi(s)
	}
	return n
}
