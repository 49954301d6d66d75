package nats

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/raftcheck/raftcheck/harness/sut"
)

type streamInfo struct {
	Cluster struct {
		Leader   string `json:"leader"`
		Replicas []struct {
			Name    string `json:"name"`
			Current bool   `json:"current"`
		} `json:"replicas"`
	} `json:"cluster"`
}

// Status implements [sut.System]: it returns the leader of the bucket as seen by n, without a term.
// Until the bucket exists, it creates the bucket; the cluster is ready when every replica has
// caught up.
func (s *System) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	c := &Conn{url: url(n, clientPort)}
	defer c.Close()
	st, err := s.status(ctx, n, c)
	if err != nil {
		return sut.Status{}, fmt.Errorf("status of %s: %w", n.ID, err)
	}
	return st, nil
}

func (s *System) status(ctx context.Context, n sut.Node, c *Conn) (sut.Status, error) {
	b := bucket(sut.GroupFrom(ctx))
	var info streamInfo
	err := c.call(ctx, &nats.Msg{Subject: apiPrefix + "STREAM.INFO." + b.stream()}, &info)
	if hasCode(err, noStream) && !s.wasCreated(b) {
		return sut.Status{}, s.createBucket(ctx, c, b)
	}
	if err != nil {
		return sut.Status{}, err
	}
	if !s.wasCreated(b) {
		for _, r := range info.Cluster.Replicas {
			if !r.Current {
				return sut.Status{}, fmt.Errorf("a replica of the bucket has not caught up")
			}
		}
		s.setCreated(b)
	}
	st := sut.Status{ID: n.ID, Role: "follower", Leader: sut.NodeID(info.Cluster.Leader),
		Version: c.nc.ConnectedServerVersion()}
	if st.Leader == n.ID {
		st.Role = "leader"
	}
	if s.groupCount() > 0 {
		st.Members = info.members(s.replicas)
	}
	return st, nil
}

// members returns the bucket's servers for [sut.Status], or "" unless the response names all of
// them. The list of replicas omits the server that responds, which is known only if it leads.
func (info streamInfo) members(replicas int) string {
	names := []string{info.Cluster.Leader}
	for _, r := range info.Cluster.Replicas {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	// NATS puts a sentence in place of a name that it does not know yet.
	isUnknown := func(name string) bool { return name == "" || strings.Contains(name, " ") }
	if names = slices.Compact(names); len(names) != replicas || slices.ContainsFunc(names, isUnknown) {
		return ""
	}
	return strings.Join(names, " ")
}

func (s *System) wasCreated(b bucket) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.created[b]
}

func (s *System) setCreated(b bucket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.created[b] = true
}

// createBucket creates the bucket, as NATS's own clients do. It always returns an error, since the
// bucket is not ready yet.
func (s *System) createBucket(ctx context.Context, c *Conn, b bucket) error {
	body, err := json.Marshal(map[string]any{
		"name": b.stream(), "subjects": []string{b.subject(">")}, "num_replicas": s.replicas,
		"storage": "file", "retention": "limits", "discard": "new", "max_msgs_per_subject": 1,
		"max_msgs": -1, "max_bytes": -1, "max_msg_size": -1, "max_consumers": -1,
		"allow_rollup_hdrs": true, "deny_delete": true, "allow_direct": true,
	})
	if err != nil {
		return err
	}
	m := &nats.Msg{Subject: apiPrefix + "STREAM.CREATE." + b.stream(), Data: body}
	if err := c.call(ctx, m, &struct{}{}); err != nil {
		return fmt.Errorf("create the bucket: %w", err)
	}
	return fmt.Errorf("the bucket was just created")
}
