package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/docker/docker/client"

	"github.com/raftcheck/raftcheck/harness/scratch"
)

// needsProxy reports whether the engine cannot be reached by its address alone, because that needs
// ssh or certificates from a Docker context.
func (e *Engine) needsProxy() bool {
	return strings.HasPrefix(e.Host, "ssh://") ||
		e.Context != "" && !strings.HasPrefix(e.Host, "unix://")
}

// dockerHostMu is locked while DOCKER_HOST differs from the user's value. The variable is shared by
// the whole process, and several runs may start at the same time.
var dockerHostMu = new(sync.Mutex)

// asDockerHost calls use while DOCKER_HOST is set to the engine: testcontainers searches for an
// engine itself, and supports neither ssh nor contexts. Programs that are started later, above all
// the reaper, find the same engine even if the user changes the current context meanwhile.
func (e *Engine) asDockerHost(use func() error) error {
	dockerHostMu.Lock()
	defer dockerHostMu.Unlock()
	host := e.Host
	if e.needsProxy() {
		socket, stop, err := e.startProxy()
		if err != nil {
			return fmt.Errorf("forward connections to %s: %w", e.Host, err)
		}
		defer stop()
		host = "unix://" + socket
	}
	before, wasSet := os.LookupEnv(client.EnvOverrideHost)
	if err := os.Setenv(client.EnvOverrideHost, host); err != nil {
		return err
	}
	err := use()
	switch {
	case wasSet:
		return errors.Join(err, os.Setenv(client.EnvOverrideHost, before))
	case e.needsProxy():
		return errors.Join(err, os.Unsetenv(client.EnvOverrideHost),
			os.Setenv(envDockerContext, e.Context))
	}
	return err
}

// startProxy opens a socket that forwards to the engine until stop is called. Only this user can
// open it.
func (e *Engine) startProxy() (path string, stop func(), err error) {
	dir, remove, err := scratch.Dir("engine") // which others cannot enter
	if err != nil {
		return "", nil, err
	}
	path = filepath.Join(dir, "docker.sock")
	l, err := net.Listen("unix", path)
	if err != nil {
		remove()
		return "", nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var ended sync.WaitGroup
	ended.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return // by stop
			}
			ended.Go(func() { e.proxy(ctx, conn) })
		}
	})
	return path, func() {
		cancel()
		l.Close()
		ended.Wait()
		remove()
	}, nil
}

// proxy copies data between a connection and a new connection to the engine, until either
// connection or ctx ends.
func (e *Engine) proxy(ctx context.Context, local net.Conn) {
	defer local.Close()
	remote, err := e.cli.Dialer()(ctx)
	if err != nil {
		e.log.Warn("reach the engine", "host", e.Host, "err", err)
		return
	}
	defer remote.Close()
	stop := context.AfterFunc(ctx, func() { _, _ = local.Close(), remote.Close() })
	defer stop()
	done := make(chan struct{}, 2)
	for _, direction := range [][2]net.Conn{{local, remote}, {remote, local}} {
		go func() {
			_, _ = io.Copy(direction[0], direction[1])
			done <- struct{}{}
		}()
	}
	<-done
	local.Close()
	remote.Close()
	<-done
}
