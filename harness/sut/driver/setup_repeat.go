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
	"github.com/raftcheck/raftcheck/internal/files/document"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// symptom describes responses which show that a node needs a step of init again. Steps are repeated
// by symptom, so that the cause does not matter: an expired token, a restart by anyone, a new node.
type symptom struct {
	From   document.Value
	Status []int     `json:"status"`
	When   predicate `json:"when"`
}

func (y symptom) matches(a answer) bool {
	if len(y.Status) > 0 && (a.request == nil || !slices.Contains(y.Status, a.Status)) {
		return false
	}
	holds, err := y.When.holds(a)
	return holds && err == nil
}

// loginName matches the HTTP path or the gRPC method of a login.
var loginName = regexp.MustCompile(`(?i)^[^?]*/(login|signin|authenticate)/?($|\?)`)

// symptoms returns the responses after which the step is repeated. Only a login has a default. That
// a step returns a token is not enough: a step that initialises a cluster may do so too, and would
// form a second cluster on a node without data.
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
func (s *spec) stepsNeededAfter(a answer) (steps []*initSpec) {
	for _, step := range s.Init {
		if slices.ContainsFunc(step.symptoms(), func(y symptom) bool { return y.matches(a) }) {
			steps = append(steps, step)
		}
	}
	return steps
}

// maxRepairs is how often one operation makes steps repeat. A node may need to be unsealed, then
// refuse the token of another node, and then need a login.
const maxRepairs = 3

// sendAndRepair is like [requestConn.sendSequence], but repeats the steps of init that the response
// calls for. It then sends the operation again, if the operation has certainly had no effect.
func (c *requestConn) sendAndRepair(
	ctx context.Context, op *opSpec, q question, at node, paths map[*opSpec]string,
) classifiedAnswer {
	if len(c.spec.Init) == 0 || c.spec.isStep(op) {
		return c.sendSequence(ctx, op, q, at, paths)
	}
	for repairs := 0; ; repairs++ {
		seen, begun := c.system.repairsOf(at)
		o := c.sendSequence(ctx, op, q, at, paths)
		if !begun || o.request == nil {
			return o
		}
		steps := c.spec.stepsNeededAfter(o.answer)
		if len(steps) == 0 {
			return c.spec.suggestRepeat(o)
		}
		if repairs == maxRepairs {
			return o.withNote("repeating the steps of init did not help")
		}
		if err := c.system.repair(ctx, at, steps, seen); err != nil {
			return o.withNote(err.Error())
		}
		changes := func(r *opSpec) bool { return !r.Prepares }
		if o.is != isFail && (!q.readOnly || slices.ContainsFunc(op.Before, changes)) {
			return o
		}
	}
}

// withNote adds a note to the error of o, if there is one. The note is a text, because the definite
// error of a step must not make the error of an operation definite.
func (o classifiedAnswer) withNote(note string) classifiedAnswer {
	if o.err != nil {
		o.err = fmt.Errorf("%w; %s", o.err, note)
	}
	return o
}

// suggestRepeat adds advice to a response that may have refused a token from init.
func (s *spec) suggestRepeat(o classifiedAnswer) classifiedAnswer {
	refusals := []int{http.StatusUnauthorized, http.StatusForbidden, grpcUnauthenticated}
	if !slices.Contains(refusals, o.Status) || len(s.keptByInit()) == 0 {
		return o
	}
	return o.withNote(fmt.Sprintf(
		"if a login under init has expired, give it \"repeat_if: {status: [%d]}\"", o.Status))
}

// repairAfterError repeats the steps whose symptoms match the text of a status error that is not a
// response, such as a refused connection or the error of a client program. It returns statusErr.
func (s *System) repairAfterError(ctx context.Context, n sut.Node, statusErr error) error {
	at := s.placeOf(n)
	seen, begun := s.repairsOf(at.Node)
	if _, responded := errors.AsType[answerError](statusErr); responded || !begun {
		return statusErr
	}
	steps := s.spec.stepsNeededAfter(answer{question: question{place: at}, Body: statusErr.Error()})
	if len(steps) > 0 {
		if err := s.repair(ctx, at.Node, steps, seen); err != nil {
			return classifiedAnswer{err: statusErr}.withNote(err.Error()).err
		}
	}
	return statusErr
}

// repairsOf returns the number of repairs of n, and whether init has finished.
func (s *System) repairsOf(n node) (repairs int, begun bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.setup.of(n.ID).repairs, s.begun
}

// repair repeats steps for n. seen is the number of repairs of n before the request that showed the
// symptom; if another client has repaired n since, repair does nothing.
func (s *System) repair(ctx context.Context, n node, steps []*initSpec, seen int) error {
	s.mu.Lock()
	state := s.setup.of(n.ID)
	s.mu.Unlock()
	select {
	case state.repairing <- struct{}{}:
		defer func() { <-state.repairing }()
	case <-ctx.Done():
		return fmt.Errorf("wait for a repeated step of init: %w", context.Cause(ctx))
	}
	if repairs, _ := s.repairsOf(n); repairs != seen {
		return nil
	}
	// The responses to the steps must not be taken for the response to the operation.
	ctx, _ = exchange.WithOrigin(exchange.WithObserver(ctx, nil), "")
	o := s.repeatSteps(ctx, n, steps)
	if o.err != nil && o.request != nil { // a step may need another step first, such as a login
		others := slices.DeleteFunc(s.spec.stepsNeededAfter(o.answer),
			func(step *initSpec) bool { return slices.Contains(steps, step) })
		if len(others) > 0 {
			o = s.repeatSteps(ctx, n, append(others, steps...))
		}
	}
	if o.err != nil {
		return o.err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	state.repairs++
	return nil
}

// repeatSteps repeats steps for n until a step fails, and returns the response to that step.
func (s *System) repeatSteps(ctx context.Context, n node, steps []*initSpec) classifiedAnswer {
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
		if i < 0 || step.isForFirst() && s.adoptLatest(n, step) {
			continue
		}
		o := s.sendStep(ctx, step, targets[i], all)
		if o.err != nil {
			o.err = fmt.Errorf("repeat the step of init at %s: %w", step.From.Position(), o.err)
			return o
		}
		s.keepRepeated(n, step, o.kept, all)
	}
	return classifiedAnswer{}
}

// adoptLatest gives n the latest values of a step, and reports whether n had other values. They are
// tried before a new login, since only the leader may accept logins, or a login may end the session
// that the other nodes use.
func (s *System) adoptLatest(n node, step *initSpec) (adopted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	own := s.setup.of(n.ID).kept
	for _, name := range step.keptNames() {
		if value, has := own[name]; has && value != s.setup.kept[name] {
			own[name], adopted = s.setup.kept[name], true
		}
	}
	return adopted
}

// keepRepeated saves the values of a step that was repeated for n. The other nodes stay with their
// values, since a token may be valid only at the node that has issued it.
func (s *System) keepRepeated(n node, step *initSpec, values map[string]string, all []sut.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, other := range all {
		state, kept := s.setup.of(string(other.ID)), maps.Clone(s.setup.kept)
		maps.Copy(kept, state.kept)
		state.kept = kept
	}
	for _, name := range step.keptNames() {
		s.setup.kept[name], s.setup.of(n.ID).kept[name] = values[name], values[name]
	}
}
