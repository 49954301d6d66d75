package driver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// symptom is an entry of "repeat_if". It matches responses which show that a node needs a step of
// "init" again; repeating such steps is called a repair. Reacting to responses covers every cause
// alike: an expired token, a restart, or a new node.
type symptom struct {
	From   yamldoc.Value
	Status []int     `json:"status"`
	When   predicate `json:"when"`
}

func (sym symptom) matches(resp responseData) bool {
	if len(sym.Status) > 0 && (resp.request == nil || !slices.Contains(sym.Status, resp.Status)) {
		return false
	}
	holds, err := sym.When.holds(resp)
	return holds && err == nil
}

// loginName matches the HTTP path or the gRPC method of a login.
var loginName = regexp.MustCompile(`(?i)^[^?]*/(login|signin|authenticate)/?($|\?)`)

// symptoms returns the conditions under which the step is repeated. Without "repeat_if", only a
// step whose path or method looks like a login is repeated. Saving a token does not make a step a
// login: a step that initialises the cluster may save one too, and repeating it on an empty node
// would form a second cluster.
func (step *initSpec) symptoms() []symptom {
	if step.RepeatIf != nil || len(step.Keep) == 0 || len(step.Before) > 0 {
		return step.RepeatIf
	}
	name := step.GRPC
	if step.Path.Template != nil && step.Path.Tree != nil {
		name = step.Path.Root.String()
	}
	if !loginName.MatchString(name) {
		return nil
	}
	return []symptom{{Status: []int{http.StatusUnauthorized, grpcUnauthenticated}}}
}

// stepsNeededAfter returns the steps of init whose symptoms match a response.
func (s *spec) stepsNeededAfter(resp responseData) (steps []*initSpec) {
	for _, step := range s.Init {
		if slices.ContainsFunc(step.symptoms(), func(sym symptom) bool { return sym.matches(resp) }) {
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
	ctx context.Context, op *opSpec, req requestData, target node, paths map[*opSpec]string,
) classifiedResponse {
	if len(c.spec.Init) == 0 || c.spec.isInitStep(op) {
		return c.sendSequence(ctx, op, req, target, paths)
	}
	for repairs := 0; ; repairs++ {
		repairsBefore, initialised := c.system.repairCount(target)
		resp := c.sendSequence(ctx, op, req, target, paths)
		if !initialised || resp.request == nil {
			return resp
		}
		steps := c.spec.stepsNeededAfter(resp.responseData)
		if len(steps) == 0 {
			return c.spec.suggestRepeat(resp)
		}
		if repairs == maxRepairs {
			return resp.withNote("repeating the steps of init did not help")
		}
		if err := c.system.repair(ctx, target, steps, repairsBefore); err != nil {
			return resp.withNote(err.Error())
		}
		isWrite := func(r *opSpec) bool { return !r.Prepares }
		mayWrite := !req.readOnly || slices.ContainsFunc(op.Before, isWrite)
		if resp.meaning != meansFail && mayWrite {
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
func (s *spec) suggestRepeat(resp classifiedResponse) classifiedResponse {
	refusals := []int{http.StatusUnauthorized, http.StatusForbidden, grpcUnauthenticated}
	if !slices.Contains(refusals, resp.Status) || len(s.keptByInit()) == 0 {
		return resp
	}
	return resp.withNote(fmt.Sprintf(
		"if a login under init has expired, give it \"repeat_if: {status: [%d]}\"", resp.Status))
}

// repairAfterError handles a status request that failed without a response, for example with a
// refused connection or an error of the client program. It repeats the steps whose symptoms match
// the text of statusErr, and returns statusErr.
func (s *System) repairAfterError(ctx context.Context, n sut.Node, statusErr error) error {
	at := s.nodeDataOf(n)
	repairsBefore, initialised := s.repairCount(at.Node)
	if _, responded := errors.AsType[responseError](statusErr); responded || !initialised {
		return statusErr
	}
	steps := s.spec.stepsNeededAfter(responseData{requestData: requestData{nodeData: at},
		Body: statusErr.Error()})
	if len(steps) > 0 {
		if err := s.repair(ctx, at.Node, steps, repairsBefore); err != nil {
			return classifiedResponse{err: statusErr}.withNote(err.Error()).err
		}
	}
	return statusErr
}

// repairCount returns the number of repairs of n, and whether init has finished.
func (s *System) repairCount(n node) (repairs int, initialised bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.setup.forNode(n.ID).repairs, s.initialised
}

// repair repeats steps for n. repairsBefore is the number of repairs of n before the request that
// showed the symptom. If another client has repaired n since then, repair does nothing.
func (s *System) repair(ctx context.Context, n node, steps []*initSpec, repairsBefore int) error {
	s.mu.Lock()
	state := s.setup.forNode(n.ID)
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
		others := slices.DeleteFunc(s.spec.stepsNeededAfter(resp.responseData),
			func(step *initSpec) bool { return slices.Contains(steps, step) })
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
func (s *System) repeatSteps(ctx context.Context, n node, steps []*initSpec) classifiedResponse {
	s.mu.Lock()
	all := s.setup.nodes
	s.mu.Unlock()
	for _, step := range steps {
		targets := all
		if !step.isForFirst() {
			targets = s.nodesFor(step, all)
		}
		i := slices.IndexFunc(targets, func(t sut.Node) bool { return string(t.ID) == n.ID })
		if i < 0 && len(step.Keep) > 0 && len(targets) > 0 {
			i = 0 // other nodes hand out the tokens for n
		}
		if i < 0 || step.isForFirst() && s.adoptLatestValues(n, step) {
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
func (s *System) adoptLatestValues(n node, step *initSpec) (adopted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	nodeValues := s.setup.forNode(n.ID).kept
	for _, name := range step.keptNames() {
		if value, has := nodeValues[name]; has && value != s.setup.kept[name] {
			nodeValues[name], adopted = s.setup.kept[name], true
		}
	}
	return adopted
}

// saveRepeatedValues saves the values of a step that was repeated for n. The other nodes keep their
// current values, since a token may be valid only at the node that issued it.
func (s *System) saveRepeatedValues(
	n node, step *initSpec, values map[string]string, all []sut.Node,
) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, other := range all {
		state, kept := s.setup.forNode(string(other.ID)), maps.Clone(s.setup.kept)
		maps.Copy(kept, state.kept)
		state.kept = kept
	}
	for _, name := range step.keptNames() {
		s.setup.kept[name], s.setup.forNode(n.ID).kept[name] = values[name], values[name]
	}
}
