package docker

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/deploy"
)

// poolKeyOf returns the key under which a [Pool] keeps the testbed of a run. Only runs with equal
// keys can use the same testbed. The key covers the images, the kind of network, and what a Compose
// file says about containers and volumes. It leaves out commands and environment variables, which
// the launcher sets for each process.
func poolKeyOf(cfg Config, spec cluster.Spec) string {
	var services []deploy.Service
	if d := deploy.Of(spec.System); d != nil {
		for _, s := range slices.Concat(d.Nodes, d.Others) {
			s.Files = nil // a node's container is replaced if they differ
			services = append(services, withoutProgram(s))
		}
	}
	return digestOf(cfg.ToolImage, cfg.DriverImage, spec.Image, pod.IsClosed(spec), services)
}

// withoutProgram returns a service without the settings that start its processes and without the
// source of its image.
func withoutProgram(s deploy.Service) deploy.Service {
	s.Entrypoint, s.Command, s.Env, s.FromEnvFile = nil, nil, nil, nil
	s.Health, s.Build = nil, nil
	return s
}

// digestOf returns a hash of values. They must contain no pointers other than nil: the hash would
// cover the address, so equal settings would differ and containers would not be reused.
func digestOf(values ...any) string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%#v", values)
	return string(sum.Sum(nil))
}
