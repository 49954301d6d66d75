package api

import (
	"regexp"
	"strings"
)

// The reasons why an error does not show that a node could not serve.
const (
	OverQuota Reason = "status 429 and gRPC's code 8 may only mean that a quota is used up; if so, " +
		`raise it, add a write that frees it, or add a rule with "is: refused"`
	TaskUnclear Reason = `the task did not show that it was done; set "poll.until", or add a rule ` +
		`with "is: refused"`
)

var (
	clusterText = regexp.MustCompile(`(?i)not?[ _-]?(the |a )?(current |raft |cluster )?` +
		`leader([^b]|$)|leader(ship)?[ _-]?(is |was |has )?(changed|lost|unknown|not.?(found|avail))|` +
		`(no|lost|without)[ _-]?(a )?quorum|quorum[ _-]?(is |was )?(lost|not|unavailable)|` +
		`read[ _-]?only[ _-](mode|node|replica)|shutting down|` +
		`(node|server|replica|store|database|cluster) is (read.?only|down|not ready|unavailable)`)
	// quotaStatus does not look into the body, which is in quotes.
	quotaStatus = regexp.MustCompile(`^[^"]*\bstatus (429|8): `)
)

// IsAboutCluster reports whether the text of an error is about the cluster, in any protocol. Words
// do not prove that a write had no effect, since a leader may step down after it has proposed it.
func IsAboutCluster(text string) bool { return clusterText.MatchString(text) }

// DoubtOf returns why a correct store may keep giving the error of a request, or "" if it may not.
func DoubtOf(errorText string) Reason {
	switch {
	case errorText == "" || IsAboutCluster(errorText):
		return ""
	case strings.Contains(errorText, string(TaskUnclear)):
		return TaskUnclear
	case quotaStatus.MatchString(errorText):
		return OverQuota
	}
	return ""
}
