package simulator

import "github.com/raftcheck/raftcheck/node/raft"

// eventKind says what happens.
type eventKind uint8

const (
	evDeliver eventKind = iota + 1 // a message arrives: arg is its index in the slab
	evTimer                        // a node's deadline
	evDrain                        // a node drains its effects (when inputs are coalesced)
	evDisk                         // a node's disk finished what it was writing
	evApply                        // a node's state machine applies its backlog
	evFetched                      // a node has fetched a snapshot, or gave up
	evSaved                        // a node has written its own snapshot
	evStart                        // a node's process starts
	evCrash                        // a node's process crashes
	evResume                       // a paused process resumes
	evClient                       // a client's next step
	evInvoke                       // a request waits for a paused process: generation is client.seq
	evFault                        // the nemesis injects its next fault
	evHeal                         // a fault ends: arg is its index
	evIsolate                      // a node is cut off from all others
	evAdmin                        // the operator changes the membership or the leader
)

// event is scheduled for a node or client at a given time. Most events of a node are dropped
// if the node has crashed or restarted since they were scheduled.
type event struct {
	at         raft.Time
	seq        uint64 // ties are resolved in the order of scheduling
	arg        uint32 // depends on kind
	generation uint32 // process.generation when the event was scheduled
	node       int16  // the node's ID, or the client's index for evClient
	kind       eventKind
}

func (e *event) before(o *event) bool { return e.at < o.at || e.at == o.at && e.seq < o.seq }

// queue is a binary heap of events.
type queue struct {
	heap []event
	seq  uint64
}

func (q *queue) push(e event) {
	q.seq++
	e.seq = q.seq
	h := append(q.heap, e)
	i := len(h) - 1
	for i > 0 {
		parent := (i - 1) / 2
		if !e.before(&h[parent]) {
			break
		}
		h[i] = h[parent]
		i = parent
	}
	h[i] = e
	q.heap = h
}

func (q *queue) pop() event {
	h := q.heap
	top := h[0]
	e := h[len(h)-1]
	h = h[:len(h)-1]
	q.heap = h
	if len(h) == 0 {
		return top
	}
	i := 0
	for {
		child := 2*i + 1
		if child >= len(h) {
			break
		}
		if child+1 < len(h) && h[child+1].before(&h[child]) {
			child++
		}
		if !h[child].before(&e) {
			break
		}
		h[i] = h[child]
		i = child
	}
	h[i] = e
	return top
}

// slab holds the messages in flight, so that events stay small.
type slab struct {
	msgs []raft.Message
	free []uint32
}

func (s *slab) put(m *raft.Message) uint32 {
	if k := len(s.free); k > 0 {
		i := s.free[k-1]
		s.free = s.free[:k-1]
		s.msgs[i] = *m
		return i
	}
	s.msgs = append(s.msgs, *m)
	return uint32(len(s.msgs) - 1)
}

func (s *slab) take(i uint32) raft.Message {
	m := s.msgs[i]
	s.msgs[i] = raft.Message{}
	s.free = append(s.free, i)
	return m
}
