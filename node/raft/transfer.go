package raft

import "slices"

// transfer is a leadership transfer in progress (thesis, §3.10). New proposals are refused until it
// is over; otherwise the target might never catch up.
type transfer struct {
	to       ID
	deadline Time
	again    Time // when TimeoutNow may be sent again
}

// Transfer hands leadership to another voter, or to the best candidate if to is zero. It gives up
// after an election timeout. Proposals are refused meanwhile. Errors: ErrNotLeader,
// ErrTransferring, ErrNotVoter.
func (n *Node) Transfer(now Time, to ID) error {
	n.advance(now)
	if err := n.canPropose(); err != nil {
		return err
	}
	if to == 0 {
		to = n.transferTarget()
	}
	config, _ := n.members.latest()
	if to == n.id || !config.IsVoter(to) {
		return ErrNotVoter
	}
	n.lead.transfer = transfer{to: to, deadline: n.now + n.opts.ElectionTimeout}
	n.event(Event{Kind: EventTransfer, Term: n.hard.Term, Peer: to})
	return nil
}

// transferTarget returns the voter that can take over soonest: the responsive voter with the
// longest matching log. It returns zero if there is none.
func (n *Node) transferTarget() (id ID) {
	config, _ := n.members.latest()
	most := Index(0)
	for _, p := range n.lead.peers {
		if !slices.Contains(config.Voters, p.id) || n.now-p.lastSeen > n.opts.ElectionTimeout {
			continue
		}
		if id == 0 || p.match > most {
			id, most = p.id, p.match
		}
	}
	return id
}

// driveTransfer tells the target to campaign once it has the whole log.
func (n *Node) driveTransfer() {
	t := &n.lead.transfer
	if t.to == 0 || n.now < t.again {
		return
	}
	if p := n.peer(t.to); p != nil && p.match == n.log.last() {
		n.sendTimeoutNow(t.to)
		t.again = n.now + n.opts.Heartbeat
	}
}

// sendTimeoutNow tells a voter to campaign although the others have a leader. We cannot control
// whether or when it does, so there are no more leases in this term.
func (n *Node) sendTimeoutNow(to ID) {
	n.lead.noLease = true
	n.send(Message{
		Kind: MsgTimeoutNow, To: to, Index: n.log.last(), LogTerm: n.log.lastTerm(),
		Clock: n.transferEnd(n.peer(to)),
	}, 0)
}

// readClock records the time that a follower reports. The answer took a while, so its clock is
// already further on.
func (n *Node) readClock(m *Message) {
	if p := n.peer(m.From); p != nil && m.Clock != 0 {
		p.ahead, p.knowsClock = m.Clock-n.now, true
	}
}

// transferEnd returns a time that the clock of p reaches before we give up the transfer, or zero if
// p does not report its clock. Only liveness depends on it, so drift does not matter.
func (n *Node) transferEnd(p *progress) Time {
	if !p.knowsClock {
		return 0
	}
	end := n.now + n.opts.ElectionTimeout // a removed leader does not wait for its successor
	if t := &n.lead.transfer; t.to != 0 {
		end = t.deadline
	}
	return end + p.ahead
}

// onTimeoutNow campaigns at once and without a pre-vote, which the leader's followers would refuse.
// It ignores the message if this node lacks the leader's last entry, or if the leader has given up:
// the time is over, or it has appended more entries. An election would depose a leader that works,
// for a candidate that may be unable to win.
func (n *Node) onTimeoutNow(m *Message) {
	if m.Clock != 0 && n.now >= m.Clock || n.log.last() > m.Index {
		return
	}
	if n.role != Leader && n.mayLead() && n.log.matches(m.Index, m.LogTerm) {
		n.campaign(true)
	}
}
