package described

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

func (resp response) shows(sym sysfile.Symptom) bool {
	if len(sym.Status) > 0 && (resp.request == nil || !slices.Contains(sym.Status, resp.Status)) {
		return false
	}
	holds, err := sym.When.Holds(resp.ResponseData)
	return holds && err == nil
}

// stepsNeededAfter returns the steps of init whose symptoms match a response.
func stepsNeededAfter(s *sysfile.Spec, resp response) (steps []*sysfile.InitSpec) {
	for _, step := range s.Init {
		if slices.ContainsFunc(step.Symptoms(), resp.shows) {
			steps = append(steps, step)
		}
	}
	return steps
}

// maxRepairs limits the repairs during one operation. Three may be needed: to unseal the node, to
// try the token of another node, and to log in.
const maxRepairs = 3

// sendAndRepair is like [requestConn.sendSequence], but repeats the steps of init that the response
// calls for. It then sends the operation again, if the operation has certainly had no effect.
func (c *requestConn) sendAndRepair(
	ctx context.Context, op *sysfile.OpSpec, req tmpl.RequestData, target tmpl.Node,
	paths map[*sysfile.OpSpec]string,
) classifiedResponse {
	if len(c.spec.Init) == 0 || c.spec.IsInitStep(op) {
		return c.sendSequence(ctx, op, req, target, paths)
	}
	for repairs := 0; ; repairs++ {
		repairsBefore, initialised := c.requests.setup.repairCount(target)
		resp := c.sendSequence(ctx, op, req, target, paths)
		if !initialised || resp.request == nil {
			return resp
		}
		steps := stepsNeededAfter(c.spec, resp.response)
		if len(steps) == 0 {
			return suggestRepeat(c.spec, resp)
		}
		if repairs == maxRepairs {
			return resp.withNote("repeating the steps of init did not help")
		}
		if err := c.requests.setup.repair(ctx, target, steps, repairsBefore); err != nil {
			return resp.withNote(err.Error())
		}
		isWrite := func(r *sysfile.OpSpec) bool { return !r.Prepares }
		mayWrite := !req.ReadOnly || slices.ContainsFunc(op.Before, isWrite)
		if resp.meaning != sysfile.MeansFail && mayWrite {
			return resp
		}
	}
}

// withNote appends a note to the error, if there is one. It takes a string because wrapping the
// definite error of a step would make the operation's error definite too.
func (resp classifiedResponse) withNote(note string) classifiedResponse {
	if resp.err != nil {
		resp.err = fmt.Errorf("%w; %s", resp.err, note)
	}
	return resp
}

// suggestRepeat adds advice about "repeat_if" to the error if the node may have rejected a token
// from init.
func suggestRepeat(s *sysfile.Spec, resp classifiedResponse) classifiedResponse {
	refusals := []int{http.StatusUnauthorized, http.StatusForbidden, sysfile.GRPCUnauthenticated}
	if !slices.Contains(refusals, resp.Status) || len(s.KeptByInit()) == 0 {
		return resp
	}
	return resp.withNote(fmt.Sprintf(
		"if a login under init has expired, give it \"repeat_if: {status: [%d]}\"", resp.Status))
}

// repairAfterError handles a status request that failed without a response, for example with a
// refused connection or an error of the client program. It repeats the steps whose symptoms match
// the text of statusErr, and returns statusErr.
func (s *setup) repairAfterError(ctx context.Context, n sut.Node, statusErr error) error {
	at := s.layout.nodeDataOf(n)
	repairsBefore, initialised := s.repairCount(at.Node)
	if _, responded := errors.AsType[responseError](statusErr); responded || !initialised {
		return statusErr
	}
	steps := stepsNeededAfter(s.spec, response{ResponseData: tmpl.ResponseData{
		RequestData: tmpl.RequestData{NodeData: at}, Body: statusErr.Error()}})
	if len(steps) > 0 {
		if err := s.repair(ctx, at.Node, steps, repairsBefore); err != nil {
			return classifiedResponse{err: statusErr}.withNote(err.Error()).err
		}
	}
	return statusErr
}

