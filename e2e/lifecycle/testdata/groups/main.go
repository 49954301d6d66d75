// Command groups is a key-value store with three Raft groups, on the core, log and transport of
// raftnode. Each group has three members, so with five nodes, the groups have different members.
// Only leaders serve, and reads go through the log.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/http"
	"strings"

	"github.com/raftcheck/raftcheck/node/raft"
)

// build is the name of a bug, and is set by the linker. With any other value, the store is correct.
var build string

// The bugs. Each affects one group.
const (
	staleLeader = "stale-leader" // a leader that is cut off stays leader, and serves reads alone
	noFailover  = "no-failover"  // only the first member has an election timer
	noCatchUp   = "no-catch-up"  // after a restart, the first member ignores new entries
)

// The bugs of the notes.
const (
	lostLikes  = "lost-likes"  // after a restart, a node garbles the likes that were in its log
	likedTwice = "liked-twice" // a follower forwards each like twice
	fewLikes   = "few-likes"   // the third like removes all likes
)

var groups = []struct{ name, bug string }{
	{"red", noCatchUp}, {"green", staleLeader}, {"blue", noFailover},
}

func main() {
	self := flag.String("id", "", "name of this node")
	hostList := flag.String("hosts", "", "addresses of n1, n2 and so on, separated by commas")
	count := flag.Int("groups", len(groups), "number of Raft groups; the notes need only one")
	flag.Parse()
	hosts := strings.Split(*hostList, ",")
	for i, group := range groups[:*count] {
		cfg := config{group: group.name, peers: map[raft.ID]string{}}
		if build == group.bug {
			cfg.bug = build
		}
		for j := range 3 {
			id := raft.ID((i+j)%len(hosts) + 1)
			cfg.peers[id] = fmt.Sprint(hosts[id-1], ":", 7100+i)
			if id.String() == *self {
				cfg.id, cfg.isFirst = id, j == 0
			}
		}
		if cfg.id != 0 {
			r := start(cfg)
			http.HandleFunc("/kv/"+group.name+"/{key...}", r.serveKey)
			http.HandleFunc("/status/"+group.name, r.serveStatus)
			http.HandleFunc("/transfer/"+group.name, r.serveTransfer)
			if i == 0 {
				r.handleNotes("/notes", hosts)
			}
			if i == 0 && build == "fix" {
				r.handleNotes("/v2/notes", hosts)
			}
		}
	}
	http.Handle("/v2/", http.NotFoundHandler())
	// The remaining requests are for groups of which this node is not a member.
	http.HandleFunc("/status/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") })
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "not a member", http.StatusMisdirectedRequest)
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func (r *replica) serveKey(w http.ResponseWriter, req *http.Request) {
	select {
	case res := <-r.submit(command{req.Method, req.PathValue("key"), req.FormValue("value")}):
		w.WriteHeader(res.status)
		fmt.Fprint(w, res.body)
	case <-req.Context().Done():
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

func (r *replica) serveStatus(w http.ResponseWriter, _ *http.Request) {
	var st raft.Status
	r.step(func(raft.Time) { st = r.node.Status() })
	status := map[string]any{"term": st.Term, "commit": st.Commit, "applied": st.Applied,
		"members": strings.Trim(fmt.Sprint(st.Config.Voters), "[]")}
	if st.Leader != 0 {
		status["leader"] = st.Leader.String()
	}
	_ = json.NewEncoder(w).Encode(status) // the client may be gone
}

func (r *replica) serveTransfer(w http.ResponseWriter, req *http.Request) {
	var to raft.ID
	_, err := fmt.Sscanf(req.FormValue("to"), "n%d", &to)
	if err == nil {
		r.step(func(now raft.Time) { err = r.node.Transfer(now, to) })
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusMisdirectedRequest)
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
