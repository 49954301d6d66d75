package docker

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

// shapeOf returns what must be equal for two runs to share a site: the images, and what a Compose
// file says about containers and volumes. Commands and variables may differ.
func shapeOf(cfg Config, spec cluster.Spec) string {
	var services []deploy.Service
	if d := deploy.Of(spec.System); d != nil {
		for _, s := range slices.Concat(d.Nodes, d.Others) {
			s.Files = nil // a node's container is replaced if they differ
			services = append(services, withoutProgram(s))
		}
	}
	return digestOf(cfg.ToolImage, cfg.DriverImage, spec.Image, services)
}

// withoutProgram returns a service without the settings that start its processes and without the
// source of its image.
func withoutProgram(s deploy.Service) deploy.Service {
	s.Entrypoint, s.Command, s.Env, s.FromEnvFile = nil, nil, nil, nil
	s.Health, s.Build = nil, nil
	return s
}

// digestOf returns a text that is equal for equal values, which must have no pointers.
func digestOf(values ...any) string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%#v", values)
	return string(sum.Sum(nil))
}