// repairCount returns the number of repairs of n, and whether init has finished.
func (s *setup) repairCount(n tmpl.Node) (repairs int, initialised bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.forNode(n.ID).repairs, s.initialised
}

// repair repeats steps for n. repairsBefore is the number of repairs of n before the request that
// showed the symptom. If another client has repaired n since then, repair does nothing.
func (s *setup) repair(
	ctx context.Context, n tmpl.Node, steps []*sysfile.InitSpec, repairsBefore int,
) error {
	s.mu.Lock()
	state := s.forNode(n.ID)
	s.mu.Unlock()
	select {
	case state.repairing <- struct{}{}:
		defer func() { <-state.repairing }()
	case <-ctx.Done():
		return fmt.Errorf("wait for a repeated step of init: %w", context.Cause(ctx))
	}
	if repairs, _ := s.repairCount(n); repairs != repairsBefore {
		return nil
	}
	// The responses to the steps must not be taken for the response to the operation.
	ctx, _ = exchange.WithOrigin(exchange.WithObserver(ctx, nil), "")
	resp := s.repeatSteps(ctx, n, steps)
	if resp.err != nil && resp.request != nil { // a step may need another step first, such as a login
		others := slices.DeleteFunc(stepsNeededAfter(s.spec, resp.response),
			func(step *sysfile.InitSpec) bool { return slices.Contains(steps, step) })
		if len(others) > 0 {
			resp = s.repeatSteps(ctx, n, append(others, steps...))
		}
	}
	if resp.err != nil {
		return resp.err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	state.repairs++
	return nil
}

// repeatSteps repeats steps for n until a step fails, and returns the response to that step.
func (s *setup) repeatSteps(
	ctx context.Context, n tmpl.Node, steps []*sysfile.InitSpec,
) classifiedResponse {
	s.mu.Lock()
	all := s.nodes
	s.mu.Unlock()
	for _, step := range steps {
		targets := all
		if !step.IsForFirst() {
			targets = s.nodesFor(step, all)
		}
		i := slices.IndexFunc(targets, func(t sut.Node) bool { return string(t.ID) == n.ID })
		if i < 0 && len(step.Keep) > 0 && len(targets) > 0 {
			i = 0 // other nodes hand out the tokens for n
		}
		if i < 0 || step.IsForFirst() && s.adoptLatestValues(n, step) {
			continue
		}
		resp := s.sendStep(ctx, step, targets[i], all)
		if resp.err != nil {
			resp.err = fmt.Errorf("repeat the step of init at %s: %w", step.From.Position(), resp.err)
			return resp
		}
		s.saveRepeatedValues(n, step, resp.kept, all)
	}
	return classifiedResponse{}
}

// adoptLatestValues gives n the latest values that step has saved for any node, such as the newest
// token. It reports whether the values of n changed. This is tried before a new login, since only
// the leader may accept logins, or a login may end the session that other nodes use.
func (s *setup) adoptLatestValues(n tmpl.Node, step *sysfile.InitSpec) (adopted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	nodeValues := s.forNode(n.ID).kept
	for _, name := range step.KeptNames() {
		if value, has := nodeValues[name]; has && value != s.kept[name] {
			nodeValues[name], adopted = s.kept[name], true
		}
	}
	return adopted
}

// saveRepeatedValues saves the values of a step that was repeated for n. The other nodes keep their
// current values, since a token may be valid only at the node that issued it.
func (s *setup) saveRepeatedValues(
	n tmpl.Node, step *sysfile.InitSpec, values map[string]string, all []sut.Node,
) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, other := range all {
		state, kept := s.forNode(string(other.ID)), maps.Clone(s.kept)
		maps.Copy(kept, state.kept)
		state.kept = kept
	}
	for _, name := range step.KeptNames() {
		s.kept[name], s.forNode(n.ID).kept[name] = values[name], values[name]
	}
}
