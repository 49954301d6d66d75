package damagedruns

import (
	"fmt"
	"slices"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	outages "github.com/raftcheck/raftcheck/harness/timeline/outage"
)

// skipRows has the runs in which a checker gives no verdict.
func skipRows() []reasonRow {
	var all rowList
	add := all.add
	setting := func(name string, reasons ...string) {
		e := settings()[slices.IndexFunc(settings(), func(e exemption) bool { return e.name == name })]
		add(e.explains, e.add, reasons...)
	}
	setting("a sharded store", "the store has several Raft groups, which this check cannot tell apart")
	setting("a running cluster",
		"the cluster was already running, and a trace must begin with a node's first start",
		"raftcheck cannot see the processes and disks of a cluster that it did not start",
		"other tools may replace the nodes of a running cluster")
	setting("a passive run",
		"raftcheck injected no fault, and cannot see what else disturbs the cluster")
	setting("no limits for outages", "no limit on outages was set",
		"no fault was recorded, or there is no recovery limit",
		"no leader was seen, or there is no recovery limit",
		"the load of idle nodes was not checked; set --recovery-limit to say how long nodes may stay "+
			"busy after clients stop")
	add(0, func(*draft) {}, "resource usage was not measured")
	add(0, func(d *draft) {
		d.CrashStates = true
		d.usage = append(encode(nodeusage.Sample{Node: d.bystander}), d.usage...)
	}, "resource usage was not measured while the clients were idle",
		"no node with a data directory was seen to recover from a crash state")
	add(0, func(d *draft) {
		d.CrashStates = true
		d.observe(d.end, crashstate.SummaryObservation, d.bystander, `{"untestable":"a node"}`)
	}, "crash states cannot be tested in isolation for ")
	add(unseenFromOutside|alarmed|onlyInLogs|brokenRaft, func(d *draft) {
		d.Attached = &history.Attached{LoadBalancer: d.victim}
	}, "raftcheck cannot see these nodes exit, and has no logs without attach.log",
		"through a load balancer, a status may come from any node; list all nodes in attach.endpoints",
		"a load balancer may send a request to any node")
	add(unseenFromOutside|onlyInLogs|brokenRaft, func(d *draft) {
		d.Attached = &history.Attached{Logs: true}
		d.forget("final_status")
		d.editFiles = func(dir fstest.MapFS) {
			for _, file := range dir {
				file.Data = nil
			}
		}
	}, "attach.log printed no line during the run; check that it follows the node's log",
		"a running cluster need not become idle")
	add(brokenRaft|lowerTerm|wrongMembers, func(d *draft) {
		d.editObservations("status", "", `"term":\d+|"digest":"\w*"`, `"other":0`)
		d.editObservations("final_status", "", `"term":\d+|"digest":"\w*"`, `"other":0`)
		d.forget("final_members")
	}, "no leader reported its term", "no node reported a digest of its state",
		"no membership change was reported as complete")
	add(exited|onlyInLogs|misconduct|degraded, func(d *draft) {
		d.ops = slices.DeleteFunc(d.ops, func(op history.Op) bool {
			return op.Process == history.Nemesis || op.F == "exit"
		})
		d.Faults, d.editFiles = nil, func(dir fstest.MapFS) { clear(dir) }
	}, "there are no node logs, and no node was seen to exit", "no fault was recorded")
	add(0, func(d *draft) {
		d.ops = slices.DeleteFunc(d.ops, func(op history.Op) bool { return op.Process.IsClient() })
	}, "no operation ran while a majority could communicate",
		"too few requests before the first fault, or after a heal")
	add(degraded, func(d *draft) {
		added := d.prolong()
		added.elect(d, (added.to-added.from)/3)
	}, "the leader changed often, but the run does not prove a bug")
	add(degraded, func(d *draft) { d.prolong().read(d, changesAt(0.7, 0, time.Second)) },
		"service was degraded, but the run does not prove a bug")
	add(stuck|standbyData, func(d *draft) {
		d.Standbys = true
	}, `standbys behind a load balancer or with "serves: false" are not checked`,
		"no read on a standby could be checked before the end of the run")
	add(stuck|standbyData|clusterOutage|nodeOutage|degraded|misconduct, func(d *draft) {
		d.Standbys, d.Serves, d.RecoveryLimit = true, check.OnlyLeader, 0
	}, "without a recovery limit, a standby may lag for any time")
	add(lowerVersion, func(d *draft) {
		for i := range d.ops {
			d.ops[i].Version = 0
		}
	}, "the store reports no versions")
	return all
}

// workloadSkipRows has the rows of [skipRows] that need another workload than register.
func workloadSkipRows() []reasonRow {
	noRequests := func(d *draft) {
		d.ops = slices.DeleteFunc(d.ops, func(op history.Op) bool { return op.Process.IsClient() })
		d.forget(api.ReadingObservation)
	}
	story := func(edit func(*draft)) func(*draft) {
		return func(d *draft) { edit(d); d.observe(d.end, api.ScriptObservation, "", `{"steps":1}`) }
	}
	own := func(reason string, edit func(*draft), isRepeat bool) reasonRow {
		return reasonRow{reason: reason, workload: api.Workload, add: edit, isRepeat: isRepeat}
	}
	return []reasonRow{
		own("too few of the store's own writes were sent", noRequests, false),
		own("no response had a value", noRequests, true),
		own("responses were not compared before and after a fault without writes", noRequests, true),
		own("linearizability was not checked, since the store's own requests have no model",
			noRequests, true),
		own("the store accepted no write of the story", story(noRequests), false),
		own(api.NotTwoStates, story(func(d *draft) { d.forget(api.ReadingObservation) }), false),
		{reason: "the run has no operations for this part of the workload", workload: "mixed",
			add: func(*draft) {}},
		{reason: "watches were not tested, because every change was compacted before a watcher asked " +
			"for it; raise --rate, which also starts watches more often", workload: "mixed",
			add: func(d *draft) {
				answer := func(f, key, arg, response string, at time.Duration) {
					d.addCall(history.Op{F: f, Key: key, Type: history.Ok, Value: []byte(arg)}, span{at, at + 1})
					d.ops[len(d.ops)-1].Value = []byte(response)
				}
				answer("write", "v0", "1", `{"version":7}`, d.calm.from)
				answer("watch", "", `{"after":0}`, `{"after":7,"compacted":7}`, d.calm.from+2)
			}},
	}
}

