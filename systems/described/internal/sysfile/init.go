package sysfile

import (
	"maps"
	"net/http"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// InitSpec is a step under the key "init": a request that sets up a new cluster, or logs in.
type InitSpec struct {
	OpSpec
	// For selects the nodes for which the step runs: "first" (the default), "others" or "all" of the
	// voters, or the name of a kind. Templates see each of these nodes in turn as .Node.
	For string `json:"for"`
	// At is "first" if the requests go to the first node instead of .Node.
	At string `json:"at"`
	// RepeatIf lists the responses after which the step is repeated; see [InitSpec.Symptoms].
	RepeatIf []Symptom `json:"repeat_if"`
}

// IsForFirst reports whether the step runs only for the first node.
func (step *InitSpec) IsForFirst() bool { return step.For == "" || step.For == FirstNode }

// KeptNames returns the names under the step's "keep" keys, which save values from a response, such
// as a token, for later requests.
func (step *InitSpec) KeptNames() (names []string) {
	for _, r := range step.Before {
		names = slices.AppendSeq(names, maps.Keys(r.Keep))
	}
	return slices.AppendSeq(names, maps.Keys(step.Keep))
}

// IsInitStep reports whether op is a step of init.
func (s *Spec) IsInitStep(op *OpSpec) bool {
	return slices.ContainsFunc(s.Init, func(step *InitSpec) bool {
		return step != nil && &step.OpSpec == op
	})
}

// The values of the keys "for" and "at".
const FirstNode, OtherNodes, AllNodes = "first", "others", "all"

// KeptByInit returns the names of the values that init keeps.
func (s *Spec) KeptByInit() (names []string) {
	for _, step := range s.Init {
		names = append(names, step.KeptNames()...)
	}
	return names
}

// validateInit checks the steps of init.
func (s *Spec) validateInit(errs *Errors) {
	for i, step := range s.Init {
		if step == nil {
			errs.AddIf(true, s.From.At("init").List()[i], "want a request")
			continue
		}
		errs.AddIf(!slices.Contains(append(s.kindNames(), "", FirstNode, OtherNodes, AllNodes), step.For),
			step.From.At("for"), "%q: want first, others or all, or the name of a kind", step.For)
		errs.AddIf(step.At != "" && step.At != FirstNode, step.From.At("at"), "%q: want first", step.At)
		s.validateRequest(errs, &step.OpSpec)
		for _, sym := range step.RepeatIf {
			errs.AddIf(len(sym.Status) == 0 && sym.When.Template == nil, sym.From,
				`want "status" or "when", to match the responses of a node that needs this step again`)
			s.validateTemplates(errs, tmpl.ResponseData{}, sym.When.Text)
		}
	}
}

// Symptom is an entry of "repeat_if". It matches responses which show that a node needs a step of
// "init" again; repeating such steps is called a repair. Reacting to responses covers every cause
// alike: an expired token, a restart, or a new node.
type Symptom struct {
	From   yamldoc.Value
	Status []int          `json:"status"`
	When   tmpl.Predicate `json:"when"`
}

// loginName matches the HTTP path or the gRPC method of a login.
var loginName = regexp.MustCompile(`(?i)^[^?]*/(login|signin|authenticate)/?($|\?)`)

// Symptoms returns the conditions under which the step is repeated. Without "repeat_if", only a
// step whose path or method looks like a login is repeated. Saving a token does not make a step a
// login: a step that initialises the cluster may save one too, and repeating it on an empty node
// would form a second cluster.
func (step *InitSpec) Symptoms() []Symptom {
	if step.RepeatIf != nil || len(step.Keep) == 0 || len(step.Before) > 0 {
		return step.RepeatIf
	}
	if !step.hasLoginName() {
		return nil
	}
	return []Symptom{{Status: []int{http.StatusUnauthorized, GRPCUnauthenticated}}}
}

// hasLoginName reports whether the path or the method of a request looks like that of a login.
func (op *OpSpec) hasLoginName() bool {
	if op.Path.Template != nil && op.Path.Tree != nil {
		return loginName.MatchString(op.Path.Root.String())
	}
	return loginName.MatchString(op.GRPC)
}
