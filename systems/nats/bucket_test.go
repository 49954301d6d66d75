package nats

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// dial returns a system with the options, and its client of a server.
func (s *server) dial(t *testing.T, options map[string]string) (*System, *Conn) {
	t.Helper()
	system, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := system.Dial(t.Context(), sut.Node{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	c := conn.(*Conn)
	c.url = "nats://" + s.listener.Addr().String()
	return system, c
}

// expect requires that each of the next requests contains its text.
func (s *server) expect(t *testing.T, texts ...string) {
	t.Helper()
	if len(s.asked) != len(texts) {
		t.Fatalf("got %d requests, want %q", len(s.asked), texts)
	}
	for _, want := range texts {
		if got := <-s.asked; !strings.Contains(got, want) {
			t.Errorf("got the request %q, want %q in it", got, want)
		}
	}
}

func TestRequestsGoToTheBucketOfTheirKey(t *testing.T) {
	for _, c := range []struct {
		buckets, key, group string
		groups              []string
	}{
		{"1", "k5", "", nil},
		{"3", "k5", "2", []string{"0", "1", "2"}},
		{"2", "s4/17", "0", []string{"0", "1"}},
	} {
		node := serve(t, map[string]string{apiPrefix: found, "$KV.": `{"seq":8}`})
		s, conn := node.dial(t, map[string]string{"buckets": c.buckets})
		if !slices.Equal(s.Groups(), c.groups) || s.GroupOf(c.key) != c.group {
			t.Errorf("got %q of %q, want %+v", s.GroupOf(c.key), s.Groups(), c)
		}
		_ = conn.Put(t.Context(), c.key, "17")
		_, _ = conn.CAS(t.Context(), c.key, "17", "18")
		conn.directReads = true
		_, _ = conn.Get(t.Context(), c.key)
		_ = conn.stepDown(sut.WithGroup(t.Context(), c.group))
		stream, subject := "KV_raftcheck"+c.group, "$KV.raftcheck"+c.group+"."+c.key
		node.expect(t, subject+" 17", stream+` {"last_by_subj":"`+subject, subject,
			stream+"."+subject, "STEPDOWN."+stream+" ")
	}
}

func TestEachBucketHasItsOwnStatus(t *testing.T) {
	const info = apiPrefix + "STREAM.INFO.KV_raftcheck"
	const replicas = `"replicas":[{"name":"n5","current":true},{"name":"n2","current":true}]}}`
	node := serve(t, map[string]string{
		info + "0": `{"cluster":{"leader":"n4",` + replicas,
		info + "1": `{"cluster":{` + replicas,
		info + "2": failed(noStream), apiPrefix + "STREAM.CREATE": "{}",
	})
	s, conn := node.dial(t, map[string]string{"buckets": "3"})
	status := func(group string) (sut.Status, error) {
		return s.status(sut.WithGroup(t.Context(), group), sut.Node{ID: "n1"}, conn)
	}
	if got, err := status("0"); err != nil || got.Leader != "n4" || got.Members != "n2 n4 n5" {
		t.Errorf("got %+v, %v, want the leader and three members", got, err)
	}
	if got, err := status("1"); err != nil || got.Members != "" {
		t.Errorf("got %+v, %v, want no members without a leader", got, err)
	}
	if _, err := status("2"); err == nil {
		t.Error("a missing bucket has a status")
	}
	node.expect(t, info+"0", info+"1", info+"2", `"subjects":["$KV.raftcheck2.`)
}

func TestABucketOnSomeNodesIsARaftGroup(t *testing.T) {
	const replicas = `"replicas":[{"name":"n5","current":true},{"name":"n2","current":true}]}}`
	node := serve(t, map[string]string{
		apiPrefix + "STREAM.INFO": `{"cluster":{"leader":"n4",` + replicas})
	for nodes, wantMembers := range map[int]string{3: "", 4: "n2 n4 n5", 5: "n2 n4 n5"} {
		s, conn := node.dial(t, nil)
		s.SetClusterSize(nodes)
		group := s.GroupOf("k7")
		got, err := s.status(sut.WithGroup(t.Context(), group), sut.Node{ID: "n1"}, conn)
		isGroup := slices.Contains(s.Groups(), group)
		if err != nil || got.Members != wantMembers || isGroup != (wantMembers != "") {
			t.Errorf("%d nodes: got %+v, %v and the groups %q", nodes, got, err, s.Groups())
		}
	}
}

func TestOtherBucketsDoNotHideALostBucket(t *testing.T) {
	const get = apiPrefix + "STREAM.MSG.GET.KV_raftcheck"
	node := serve(t, map[string]string{get + "0": failed(noStream), get + "1": found})
	s, conn := node.dial(t, map[string]string{"buckets": "2"})
	s.lossDetector.streaks = &map[readTarget]notFoundStreak{{conn.url, "0"}: {count: lostAfterReads}}
	if got, err := conn.Get(t.Context(), "k1"); err != nil || !got.Present {
		t.Errorf("the other bucket: got %v, %v, want the value", got, err)
	}
	if got, err := conn.Get(t.Context(), "k0"); err != nil || got.Present {
		t.Errorf("the lost bucket: got %v, %v, want an absent key", got, err)
	}
}
