package damagedruns

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads"
)

// exemption edits a history so that a checker has a reason to excuse something, to skip it, or to
// stop early. It is harmless: a correct store may have such a history.
type exemption struct {
	name string
	// explains has the kinds of damage that it can truly explain, and is not combined with.
	explains kind
	add      func(*draft)
	// ofClients says that it matters to each workload in another way.
	ofClients bool
}

// event is something that happens to a node for a while. It becomes several exemptions.
type event struct {
	name string
	// onNode has the kinds of damage that it explains on its node while it lasts, and anywhere those
	// that it explains on all nodes.
	onNode, anywhere kind
	add              func(d *draft, node string, during span)
}

// early returns a time that ends long before the bug shows.
func (d *draft) early() span {
	return span{d.calm.from + d.between(0, time.Second/2), d.calm.from + 3*time.Second/2}
}

func allExemptions() (all []exemption) {
	for _, e := range slices.Concat(faults(), otherEvents()) {
		around := func(d *draft) span { return span{d.bug.from - time.Second/2, d.bug.to} }
		all = append(all,
			exemption{name: e.name + " long before", add: func(d *draft) {
				e.add(d, d.victim, d.early())
			}},
			exemption{name: e.name + " on the leader long before", add: func(d *draft) {
				e.add(d, d.leader, d.early())
			}},
			exemption{name: e.name + " afterwards", add: func(d *draft) {
				e.add(d, d.victim, span{d.calm.to - 2*time.Second, d.calm.to - time.Second})
			}},
			exemption{name: e.name + " on another node", explains: e.anywhere, add: func(d *draft) {
				e.add(d, d.bystander, around(d))
			}},
			exemption{name: e.name + " on the same node", explains: e.anywhere | e.onNode,
				add: func(d *draft) { e.add(d, d.victim, around(d)) }})
	}
	return slices.Concat(all, settings(), clientExemptions(), loweredLimits())
}

// fault describes a step of the nemesis.
type fault struct {
	harms         history.Harms
	effect        history.Effect
	custom, stops bool
	endsQuorum    bool
	// exit is the exit of the node's process, if any. The node is back at the heal.
	exit string
}

const (
	killed     = `{"code":137,"asked":true,"actions":{"killed":true}}`
	terminated = `{"code":143,"asked":true,"terminated":true,"actions":{"terminated":true}}`
	onBadDisk  = `{"code":1,"asked":true,"bad_disk":true,"actions":{"disk_broken":true}}`
)

// add records the fault as the nemesis does.
func (f fault) add(d *draft, node string, during span) {
	value := map[string]any{"step": len(d.ops), "harms": f.harms, "custom": f.custom, "stops": f.stops}
	record := func(action, outcome string, at time.Duration, effects map[string]history.Effect) {
		op := history.Op{Process: history.Nemesis, Type: history.Invoke, F: "added", Time: at}
		value["action"] = action
		op.Value = encode(value)
		end := maps.Clone(value)
		maps.Copy(end, map[string]any{"outcome": outcome, "nodes": []string{node},
			"majority": !f.endsQuorum || action == "heal", "effects": effects})
		d.ops = append(d.ops, op)
		op.Type, op.Time, op.Value = history.Info, at+time.Millisecond, encode(end)
		d.ops = append(d.ops, op)
	}
	others := slices.DeleteFunc([]string{d.leader, d.victim, d.bystander},
		func(n string) bool { return n == node })
	if f.harms.Any(history.CutsLinks) && !f.effect.NoClients {
		f.effect.CutFrom = others
	}
	if f.harms.Any(history.SlowsNode | history.DisturbsMessages) {
		f.effect.DegradedFrom = others
	}
	record("inject", "installed", during.from, map[string]history.Effect{node: f.effect})
	record("heal", "healed", during.to, nil)
	if f.exit == terminated {
		d.observe(during.from+1, "stopping", node, "{}")
	}
	if f.exit != "" {
		d.observe(during.from+2, "exit", node, "%s", f.exit)
		d.status(during.to+2*time.Millisecond, node, d.term)
	}
	if f.exit == onBadDisk { // a process that has begun before the heal may still be hit
		d.observe(during.to+3*time.Millisecond, "exit", node, killed)
		d.status(during.to+4*time.Millisecond, node, d.term)
	}
}

