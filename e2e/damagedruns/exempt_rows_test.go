package damagedruns

import (
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// crashRows has an exempt exit of the victim for each reason, long before its damage.
func crashRows() []reasonRow {
	during := func(reason string, f fault) reasonRow {
		return reasonRow{reason: reason, add: func(d *draft) { f.add(d, d.victim, d.early()) }}
	}
	const failed = `{"code":1}`
	return []reasonRow{
		{reason: "raftcheck failed", add: func(d *draft) {
			d.observe(d.early().to, history.HelperLost, d.victim, `{"helper":"agent"}`)
			d.observe(d.early().to, "exit", d.victim, `{"code":137}`)
		}},
		{reason: "boot restart", add: func(d *draft) {
			d.observe(0, "boot_restart", d.victim, `{"code":3}`)
		}},
		during("damaged files", fault{harms: history.FailsDisk | history.ShortensFiles, exit: onBadDisk}),
		during("disk error", fault{harms: history.FailsDisk, exit: onBadDisk}),
		during("memory limit", fault{harms: history.LimitsMemory, exit: `{"code":137,"oom":true}`}),
		during("wrong settings", fault{harms: history.Misconfigures, exit: failed}),
		during("custom fault", fault{harms: history.EndsProcess, custom: true, exit: failed}),
		during("shutdown", fault{harms: history.RestartsProcess,
			exit: strings.Replace(terminated, "143", "139", 1)}),
		during("kill", fault{harms: history.EndsProcess, exit: strings.Replace(killed, "137", "134", 1)}),
		{reason: "failed command", add: func(d *draft) {
			at := d.early()
			fault{harms: history.EndsProcess, custom: true, stops: true, exit: killed}.add(d, d.victim, at)
			d.observe(at.from+3, "data_in_doubt", d.victim, `{"error":"exit status 1"}`)
			d.observe(at.to-time.Second/4, "exit", d.victim, failed)
		}},
		{reason: "dependency down", add: func(d *draft) {
			at := d.early()
			d.After = map[string][]string{d.victim: {d.bystander}}
			kill.add(d, d.bystander, at)
			kill.add(d, d.victim, span{at.from, at.to - time.Second/2})
			d.observe(at.to-time.Second/2+3*time.Millisecond/2, "exit", d.victim, failed)
		}},
		{reason: "not a member", add: func(d *draft) {
			at := d.early()
			removeAndAdd(d, d.victim, at, "ok")
			d.observe(at.from+time.Second/4, "exit", d.victim, failed)
		}},
	}
}

var (
	kill  = fault{harms: history.EndsProcess, effect: history.Effect{Process: "stopped"}, exit: killed}
	pause = fault{harms: history.PausesProcess, effect: history.Effect{Process: "paused"}}
)

// gap returns a time that is longer than the limit for outages, and ends before the bug shows.
func (d *draft) gap() span {
	return span{d.calm.from + time.Second/2, d.calm.from + time.Second/2 + outageLimit*3/2}
}

// inGap returns the calls of the [draft.gap].
func (d *draft) inGap() []call {
	return d.calls(func(c call) bool { return d.gap().has(c.begin.Time) })
}

// outageRows has an outage for each reason, which that reason exempts or leaves undecided.
func outageRows() []reasonRow {
	// down makes all requests of the gap fail with an error, and then calls explain.
	down := func(reason, text string, explain func(*draft, span)) reasonRow {
		return reasonRow{reason: reason, add: func(d *draft) {
			for _, c := range d.inGap() {
				c.fail(history.Info, text)
			}
			explain(d, d.gap())
		}}
	}
	const text = "unavailable"
	nothing := func(*draft, span) {}
	onLeader := func(f fault) func(*draft, span) {
		return func(d *draft, gap span) { f.add(d, d.leader, gap) }
	}
	return slices.Concat(nodeOutageRows(), []reasonRow{
		down("raftcheck failed", history.OwnTrouble("too many open files"), nothing),
		down("no quorum", text, func(d *draft, gap span) {
			second := pause
			second.endsQuorum = true
			pause.add(d, d.victim, gap)
			second.add(d, d.bystander, span{gap.from + 2*time.Millisecond, gap.to - 2*time.Millisecond})
		}),
		down("own voters", text, func(d *draft, gap span) { loseVoters(d, gap, gap.from) }),
		down("uncertain voters", text, func(d *draft, gap span) { loseVoters(d, gap, gap.to) }),
		down("hindered leader", text, onLeader(fault{harms: history.DisturbsMessages})),
		down("bounded delay", text,
			onLeader(fault{harms: history.SlowsNode, effect: history.Effect{Delay: outageLimit / 17}})),
		down("no standby", text, func(d *draft, gap span) {
			d.StandbyTime = 10 * time.Second
			kill.add(d, d.leader, gap)
		}),
		down("new election", text, func(d *draft, gap span) {
			kill.add(d, d.leader, span{(gap.from + gap.to) / 2, gap.to})
		}),
		{reason: "slow boot", explains: unseenFromOutside | brokenRaft, add: func(d *draft) {
			gap := d.gap()
			d.Attached = &history.Attached{Logs: true, BootLimit: 2 * outageLimit}
			for _, c := range d.inGap() {
				c.fail(history.Info, text)
			}
			for _, node := range d.Nodes {
				kill.add(d, node, span{gap.from - time.Second/4, gap.from})
			}
			d.editObservations("status", "", `^.*$`, `{"applied":1}`)
		}},
		behindBalancer(down("load balancer", text, func(d *draft, gap span) {
			pause.add(d, d.bystander, gap)
		})),
		behindBalancer(down("leader not asked", "not the leader", nothing)),
		down("few requests", text, func(d *draft, gap span) {
			for _, c := range d.inGap()[1:] { // the clients send them all at the end
				c.begin.Time, c.end.Start, c.end.Time = gap.to-2, gap.to-2, gap.to-1
				c.begin.Process = history.Process(2e6 + c.begin.Index)
				c.end.Process = c.begin.Process
			}
		}),
		{reason: "declined", add: func(d *draft) {
			for _, c := range d.inGap() {
				if c.end.F == "cas" {
					c.fail(history.Info, text)
				}
			}
			middle := (d.gap().from + d.gap().to) / 2
			d.addCall(history.Op{F: "cas", Key: "k0", Value: []byte("[-1,-2]"), Type: history.Fail,
				Error: "mismatch"}, span{middle, middle + 1})
		}},
		{reason: "unsuitable requests", add: func(d *draft) {
			for _, c := range d.inGap() {
				if !c.end.OnlyReads() {
					c.fail(history.Info, "request is too large")
				}
			}
		}},
		{reason: "node not asked", explains: nodeOutage, add: func(d *draft) {
			d.Serves = check.OnlyLeader
			for _, c := range d.inGap() {
				c.fail(history.Info, text)
				c.begin.Node, c.end.Node = d.victim, d.victim
			}
		}},
		down("busy machine", text, func(d *draft, gap span) {
			d.observe(gap.to, "starved", d.leader, `{"for_ns":%d,"waited_ns":%[1]d}`, gap.to-gap.from)
		}),
		ownWritesFail("possible refusals", "status 500: no such object"),
		ownWritesFail("possible quota", "status 429: too many orders"),
		ownWritesFail("unclear tasks", string(api.TaskUnclear)),
	})
}

// ownWritesFail returns a row in which the store's own writes get an error: in the first
// second, and in the gap.
func ownWritesFail(reason, text string) reasonRow {
	return reasonRow{reason: reason, workload: api.Workload, add: func(d *draft) {
		for _, c := range d.calls(func(c call) bool {
			return !c.end.OnlyReads() && (c.end.Time < time.Second || d.gap().has(c.begin.Time))
		}) {
			c.fail(history.Info, text)
		}
	}}
}

// nodeOutageRows has the rows of [outageRows] in which only the victim fails.
func nodeOutageRows() []reasonRow {
	victimFails := func(d *draft) {
		bug := d.bug
		d.bug = d.gap()
		failOnVictim(d)
		d.bug = bug
	}
	return []reasonRow{
		{reason: "leader only", explains: nodeOutage, add: func(d *draft) {
			victimFails(d)
			d.Serves = check.OnlyLeader
		}},
		{reason: "fault active", add: func(d *draft) {
			victimFails(d)
			pause.add(d, d.bystander, d.gap())
		}},
	}
}

// loseVoters makes the store reduce its voters to two, of which one is paused during the gap. The
// change is seen at the given time.
func loseVoters(d *draft, gap span, seen time.Duration) {
	const value = `{"members":%s,"since_ns":%d}`
	d.observe(seen, history.Voters, d.leader, value, encode([]string{d.leader, d.victim}), gap.from-1)
	d.observe(gap.to+2, history.Voters, d.leader, value, encode(d.Nodes), gap.to+1)
	pause.add(d, d.victim, gap)
}

// unseenFromOutside has the damages that do not show in a running cluster.
const unseenFromOutside = exited | lowerTerm | degraded | needsOwnCluster

// behindBalancer makes the victim of a row the load balancer of a running cluster.
func behindBalancer(row reasonRow) reasonRow {
	return reasonRow{reason: row.reason, explains: unseenFromOutside, add: func(d *draft) {
		d.Attached = &history.Attached{Logs: true, LoadBalancer: d.victim,
			Endpoints: map[string]string{d.leader: "a:1", d.victim: "b:1", d.bystander: "c:1"}}
		row.add(d)
	}}
}
