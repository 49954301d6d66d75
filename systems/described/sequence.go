package described

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// maxRedirects is the number of redirects that an operation follows.
const maxRedirects = 5

// do carries out an operation: it sends the requests in op.Before and then op itself, and returns
// the last response and its meaning. The error is definite if the operation certainly did not
// happen.
func (c *requestConn) do(
	ctx context.Context, op *sysfile.OpSpec, req tmpl.RequestData,
) (response, sysfile.Meaning, error) {
	resp := c.doAt(ctx, op, req, c.nodeData.Node)
	return resp.response, resp.meaning, resp.err
}

// doAt is like do, but starts at the given node. After a redirect, it restarts the operation at the
// node that the redirect names, except for a status, which a node must report itself.
func (c *requestConn) doAt(
	ctx context.Context, op *sysfile.OpSpec, req tmpl.RequestData, target tmpl.Node,
) classifiedResponse {
	c.mu.Lock()
	defer c.mu.Unlock()
	req.NodeData, req.RequestID = c.nodeData, c.requests.lastRequestID.Add(1)
	req.Group = sut.GroupFrom(ctx)
	paths := map[*sysfile.OpSpec]string{} // the paths that redirects have named
	for redirects := 0; ; redirects++ {
		resp := c.sendAndRepair(ctx, op, req, target, paths)
		if resp.err == nil {
			exchange.RecordOrigin(ctx, exchange.Origin{Node: target.ID, Read: resp.request != op})
		}
		if resp.meaning != sysfile.MeansFail || resp.rule.Redirect.Template == nil ||
			c.spec.IsStatus(op) {
			return resp
		}
		to, err := c.requests.layout.redirectTarget(resp, target, c.nodeData.All)
		if err == nil && redirects == maxRedirects {
			err = fmt.Errorf("there were already %d redirects", redirects)
		}
		if err != nil {
			resp.err = fmt.Errorf("%w; not followed: %w", resp.err, err)
			return resp
		}
		exchange.RecordRedirects(ctx, exchange.Redirect{From: target.ID, To: to.node.ID,
			Error: fmt.Sprintf("%.200s", resp.err)})
		target, paths[resp.request] = to.node, to.path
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
	ctx context.Context, op *sysfile.OpSpec, req tmpl.RequestData, target tmpl.Node,
	paths map[*sysfile.OpSpec]string,
) (resp classifiedResponse) {
	c.eachStateful(statefulSender.Refresh)
	req.Kept = c.requests.setup.keptValues(target)
	hasWritten, guard := false, c.requests.scope.newPrefixGuard(op, req.DataArguments)
	for _, r := range append(slices.Clip(op.Before), op) {
		if err := guard.check(outgoingRequest{r, req, paths[r]}); err != nil {
			resp = classifiedResponse{meaning: sysfile.MeansFail,
				err: sut.Failed(c.requests.scope.abortUnsafeRun(err))}
		} else {
			resp = c.sendAndClassify(ctx, op.From.Key, r, req, destination{target, paths[r]})
		}
		if r.Polling != nil && resp.Status == http.StatusAccepted {
			resp = c.poll(ctx, resp, paths[r])
		}
		if resp.meaning == sysfile.MeansOK {
			maps.Copy(req.Kept, resp.kept)
			hasWritten = hasWritten || !r.Prepares
			continue
		}
		if len(op.Before) > 0 {
			c.eachStateful(statefulSender.Close) // the next operation must not inherit a transaction
		}
		switch {
		case hasWritten:
			return classifiedResponse{response: resp.response, meaning: sysfile.MeansUnknown,
				err: unknownAfter(partlyDone, resp)}
		case r.Prepares && resp.meaning == sysfile.MeansUnknown:
			resp.meaning, resp.err = sysfile.MeansFail, sut.Failed(preparationError{resp.err})
		}
		return resp
	}
	resp.kept = req.Kept
	return resp
}

// preparationError marks the error of a request with "prepares: true" whose outcome is unknown. The
// operation as a whole has certainly failed, but the error is not a refusal: the node may not even
// have responded.
type preparationError struct{ error }

func (e preparationError) Unwrap() error { return e.error }

const partlyDone = "the operation may be partly done: an earlier request (not marked " +
	"\"prepares\") succeeded, but a later request failed"

// unknownAfter returns the error of an operation that stopped after one of its requests had
// changed something. The outcome is unknown, so the error must not wrap the last request's error,
// which may be definite. It keeps the other marks of that error, such as [sut.Own].
func unknownAfter(what string, resp classifiedResponse) error {
	why := "the answer means " + string(resp.meaning)
	if resp.err != nil {
		why = resp.err.Error()
	}
	err := fmt.Errorf("%s: %s", what, why)
	switch {
	case sut.IsHopeless(resp.err):
		return sut.Hopeless(err)
	case sut.IsOwn(resp.err):
		return sut.Own(err)
	case sut.IsUnreadable(resp.err):
		return sut.Unreadable(err)
	}
	return err
}

// redirectTarget returns the destination of a redirect that the node from has sent. The destination
// is always one of nodes. A port in the response is used only to identify the node, and is never
// dialed.
func (l *layout) redirectTarget(
	resp classifiedResponse, from tmpl.Node, nodes []tmpl.Node,
) (destination, error) {
	target, err := resp.rule.Redirect.RenderOptional(resp.response)
	if err != nil {
		return destination{}, err
	}
	to, host := destination{node: from}, strings.TrimSpace(target)
	if e, err := url.Parse(host); err == nil && (e.Host != "" || strings.HasPrefix(e.Path, "/")) {
		if e.Path != "" {
			to.path = e.RequestURI()
		}
		if e.Host == "" {
			return to, nil
		}
	}
	if from.ID == string(l.spec.Attach.BalancerID()) {
		nodes = []tmpl.Node{from} // clients never bypass a load balancer
	}
	if i := l.findNode(host, nodes); i >= 0 {
		to.node = nodes[i]
		return to, nil
	}
	return destination{}, fmt.Errorf("%.100q is not a node of the cluster", target)
}