// faults has a fault for each harm, and for each row of the tables of exemptions that needs one.
func faults() (all []event) {
	type effect = history.Effect
	stopped, short := effect{Process: "stopped"}, outageLimit/100
	add := func(name string, onNode, anywhere kind, f fault) {
		if f.harms != history.HarmsNothing {
			anywhere |= nodeOutage // the exemption "fault active"
		}
		all = append(all, event{name, onNode, anywhere, f.add})
	}
	// A node that is down can neither crash nor report a term.
	const down = crashed | lowerTerm
	add("a harmless fault", 0, 0, fault{harms: history.HarmsNothing})
	add("a harmless custom fault", 0, 0, fault{harms: history.HarmsNothing, custom: true})
	add("a kill", down, 0, fault{harms: history.EndsProcess, effect: stopped, exit: killed})
	add("a shutdown", down, 0, fault{harms: history.RestartsProcess, exit: terminated})
	add("a power failure", down, 0,
		fault{harms: history.EndsProcess | history.LosesData, effect: stopped, exit: killed})
	add("a custom fault that ends a process", down, 0,
		fault{harms: history.EndsProcess, custom: true, exit: `{"code":3}`})
	add("a pause", 0, 0, fault{harms: history.PausesProcess, effect: effect{Process: "paused"}})
	add("a partition", 0, 0, fault{harms: history.CutsLinks})
	add("a partition from clients", 0, 0,
		fault{harms: history.CutsLinks, effect: effect{NoClients: true}})
	add("a short delay", 0, 0, fault{harms: history.SlowsNode, effect: effect{Delay: short}})
	add("a lossy link", 0, 0, fault{harms: history.DisturbsMessages})
	add("a wrong clock", 0, earlyExpiry, fault{effect: effect{WrongClock: true},
		harms: history.SetsWallClock | history.SetsMonotonicClock})
	add("a slow disk", 0, 0, fault{harms: history.SlowsDisk, effect: effect{Disk: "slow"}})
	add("a disk error", down, 0, fault{harms: history.FailsDisk | history.FillsDisk,
		effect: effect{Disk: "failing"}, exit: onBadDisk})
	add("a custom disk fault", down, 0, fault{harms: history.FailsDisk, custom: true, exit: onBadDisk})
	add("damaged files", down, 0, fault{effect: effect{Disk: "damaged"}, exit: onBadDisk,
		harms: history.FailsDisk | history.ShortensFiles | history.CutsLinks})
	add("a memory limit", down, 0, fault{harms: history.LimitsMemory, effect: effect{Limited: true},
		exit: `{"code":137,"oom":true,"actions":{"memory_limited":true}}`})
	add("wrong settings", down, 0, fault{harms: history.Misconfigures, exit: `{"code":1}`})
	return all
}

func otherEvents() []event {
	return []event{
		{"a failed command", crashed | lowerTerm, nodeOutage, func(d *draft, node string, during span) {
			fault{harms: history.EndsProcess, custom: true, stops: true, exit: killed}.add(d, node, during)
			d.observe(during.from+3, "data_in_doubt", node, `{"error":"exit status 1"}`)
		}},
		{"a dependency that is down", crashed | lowerTerm, nodeOutage,
			func(d *draft, node string, during span) {
				d.After = map[string][]string{d.victim: {d.leader, d.bystander}}
				fault{harms: history.EndsProcess, exit: killed}.add(d, node, during)
			}},
		{"a removal", crashed | lowerTerm, outage, func(d *draft, node string, during span) {
			removeAndAdd(d, node, during, "ok")
		}},
		{"a removal that is repeated after a timeout", crashed | lowerTerm, outage,
			func(d *draft, node string, during span) { removeAndAdd(d, node, during, "info", "ok") }},
		// The other two nodes are a quorum, so it explains nothing.
		{"a vote that the store takes away", 0, 0, func(d *draft, node string, during span) {
			all := []string{d.leader, d.victim, d.bystander}
			rest := slices.DeleteFunc(slices.Clone(all), func(n string) bool { return n == node })
			const value = `{"members":%s,"since_ns":%d}`
			d.observe(during.from, history.Voters, d.leader, value, encode(rest), during.from-1)
			d.observe(during.to, history.Voters, d.leader, value, encode(all), during.to-1)
		}},
		{"a busy machine", 0, 0, func(d *draft, node string, during span) {
			d.observe(during.to, "starved", node, `{"for_ns":%d,"waited_ns":%[1]d}`, during.to-during.from)
		}},
	}
}

// removeAndAdd removes a member, with a request for each of the outcomes, and adds it again.
func removeAndAdd(d *draft, node string, during span, outcomes ...string) {
	all := []string{d.leader, d.victim, d.bystander}
	request := func(at time.Duration, members []string, outcome string) {
		for i, state := range []string{"invoke", outcome} {
			d.observe(at+time.Duration(i), "membership", d.leader,
				`{"op":"set-members","members":%s,"type":%q}`, encode(members), state)
		}
	}
	fault{harms: history.ChangesMembers}.add(d, node, during)
	for i, outcome := range outcomes {
		rest := slices.DeleteFunc(slices.Clone(all), func(n string) bool { return n == node })
		request(during.from+time.Duration(i+1)*time.Microsecond, rest, outcome)
	}
	request(during.to-time.Millisecond, all, "ok")
	d.status(during.to, node, d.term)
	d.status(during.to+2*time.Millisecond, node, d.term)
}

