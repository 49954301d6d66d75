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
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// idField matches a field of JSON in which a node may give its own ID.
var idField = regexp.MustCompile(`(?i)"((?:node|member|server|raft)?_?id)":\s*"?([^",}\s]+)`)

// withoutEchoedIDs renames the IDs that a response repeats from its request, such as the request
// numbers of client programs and of JSON-RPC.
func withoutEchoedIDs(request, response string) string {
	compact := strings.Join(strings.Fields(request), "")
	sent := idField.FindAllString(compact, -1)
	return idField.ReplaceAllStringFunc(response, func(field string) string {
		if slices.Contains(sent, strings.Join(strings.Fields(field), "")) {
			return `"echoed ` + field[1:]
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
			nodes[i].readLog(filepath.Join(dir, store.NodesDir, string(n.ID)+".log"))
		}
		for _, m := range idField.FindAllStringSubmatch(responses[string(n.ID)], -1) {
			if nodes[i].storeID == "" && len(responses) > 1 && count[m[0]] == 1 {
				nodes[i].storeID = m[2]
			}
		}
	}
}

// refusal matches the errors of a write that the node's environment does not allow. It leaves out
// the errors of SQL privileges, such as "permission denied for table".
var refusal = regexp.MustCompile(
	`(?i)read-only file ?system|permission denied($|[^ ]| [^a-z])|\bE(ROFS|ACCES)\b`)

// readLog takes the node's ID from the first event of its trace, and the refusals from its log.
func (n *node) readLog(path string) {
	const maxBytes, maxRefusals = 4 << 20, 3
	f, err := os.Open(path)
	if err != nil {
		return
	}
	defer f.Close()
	for lines := bufio.NewScanner(io.LimitReader(f, maxBytes)); lines.Scan(); {
		var e struct {
			Node, Ev string
			Seq      int
		}
		if n.storeID == "" && json.Unmarshal(lines.Bytes(), &e) == nil && e.Ev != "" && e.Seq > 0 {
			n.storeID = e.Node
		}
		if len(n.refusals) < maxRefusals && refusal.Match(lines.Bytes()) {
			n.refusals = collect.AppendUnique(n.refusals, lines.Text())
		}
	}
}
