package sysfile

import (
	"net/http"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
)

// usualAnswers returns the rules for the responses that no rule of the file matches. Any other
// response, such as status 503, says that the node could not serve.
func usualAnswers(p Protocol) []Rule {
	success := []int{0}
	var refusals []int
	switch p {
	case HTTP:
		success = statusRange(200, 299)
		refusals = slices.DeleteFunc(statusRange(400, 499), func(status int) bool {
			return slices.Contains([]int{http.StatusUnauthorized, http.StatusRequestTimeout,
				http.StatusMisdirectedRequest, http.StatusTooEarly, http.StatusTooManyRequests}, status)
		})
		refusals = append(refusals, http.StatusNotImplemented)
	case GRPC:
		// InvalidArgument, NotFound, AlreadyExists, PermissionDenied, FailedPrecondition, OutOfRange,
		// Unimplemented.
		refusals = []int{3, 5, 6, 7, 9, 11, 12}
	case RESP:
		refusals = []int{transport.RESPError, transport.RESPNestedError}
	case SQL:
		refusals = []int{SQLError, SQLBadStatement}
	}
	return []Rule{{Status: success, Is: MeansOK}, {Status: refusals, Is: MeansRefused}}
}

func statusRange(first, last int) (all []int) {
	for status := first; status <= last; status++ {
		all = append(all, status)
	}
	return all
}