// settings lists the exemptions that hold for a whole run.
func settings() []exemption {
	attach := func(a history.Attached) func(*draft) {
		return func(d *draft) { d.Attached = &a }
	}
	waive := func(names ...string) func(*draft) { return func(d *draft) { d.Waived = names } }
	atEnd := func(f, value string) func(*draft) {
		return func(d *draft) { d.observe(d.end, f, "", "%s", value) }
	}
	return []exemption{
		{name: "only the leader serves", explains: nodeOutage,
			add: func(d *draft) { d.Serves = check.OnlyLeader }},
		{name: "a sharded store", explains: brokenRaft | lowerTerm,
			add: func(d *draft) { d.Sharded = true }},
		{name: "failover needs a standby", add: func(d *draft) { d.StandbyTime = time.Second }},
		{name: "a running cluster", explains: exited | lowerTerm | needsOwnCluster,
			add: attach(history.Attached{Logs: true, BootLimit: time.Second})},
		{name: "a passive run",
			explains: exited | lowerTerm | earlyExpiry | stuck | degraded | needsOwnCluster,
			add:      attach(history.Attached{Logs: true, Passive: true})},
		{name: "no limits for outages", explains: outage | stuck | degraded | misconduct,
			add: func(d *draft) { d.AvailabilityLimit, d.RecoveryLimit = 0, 0 }},
		{name: "conduct is waived", explains: misconduct, add: waive("conduct")},
		{name: "other promises are waived", explains: degraded | lowerVersion,
			add: waive("coverage", "degradation", "versions")},
		{name: "a restart during the boot", add: func(d *draft) {
			d.observe(0, "boot_restart", d.victim, `{"code":2,"crashes":1}`)
			d.logs[d.victim] = "panic: no peers\n" + d.logs[d.victim]
		}},
		{name: "another node outlives a disk error", add: func(d *draft) {
			during := d.early()
			fault{harms: history.FailsDisk}.add(d, d.bystander, during)
			d.observe(during.to, "left_running", d.bystander, "{}")
		}},
		{name: "the logs are cut", add: func(d *draft) {
			d.logs[d.victim] = fmt.Sprintf(`{"seq":1,"node":%q,"ev":"cut"}`+"\n", d.victim)
		}},
		{name: "raftcheck loses an agent", add: func(d *draft) {
			d.observe(d.early().to, history.HelperLost, d.bystander, `{"helper":"agent"}`)
		}},
		{name: "the budget runs out", add: atEnd("budget_cut", "{}")},
		{name: "the run reaches its deadline", add: atEnd("deadline", "{}")},
		{name: "the run ends early", add: atEnd("ended_early", `{"failure":"stale read"}`)},
	}
}

// clientExemptions lists the exemptions that come from the operations, or weaken their promises.
func clientExemptions() []exemption {
	edit := func(name string, explains kind, change func(*draft, call)) exemption {
		return exemption{name, explains, func(d *draft) {
			during := d.early()
			for _, c := range d.calls(func(c call) bool { return during.has(c.begin.Time) }) {
				change(d, c)
			}
		}, true}
	}
	promise := func(name string, p sut.Promises) exemption {
		return exemption{name, staleData, func(d *draft) {
			if w, err := workloads.Named(d.Workload); err == nil && workloads.CanJudge(w, p) == nil {
				d.Reads, d.Consistency = string(p.Reads), p.Consistency
			}
		}, true}
	}
	return []exemption{
		edit("writes time out long before, and take effect", 0, func(d *draft, c call) {
			// A delete or a dequeue may take effect at any later time, and so explain a loss.
			explains := (c.end.F == "delete" || c.end.F == "dequeue") && c.end.Key == d.key
			if c.end.Type == history.Ok && !c.end.OnlyReads() && !explains {
				c.fail(history.Info, "timeout")
			}
		}),
		edit("writes of other keys time out, and have no effect", 0, func(d *draft, c call) {
			if c.end.Type == history.Fail && !c.end.FromRead && c.end.Key != d.key {
				c.fail(history.Info, "timeout")
			}
		}),
		edit("reads fail", 0, failReads("no_leader")),
		edit("raftcheck cannot send reads", 0, failReads(history.OwnTrouble("too many open files"))),
		edit("reads are too large", 0, failReads("request is too large")),
		edit("followers redirect", 0, func(d *draft, c call) {
			if c.end.Type == history.Ok && c.end.Node != d.leader {
				c.end.ServedBy = d.leader
			}
		}),
		{"standbys serve reads", staleData | nodeOutage | earlyExpiry, addStandbys, true},
		promise("sequential reads", sut.Promises{Reads: sut.Sequential, Consistency: "serializable"}),
		promise("eventual reads", sut.Promises{Reads: sut.Eventual, Consistency: "snapshot-isolation"}),
		promise("read committed", sut.Promises{Reads: sut.Eventual, Consistency: "read-committed"}),
	}
}

func failReads(text string) func(*draft, call) {
	return func(_ *draft, c call) {
		if c.end.OnlyReads() {
			c.fail(history.Fail, text)
		}
	}
}

// loweredLimits puts each limit of the checkers at its minimum, and then all of them.
func loweredLimits() []exemption {
	limits := limit.All()
	all := []exemption{{name: "all limits at their minimum", ofClients: true,
		add: func(d *draft) { d.lowered = slices.Collect(maps.Values(limits)) }}}
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		all = append(all, exemption{name: name + " at its minimum",
			add: func(d *draft) { d.lowered = []*limit.Limit{limits[name]} }})
	}
	return all
}
