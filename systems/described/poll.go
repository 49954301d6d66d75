package described

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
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
	var unclear error                     // see whyUnclear; it is about the latest response
	for isDone := false; !isDone && err == nil; {
		last = c.sendAndClassify(ctx, get.From.Key, &get, first.RequestData,
			destination{first.from, path})
		if err = last.err; last.request != nil {
			isDone, err = hasEnded(&last)
			unclear = whyUnclear(&last, isDone)
		}
		if !isDone && err == nil {
			wait.Sleep(ctx, pollInterval)
			err = context.Cause(ctx)
		}
	}
	if last.err = cmp.Or(unclear, err, last.err); last.err != nil {
		last.meaning = sysfile.MeansUnknown
		last.err = unknownAfter("poll the status of the accepted write", last)
	}
	last.request, last.accepted, last.polledPath = first.request, &first.response, path
	return last
}

// hasEnded reports whether a polled response is the last.
func hasEnded(r *classifiedResponse) (bool, error) {
	switch until := r.request.Polling.Until; {
	case r.Status == http.StatusSeeOther:
		return true, nil
	case r.Status == http.StatusNotFound && r.isUsualRefusal():
		return false, nil // a follower may not know the task yet
	case until.Template != nil:
		return until.Holds(r.ResponseData)
	}
	isRunning := r.meaning == sysfile.MeansOK && saysUnfinished(r.response)
	return r.Status != http.StatusAccepted && !isRunning, nil
}

// isUsualRefusal reports whether r is a refusal without a rule of the file that says so.
func (r *classifiedResponse) isUsualRefusal() bool {
	return r.meaning == sysfile.MeansRefused && r.rule.From.Position() == ""
}

// whyUnclear returns an error with [api.TaskUnclear] if only a guess says what a polled response
// means. A refusal may be about the request for the status, and a job may rightly stay "queued".
func whyUnclear(r *classifiedResponse, hasEnded bool) error {
	isGuess := !hasEnded && r.Status != http.StatusAccepted && r.request.Polling.Until.Template == nil
	if !isGuess && !r.isUsualRefusal() {
		return nil
	}
	return fmt.Errorf("%s: %w", api.TaskUnclear, responseError{status: r.Status, body: r.Body})
}

var (
	stateName      = regexp.MustCompile(`(?i)(state|status|phase)$`)
	doneName       = regexp.MustCompile(`(?i)^(is_?)?(done|completed?|finished)$`)
	unfinishedWord = regexp.MustCompile(
		`(?i)^\w*(ing|progress|queued|accepted|submitted|scheduled|started)$|^(new|in[ -]progress)$`)
)

// saysUnfinished reports whether a response describes a task that is still under way.
func saysUnfinished(r response) bool {
	doc := api.Decode(r.document)
	if word, ok := doc.(string); ok {
		doc = map[string]any{"state": strings.TrimSpace(word)}
	}
	fields, _ := doc.(map[string]any)
	for name, value := range fields {
		word, _ := value.(string)
		isDone, isFlag := value.(bool)
		if stateName.MatchString(name) && unfinishedWord.MatchString(word) ||
			doneName.MatchString(name) && isFlag && !isDone {
			return true
		}
	}
	return r.Headers["retry-after"] != ""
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