// forget removes the observations with a function.
func (d *draft) forget(f string) {
	d.ops = slices.DeleteFunc(d.ops, func(op history.Op) bool { return op.F == f })
}

// changesAt returns a latency that changes when a share of the time has passed.
func changesAt(share float64, before, after time.Duration) func(float64) time.Duration {
	return func(passed float64) time.Duration {
		if passed < share {
			return before
		}
		return after
	}
}

// declineRows has the runs whose service gets worse, but not so that it proves a bug.
func declineRows() []reasonRow {
	row := func(reason string, edit func(*draft, addedTime)) reasonRow {
		return reasonRow{reason: reason, explains: degraded, add: func(d *draft) { edit(d, d.prolong()) }}
	}
	reads := func(reason string, latency func(float64) time.Duration) reasonRow {
		return row(reason, func(d *draft, a addedTime) { a.read(d, latency) })
	}
	slowAnd := func(reason string, edit func(*draft, addedTime)) reasonRow {
		return row(reason, func(d *draft, a addedTime) { a.read(d, slowly); edit(d, a) })
	}
	running := slowAnd("other clients may have kept the nodes busy",
		func(d *draft, _ addedTime) { d.Attached = &history.Attached{Logs: true} })
	running.explains = unseenFromOutside
	larger := slowAnd("the cluster has more members than before the first fault",
		func(d *draft, _ addedTime) {
			for i, op := range d.ops {
				if op.Process == history.Nemesis && op.Type != history.Invoke {
					d.ops[i].Value = fmt.Appendf(nil, `{"members":%s,%s`, encode(d.Nodes), op.Value[1:])
					break
				}
			}
			d.Nodes = []string{d.leader, d.victim}
		})
	return append(ownDeclineRows(), running, larger,
		row("they did not go on for long enough",
			func(d *draft, a addedTime) { a.elect(d, (a.to-a.from)/3) }),
		reads("it ended by itself", changesAt(0.85, time.Second/2, 0)),
		reads("it was not seen for long enough", changesAt(0.7, 0, time.Second/2)),
		reads("it was still improving", changesAt(0.66, time.Second, time.Second/10)),
		reads("it was not always", changesAt(0, 0, 30*time.Millisecond)),
		row("clients sent more requests than before the first fault", func(d *draft, a addedTime) {
			a.pause = time.Second / 80
			a.read(d, slowly)
		}),
		slowAnd("the nodes or the machine were busy", func(d *draft, a addedTime) {
			d.observe(a.to-1, "starved", d.leader, `{"for_ns":%d,"waited_ns":%[1]d}`, a.to-a.from)
		}),
		slowAnd("transactions waited for each other's locks", func(d *draft, a addedTime) {
			d.addCall(history.Op{F: "write", Key: "unwritten", Value: []byte("1"), Type: history.Fail,
				Error: "deadlock detected (SQLSTATE 40P01)"}, span{(a.from + a.to) / 2, a.to - 1})
		}),
		slowAnd("the leader changed meanwhile", func(d *draft, a addedTime) {
			d.observe((a.from+a.to)/2, "status", d.leader, `{"role":"leader","term":%d}`, d.term+1)
		}))
}

// ownDeclineRows has the rows of [declineRows] that need the store's own requests.
func ownDeclineRows() []reasonRow {
	write := func(id string, outcome history.Type, text string) history.Op {
		return history.Op{F: api.Write, Key: api.Key, Type: outcome, Error: text,
			Value: fmt.Appendf(nil, `{"request":"ship","args":{"id":%q},"status":200}`, id)}
	}
	return []reasonRow{
		{reason: "the latency grew in step with the number of writes, as if it depends on the " +
			"data's size", workload: api.Workload, add: func(d *draft) {
			addedTime{span{0, time.Second}, time.Second / 20}.send(d, write("a", history.Ok, ""),
				changesAt(0, 0, 40*time.Millisecond))
			d.prolong().send(d, write("a", history.Ok, ""), func(passed float64) time.Duration {
				return time.Duration((1 + passed) * float64(time.Second/2))
			})
		}},
		{reason: "the errors depend on the arguments, and occurred before the first fault too. " +
			outages.RefusalHint, workload: api.Workload, add: func(d *draft) {
			refused, atOnce := write("b", history.Fail, "status 500: no such order"), changesAt(0, 0, 0)
			d.addCall(refused, span{time.Second, time.Second + 1})
			added := d.prolong()
			added.send(d, refused, atOnce)
			added.pause = time.Second
			added.send(d, write("a", history.Ok, ""), atOnce)
		}},
	}
}
