package doctor

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/store"
)

// idField matches a field of JSON in which a node may give its own ID.
var idField = regexp.MustCompile(`(?i)"((?:node|member|server|raft)?_?id)":\s*"?([^",}\s]+)`)

// withoutEchoedIDs removes the IDs that a response repeats from its request, such as the request
// numbers of client programs and of JSON-RPC.
func withoutEchoedIDs(request, response string) string {
	compact := strings.Join(strings.Fields(request), "")
	sent := idField.FindAllString(compact, -1)
	return idField.ReplaceAllStringFunc(response, func(field string) string {
		if slices.Contains(sent, strings.Join(strings.Fields(field), "")) {
			return ""
		}
		return field
	})
}

// findStoreIDs sets the IDs that nodes give themselves in their traces in the run's directory, or
// else in the responses to status. A field of a response counts only if no other node has the same
// value there, since a response may also name the leader or list all members.
func findStoreIDs(nodes []node, dir string, responses map[string]string) {
	count := map[string]int{}
	for _, response := range responses {
		for _, field := range slices.Compact(slices.Sorted(
			slices.Values(idField.FindAllString(response, -1)))) {
			count[field]++
		}
	}
	for i, n := range nodes {
		if dir != "" {
			nodes[i].storeID = idInTrace(filepath.Join(dir, store.NodesDir, string(n.ID)+".log"))
		}
		for _, m := range idField.FindAllStringSubmatch(responses[string(n.ID)], -1) {
			if nodes[i].storeID == "" && len(responses) > 1 && count[m[0]] == 1 {
				nodes[i].storeID = m[2]
			}
		}
	}
}

// idInTrace returns the node of the first event near the beginning of a log, or "".
func idInTrace(log string) string {
	f, err := os.Open(log)
	if err != nil {
		return ""
	}
	defer f.Close()
	for lines := bufio.NewScanner(io.LimitReader(f, 4<<20)); lines.Scan(); {
		var e struct {
			Node, Ev string
			Seq      int
		}
		if json.Unmarshal(lines.Bytes(), &e) == nil && e.Ev != "" && e.Seq > 0 {
			return e.Node
		}
	}
	return ""
}
