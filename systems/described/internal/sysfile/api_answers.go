package sysfile

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

var (
	// clusterText matches errors that are about the cluster, in any protocol. Words do not prove that
	// a write had no effect, since a leader may step down after it has proposed the write.
	clusterText = regexp.MustCompile(`(?i)not?[ _-]?(the |a )?(current |raft |cluster )?` +
		`leader([^b]|$)|leader(ship)?[ _-]?(is |was |has )?(changed|lost|unknown|not.?(found|avail))|` +
		`(no|lost|without)[ _-]?(a )?quorum|quorum[ _-]?(is |was )?(lost|not|unavailable)|` +
		`read[ _-]?only[ _-](mode|node|replica)|shutting down|` +
		`(node|server|replica|store|database|cluster) is (read.?only|down|not ready|unavailable)`)
	// respRedirect matches the errors of RESP that name another node, and respNotServed those that
	// reject a command before it runs. In a script or a transaction, a part may have run.
	respRedirect  = regexp.MustCompile(`^(?:MOVED|REDIRECT|TRY) (?:\d+ )?(\S+)$`)
	respNotServed = regexp.MustCompile(`\b(ASK|BUSY|CLUSTERDOWN|LOADING|MASTERDOWN|MISCONF|` +
		`NOCLUSTER|NOLEADER|NOREPLICAS|READONLY)\b`)
	respInDoubt = regexp.MustCompile(`\b(MOVED|NOAUTH|TIMEOUT|TRYAGAIN|UNBLOCKED)\b`)
)

// UsualAnswer returns the rule for a response from the node n to a request of the section "api", if
// no rule of the file matches. An error about the cluster, such as status 503, is no refusal.
func UsualAnswer(p Protocol, resp tmpl.ResponseData, n tmpl.Node) Rule {
	meaning := MeansUnknown
	switch {
	case p == HTTP && resp.Status/100 == 2, p != HTTP && resp.Status == 0:
		return Rule{Is: MeansOK}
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
	if meaning == MeansRefused && clusterText.MatchString(resp.Body) {
		meaning = MeansUnknown
	}
	return Rule{Is: meaning}
}

const grpcNotFound = 5

// isRefusal reports whether a status of HTTP or gRPC is about the request.
func isRefusal(p Protocol, status int) bool {
	if p == GRPC {
		// InvalidArgument, AlreadyExists, PermissionDenied, FailedPrecondition, OutOfRange,
		// Unimplemented.
		return slices.Contains([]int{3, 6, 7, 9, 11, 12}, status)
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
		return !slices.Contains([]string{"", n.Addr, n.Name, n.ID}, to.Hostname())
	}
	return resp.Status == http.StatusTemporaryRedirect || resp.Status == http.StatusPermanentRedirect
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
