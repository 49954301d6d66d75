package sysfile

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

var (
	// respRedirect matches the errors of RESP that name another node, and respNotServed those that
	// reject a command before it runs. In a script or a transaction, a part may have run.
	respRedirect  = regexp.MustCompile(`^(?:MOVED|REDIRECT|TRY) (?:\d+ )?(\S+)$`)
	respNotServed = regexp.MustCompile(`\b(ASK|BUSY|CLUSTERDOWN|LOADING|MASTERDOWN|MISCONF|` +
		`NOCLUSTER|NOLEADER|NOREPLICAS|READONLY)\b`)
	respInDoubt = regexp.MustCompile(`\b(MOVED|NOAUTH|TIMEOUT|TRYAGAIN|UNBLOCKED)\b`)
)

// UsualAnswer returns the rule for a response from the node n to a request of the section "api", if
// no rule of the file matches. An error about the cluster, such as status 503, is no refusal.
func UsualAnswer(p Protocol, r *OpSpec, resp tmpl.ResponseData, n tmpl.Node) Rule {
	meaning := MeansUnknown
	switch {
	case p == HTTP && resp.Status/100 == 2:
		return Rule{Is: meaningOfEnvelopes(r, resp)}
	case p == HTTP && resp.Status == http.StatusNotModified, p != HTTP && resp.Status == 0:
		return Rule{Is: MeansOK}
	case p == HTTP && resp.Status == http.StatusSeeOther:
		return seeOther(r, resp, n)
	case p == HTTP && resp.Status == http.StatusNotFound, p == GRPC && resp.Status == grpcNotFound:
		return Rule{Is: MeansRefused} // "no leader" is then about an object, such as an election
	case p == HTTP && isRedirect(resp, n):
		return redirectTo(resp.Headers["location"])
	case p == RESP && respRedirect.MatchString(resp.Body):
		return redirectTo(respRedirect.FindStringSubmatch(resp.Body)[1])
	case p == RESP:
		meaning = meaningOfRESPError(resp.Body)
	case p == SQL:
		meaning = meaningOfSQLError(resp)
	case isRefusal(p, resp.Status):
		meaning = MeansRefused
	}
	if meaning == MeansRefused && api.IsAboutCluster(resp.Body) {
		meaning = MeansUnknown
	}
	return Rule{Is: meaning}
}

const grpcNotFound = 5

// isRefusal reports whether a status of HTTP or gRPC is about the request.
func isRefusal(p Protocol, status int) bool {
	if p == GRPC {
		// InvalidArgument, AlreadyExists, PermissionDenied, FailedPrecondition, Aborted, OutOfRange,
		// Unimplemented.
		return slices.Contains([]int{3, 6, 7, 9, 10, 11, 12}, status)
	}
	return status == http.StatusNotImplemented || status/100 == 4 && !slices.Contains([]int{
		http.StatusUnauthorized, http.StatusRequestTimeout, http.StatusMisdirectedRequest,
		http.StatusTooEarly, http.StatusTooManyRequests}, status)
}

// isRedirect reports whether the node n asks for the request to be sent elsewhere. Status 301 or
// 302 must name another host, since a node may also point to the result of a successful write.
func isRedirect(resp tmpl.ResponseData, n tmpl.Node) bool {
	to, err := url.Parse(resp.Headers["location"])
	switch {
	case err != nil || to.String() == "":
		return false
	case resp.Status == http.StatusMovedPermanently, resp.Status == http.StatusFound:
		return isElsewhere(to, n)
	}
	return resp.Status == http.StatusTemporaryRedirect || resp.Status == http.StatusPermanentRedirect
}

func isElsewhere(to *url.URL, n tmpl.Node) bool {
	return !slices.Contains([]string{"", n.Addr, n.Name, n.ID}, to.Hostname())
}

// seeOther returns the rule for status 303, which points to the result of a successful request. If
// it points to the request's own path on another host, a follower may only be naming the leader.
func seeOther(r *OpSpec, resp tmpl.ResponseData, n tmpl.Node) Rule {
	sent, _ := r.Path.Render(resp.RequestData) // it was rendered before
	path, _, _ := strings.Cut(sent, "?")
	switch to, err := url.Parse(resp.Headers["location"]); {
	case err != nil || to.String() == "":
		return Rule{Is: MeansUnknown}
	case !isElsewhere(to, n) || to.EscapedPath() != path:
		return Rule{Is: MeansOK}
	case resp.ReadOnly:
		return redirectTo(to.String())
	}
	return Rule{Is: MeansUnknown}
}

func redirectTo(target string) Rule {
	return Rule{Is: MeansFail, Redirect: tmpl.Text{}.WithSource(tmpl.Literal(target))}
}

func meaningOfRESPError(text string) Meaning {
	switch at := respNotServed.FindStringIndex(text); {
	case at != nil && at[0] == 0:
		return MeansFail
	case at != nil || respInDoubt.MatchString(text):
		return MeansUnknown
	}
	return MeansRefused
}

func meaningOfSQLError(resp tmpl.ResponseData) Meaning {
	fields, _ := resp.JSON.(map[string]any) // an error always has a code
	code, _ := fields["code"].(string)
	switch e := (&sqlclient.Error{Code: code, Message: resp.Body}); {
	case e.IsAboutStatement():
		return MeansRefused
	case e.HadNoEffect():
		return MeansFail
	}
	return MeansUnknown
}
