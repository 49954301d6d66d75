package described

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// pollInterval is the pause between two requests for the status of a write.
const pollInterval = 25 * time.Millisecond

// poll returns the final response to a write whose first response has the status 202. Its error is
// never definite, since the store has accepted the write. redirectPath is as in [outgoingRequest].
func (c *requestConn) poll(
	ctx context.Context, first classifiedResponse, redirectPath string,
) (last classifiedResponse) {
	path, err := pathToPoll(first.response, redirectPath)
	if path == "" && err == nil {
		return first
	}
	get := *first.request
	get.Method, get.Type, get.Body = http.MethodGet, "", tmpl.Text{}
	ctx = exchange.WithObserver(ctx, nil) // the history shows the write as the request
	for isDone := false; !isDone && err == nil; {
		last = c.sendAndClassify(ctx, get.From.Key, &get, first.RequestData,
			destination{first.from, path})
		switch until := get.Polling.Until; {
		case last.request == nil:
			err = last.err
		case until.Template == nil:
			isDone = last.Status != http.StatusAccepted
		default:
			isDone, err = until.Holds(last.ResponseData)
		}
		if !isDone && err == nil {
			wait.Sleep(ctx, pollInterval)
			err = context.Cause(ctx)
		}
	}
	if last.err = cmp.Or(err, last.err); last.err != nil {
		last.meaning = sysfile.MeansUnknown
		last.err = unknownAfter("poll the status of the accepted write", last)
	}
	last.request, last.accepted, last.polledPath = first.request, &first.response, path
	return last
}

// pathToPoll returns the path and the query of the status to which a response points, or "" if it
// points to none. It drops the host, so that no response can direct requests out of the cluster.
func pathToPoll(first response, redirectPath string) (target string, err error) {
	target = first.Headers["location"]
	if path := first.request.Polling.Path; path.Template != nil {
		target, err = path.RenderOptional(first)
	}
	if target == "" {
		return "", err
	}
	sentPath, _ := first.request.Path.Render(first.RequestData) // it was rendered before
	u, err := url.Parse(cmp.Or(redirectPath, sentPath))
	if err == nil {
		u, err = u.Parse(target) // it may be relative
	}
	if err != nil || !strings.HasPrefix(u.RequestURI(), "/") {
		return "", fmt.Errorf("%.100q is not the path of a URL", target)
	}
	return u.RequestURI(), nil
}
