package damagedruns

import (
	"bytes"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// rareDamages lists the damages that only one checker finds, and that need no other workload than
// register.
func rareDamages() []damage {
	return []damage{
		{"a version falls", staleData | lowerVersion, func(d *draft) bool {
			c, ok := d.pick(d.calls(func(c call) bool { return c.is("write", "") && d.isLate(c) }))
			if ok {
				c.end.Version = 1
			}
			return ok
		}},
		always("a cas finds a value that nobody wrote, and reads may be stale", wrongData,
			func(d *draft) {
				d.Reads = string(sut.Eventual)
				d.addCall(history.Op{F: "cas", Key: "k0", Value: []byte("[987654321,987654322]"),
					Type: history.Ok}, span{d.bug.from, d.bug.from + 1})
				d.ops[len(d.ops)-1].Value = []byte(`{"swapped":true}`)
			}),
		always("a standby stops", stuck|needsOwnCluster, func(d *draft) {
			addStandbys(d)
			d.observe(d.end, "standby", d.victim, `{"keys":3,"unmatched":1,"unchanged_ns":%d}`, time.Minute)
		}),
		always("a node does not start on a crash state", needsOwnCluster, func(d *draft) {
			d.CrashStates = true
			d.observe(d.end, crashstate.FailureObservation, d.victim, `{"code":2,"time_ns":%d}`,
				d.calm.to-time.Second/2)
		}),
		always("an idle node stays busy", misconduct|needsOwnCluster, func(d *draft) {
			for i := range 10 {
				at := time.Duration(i) * time.Second
				d.usage = append(d.usage, encode(nodeusage.Sample{Time: at, Node: d.victim, Idle: i > 1,
					CPU: max(at-time.Second, 0)})...)
			}
		}),
		always("reads stay slow", degraded, func(d *draft) { d.prolong().read(d, slowly) }),
		always("elections never stop", degraded|brokenRaft,
			func(d *draft) { d.prolong().elect(d, outageLimit) }),
	}
}

// addedTime is a time without faults that is long enough to prove a lasting decline.
type addedTime struct {
	span
	pause time.Duration // between two requests
}

// prolong adds time before the last fault.
func (d *draft) prolong() addedTime {
	length := timing.WatchTime(outageLimit) * 3 / 2
	added := span{d.calm.to + time.Second, d.calm.to + time.Second + length}
	for i := range d.ops {
		if op := &d.ops[i]; op.Time >= added.from {
			op.Time += length
			if op.Start >= added.from {
				op.Start += length
			}
			if bytes.Contains(op.Value, []byte(`"term":`)) { // leave room for elections
				op.Value = bytes.ReplaceAll(op.Value, []byte(`"term":`), []byte(`"term":100`))
			}
		}
	}
	d.finalReads, d.end = d.finalReads+length, d.end+length
	return addedTime{added, time.Second / 8}
}

// slowly is a latency that stays high.
func slowly(float64) time.Duration { return time.Second / 2 }

// read adds reads of a key that nobody writes. latency gets the share of the time that has passed.
func (a addedTime) read(d *draft, latency func(float64) time.Duration) {
	a.send(d, history.Op{F: "read", Key: "unwritten", Value: []byte("null"), Type: history.Ok},
		latency)
}

// send adds operations that end like end.
func (a addedTime) send(d *draft, end history.Op, latency func(float64) time.Duration) {
	for at := a.from; at < a.to; at += a.pause {
		took := latency(float64(at-a.from) / float64(a.to-a.from))
		d.addCall(end, span{at, min(at+took+1, a.to-1)})
	}
}

// addCall adds an operation of a new client of the leader.
func (d *draft) addCall(end history.Op, during span) {
	end.Process, end.Node = history.Process(3e6+len(d.ops)), d.leader
	end.Start, end.Time = during.from, during.to
	d.ops = append(d.ops, history.Op{Process: end.Process, Type: history.Invoke, F: end.F,
		Key: end.Key, Node: end.Node, Time: during.from, Value: end.Value}, end)
}

// elect adds reads, and an election after each interval.
func (a addedTime) elect(d *draft, interval time.Duration) {
	a.read(d, func(float64) time.Duration { return 0 })
	for i, at := 0, a.from; at < a.to; i, at = i+1, at+interval {
		d.observe(at, "status", []string{d.victim, d.leader}[i%2], `{"role":"leader","term":%d}`,
			d.term+i+1)
	}
}
