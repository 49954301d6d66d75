package clusters

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// composeCluster is three raftnodes that Compose has started, each with a sidecar as in
// examples/attach/compose.yaml.
type composeCluster struct {
	containers, endpoints []string
}

// composeNode has the services of a node. Its arguments are the project and the node's ID.
const composeNode = `
  %[2]s-net:
    image: %[1]s
    container_name: %[1]s-%[2]s-net
    command: /nft monitor
    cap_add: [NET_ADMIN]
    ports: ["127.0.0.1::7000"]
  %[2]s:
    image: %[1]s
    container_name: %[1]s-%[2]s
    network_mode: service:%[2]s-net
    command: /raftnode --id %[2]s --peers n1=n1-net,n2=n2-net,n3=n3-net
`

// startComposeCluster starts a cluster, and removes it at the end of the test.
func startComposeCluster(t *testing.T) (c composeCluster) {
	t.Helper()
	testenv.NeedDocker(t, docker.Connect)
	compose := []string{"docker", "compose"}
	if exec.CommandContext(t.Context(), "docker", "compose", "version").Run() != nil {
		compose = []string{needTool(t, "docker-compose")}
	}
	project := "attach-" + strings.ToLower(rand.Text()[:8])
	buildImageWithNft(t, project)
	services := []string{"services:"}
	for _, id := range []string{"n1", "n2", "n3"} {
		services = append(services, fmt.Sprintf(composeNode, project, id))
		c.containers = append(c.containers, project+"-"+id)
	}
	file := filepath.Join(t.TempDir(), "compose.yaml")
	addFile(t, file, strings.Join(services, ""))
	compose = slices.Clip(append(compose, "-p", project, "-f", file))
	t.Cleanup(func() { runTool(t, append(compose, "down", "-t", "0")...) })
	runTool(t, append(compose, "up", "-d")...)
	for _, name := range c.containers {
		c.endpoints = append(c.endpoints, runTool(t, "docker", "port", name+"-net", "7000"))
	}
	return c
}

// buildImageWithNft builds an image of raftnode and this machine's nft, without a registry.
func buildImageWithNft(t *testing.T, name string) {
	t.Helper()
	dir, nft := t.TempDir(), needTool(t, "/usr/sbin/nft")
	libraries := regexp.MustCompile(`/\S+`).FindAllString(runTool(t, "ldd", nft), -1)
	runTool(t, append([]string{"cp", "--parents", "-t", dir}, libraries...)...)
	runTool(t, "cp", nft, raftnode, dir)
	addFile(t, filepath.Join(dir, "Dockerfile"), "FROM scratch\nCOPY . /\nENV PATH=/\n")
	runTool(t, "docker", "build", "-t", name, dir)
	t.Cleanup(func() { runTool(t, "docker", "rmi", name) })
}

// systemFile writes a system file with the commands of examples/attach-docker.yaml and the requests
// of examples/raftnode.yaml, and returns its path.
func (c composeCluster) systemFile(t *testing.T) string {
	t.Helper()
	excerpt := func(example, from, until string) string {
		text, err := os.ReadFile(filepath.Join(checkout, "examples", example))
		_, rest, _ := strings.Cut(string(text), "\n"+from)
		lines, _, found := strings.Cut(rest, "\n"+until)
		if !found {
			t.Fatalf("%s has no lines from %q to %q: %v", example, from, until, err)
		}
		return from + lines + "\n"
	}
	path := filepath.Join(t.TempDir(), "system.yaml")
	addFile(t, path, fmt.Sprintf("name: composed\nattach:\n  endpoints: [%s]\n  names: [%s]\n",
		strings.Join(c.endpoints, ", "), strings.Join(c.containers, ", "))+
		excerpt("attach-docker.yaml", "  kill:", "election_timeout:")+
		"election_timeout: 600ms\n"+
		excerpt("raftnode.yaml", "values:", "port:")+
		excerpt("raftnode.yaml", "headers:", "maintenance:")+
		excerpt("raftnode.yaml", "status:", "members:"))
	return path
}

// faults returns a sorted list of the states of nodes that do not run, and "cut" for each cut link.
func (c composeCluster) faults(t *testing.T) (active []string) {
	t.Helper()
	for _, name := range c.containers {
		if s := runTool(t, "docker", "inspect", "-f", "{{.State.Status}}", name); s != "running" {
			active = append(active, s)
		}
		tables := runTool(t, "docker", "exec", name+"-net", "nft", "list", "tables")
		for range strings.Count(tables, "raftcheck") {
			active = append(active, "cut")
		}
	}
	slices.Sort(active)
	return active
}

// post sends a request to each node in turn until the leader serves it, and returns the response.
func (c composeCluster) post(t *testing.T, path, body string) (response []byte) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), toolTimeout)
	defer cancel()
	attempts := 0
	if err := wait.Until(ctx, wait.Interval, func() bool {
		endpoint := c.endpoints[attempts%len(c.endpoints)]
		attempts++
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+endpoint+path,
			strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		response, err = io.ReadAll(resp.Body)
		return err == nil && resp.StatusCode == http.StatusOK
	}); err != nil {
		t.Fatalf("%s: %v; the last response was %q", path, err, response)
	}
	return response
}

// toolTimeout only ends a step that hangs, and is far more than a busy machine needs.
const toolTimeout = 3 * time.Minute

// needTool returns the path of a program. Without the program, it skips the test, or fails it if
// the tests with Docker are required.
func needTool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil && testenv.DockerIsRequired() {
		t.Fatalf("RAFTCHECK_REQUIRE_DOCKER=1, but %v", err)
	} else if err != nil {
		t.Skipf("needs %s: %v", name, err)
	}
	return path
}

// runTool runs a program that must succeed, and returns its output. It also works in a cleanup.
func runTool(t *testing.T, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), toolTimeout)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}
