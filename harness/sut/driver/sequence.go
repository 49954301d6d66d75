package driver

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// maxRedirects is the number of redirects that an operation follows.
const maxRedirects = 5

// do carries out an operation: it sends the requests in op.Before and then op itself, and returns
// the last response and its meaning. The error is definite if the operation certainly did not
// happen.
func (c *requestConn) do(ctx context.Context, op *opSpec, q question) (answer, meaning, error) {
	o := c.doAt(ctx, op, q, c.at.Node)
	return o.answer, o.is, o.err
}

// doAt carries out an operation at a node. After a redirect it begins again at the other node.
func (c *requestConn) doAt(ctx context.Context, op *opSpec, q question, at node) classifiedAnswer {
	c.mu.Lock()
	defer c.mu.Unlock()
	q.place = c.at
	paths := map[*opSpec]string{} // the paths that redirects have named
	for redirects := 0; ; redirects++ {
		o := c.sendAndRepair(ctx, op, q, at, paths)
		if o.err == nil {
			exchange.NoteOrigin(ctx, exchange.Origin{Node: at.ID, Read: o.request != op})
		}
		if o.is != isFail || o.rule.Redirect.Template == nil {
			return o
		}
		to, err := c.system.redirect(o, at, c.at.all)
		if err == nil && redirects == maxRedirects {
			err = fmt.Errorf("there were already %d redirects", redirects)
		}
		if err != nil {
			o.err = fmt.Errorf("%w; not followed: %w", o.err, err)
			return o
		}
		exchange.NoteRedirects(ctx, exchange.Redirect{From: at.ID, To: to.node.ID,
			Error: fmt.Sprintf("%.200s", o.err)})
		at, paths[o.request] = to.node, to.path
	}
}

// sendSequence sends the requests of an operation until a response is not ok. What that response
// means for the operation depends on the requests so far:
//
//  1. If an earlier request has changed something, a part of the operation has happened: unknown.
//  2. Otherwise, if the request only prepares, the operation cannot happen any more: an error is
//     definite, even a timeout.
//  3. Otherwise the meaning of the response is the meaning of the operation.
func (c *requestConn) sendSequence(
	ctx context.Context, op *opSpec, q question, at node, paths map[*opSpec]string,
) (o classifiedAnswer) {
	c.eachStateful(statefulSender.Refresh)
	q.Kept = c.system.keptValues(at)
	changed := false
	for _, r := range append(slices.Clip(op.Before), op) {
		if o = c.sendAndClassify(ctx, op.From.Key, r, q, destination{at, paths[r]}); o.is == isOK {
			maps.Copy(q.Kept, o.kept)
			changed = changed || !r.Prepares
			continue
		}
		if len(op.Before) > 0 {
			c.eachStateful(statefulSender.Close) // the next operation must not inherit a transaction
		}
		switch {
		case changed:
			return classifiedAnswer{answer: o.answer, is: isUnknown, err: partlyDone(o)}
		case r.Prepares && o.is == isUnknown:
			o.is, o.err = isFail, sut.Failed(unprepared{o.err})
		}
		return o
	}
	o.kept = q.Kept
	return o
}

// unprepared marks the error of a preparation whose own outcome is unknown. The operation has
// failed, but the node has not refused it, and may not even have responded.
type unprepared struct{ error }

func (u unprepared) Unwrap() error { return u.error }

// partlyDone returns the error of an operation that stopped after a request that changes something.
// The error does not wrap o.err, which may be definite, but keeps its other marks.
func partlyDone(o classifiedAnswer) error {
	why := "the answer means " + string(o.is)
	if o.err != nil {
		why = o.err.Error()
	}
	err := fmt.Errorf("the operation may be partly done: an earlier request (not marked "+
		"\"prepares\") succeeded, but a later request failed: %s", why)
	switch {
	case sut.IsHopeless(o.err):
		return sut.Hopeless(err)
	case sut.IsOwn(o.err):
		return sut.Own(err)
	case sut.IsUnreadable(o.err):
		return sut.Unreadable(err)
	}
	return err
}

// redirect returns the destination that the rule finds in a response of the node from. The
// destination is always a node of the cluster, and a port in the response at most identifies it.
func (s *System) redirect(o classifiedAnswer, from node, nodes []node) (destination, error) {
	target, err := o.rule.Redirect.fillOptional(o.answer)
	if err != nil {
		return destination{}, err
	}
	to, host := destination{node: from}, strings.TrimSpace(target)
	if u, err := url.Parse(host); err == nil && (u.Host != "" || strings.HasPrefix(u.Path, "/")) {
		if u.Path != "" {
			to.path = u.RequestURI()
		}
		if u.Host == "" {
			return to, nil
		}
	}
	if from.ID == string(s.spec.Attach.balancer()) {
		nodes = []node{from} // clients never bypass a load balancer
	}
	if i := s.findNode(host, nodes); i >= 0 {
		to.node = nodes[i]
		return to, nil
	}
	return destination{}, fmt.Errorf("%.100q is not a node of the cluster", target)
}
