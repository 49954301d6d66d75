package sysfile

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// ComposeSpec names a Compose file and the services in it that form the cluster.
type ComposeSpec struct {
	From     yamldoc.Value
	File     []string             `json:"file"`
	Nodes    []string             `json:"nodes"`
	Services []string             `json:"services"`
	Profiles []string             `json:"profiles"`
	Env      map[string]tmpl.Text `json:"env"`
}

func (s *Spec) validateCompose(errs *Errors) {
	c := s.Compose
	if c == nil {
		return
	}
	errs.AddIf(len(c.File) == 0, c.From, "want the key \"file\" with the path of the Compose file")
	errs.AddIf(len(c.Nodes) > 0 && len(s.Kinds) > 0, c.From.At("nodes"),
		"remove this key: the kinds name their services")
	s.validateTemplates(errs, tmpl.OptionData{}, slices.Collect(maps.Values(c.Env))...)
}
