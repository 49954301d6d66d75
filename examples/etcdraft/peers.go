package main

import (
	"bytes"
	"encoding/json"
	"net"
	"net/http"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// connect starts a sender for each node.
func (s *server) connect(hosts map[uint64]string) {
	s.outboxes = map[uint64]chan *raftpb.Message{}
	for id, host := range hosts {
		outbox := make(chan *raftpb.Message, 256)
		s.outboxes[id] = outbox
		go s.deliver("http://"+net.JoinHostPort(host, peerPort), outbox)
	}
}

func (s *server) send(rd raft.Ready) {
	s.tracer.Sending(rd)
	for _, m := range rd.Messages {
		select {
		case s.outboxes[m.GetTo()] <- m:
		default:
			s.report(m, false)
		}
	}
}

// deliver posts the messages of an outbox, as many at a time as are waiting.
func (s *server) deliver(url string, outbox <-chan *raftpb.Message) {
	client := &http.Client{Timeout: 500 * time.Millisecond, Transport: &http.Transport{}}
	for m := range outbox {
		batch := []*raftpb.Message{m}
		for range len(outbox) {
			batch = append(batch, <-outbox)
		}
		delivered := post(client, url, batch)
		for _, m := range batch {
			s.report(m, delivered)
		}
	}
}

func post(client *http.Client, url string, batch []*raftpb.Message) (delivered bool) {
	body, err := json.Marshal(batch)
	if err != nil {
		return false
	}
	resp, err := client.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// report tells the library what became of a message.
func (s *server) report(m *raftpb.Message, delivered bool) {
	status := raft.SnapshotFinish
	if !delivered {
		status = raft.SnapshotFailure
		s.node.ReportUnreachable(m.GetTo())
	}
	if m.GetType() == raftpb.MsgSnap {
		s.node.ReportSnapshot(m.GetTo(), status)
	}
}

// receive hands the messages of another node to the library.
func (s *server) receive(w http.ResponseWriter, r *http.Request) {
	var batch []*raftpb.Message
	if err := json.NewDecoder(r.Body).Decode(&batch); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	for _, m := range batch {
		if m.GetType() == raftpb.MsgProp && s.node.Status().Lead == raft.None {
			continue // Step would wait for a leader, and hold up the election
		}
		s.tracer.Received(m)
		if err := s.node.Step(r.Context(), m); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
	}
}
