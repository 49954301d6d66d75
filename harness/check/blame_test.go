package check

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// ownFailure adds an operation that failed because of an error in raftcheck itself.
func (r *run) ownFailure(node, key string) {
	op := history.Op{Type: history.Invoke, F: "read", Key: key, Node: node}
	r.add(op)
	r.wait(10)
	op.Type, op.Error = history.Fail, history.OwnTrouble("too many open files")
	r.add(op)
	r.wait(90)
}

func TestAvailabilityBlamesOnlyTheCluster(t *testing.T) {
	p := Promises{AvailabilityLimit: time.Second}
	three := func(r *run) *run {
		r.h.Header.Nodes = []string{"n1", "n2", "n3"}
		return r.ask(0, "n1", "read", "a", history.Ok)
	}
	fail := func(r *run, node string, n int) {
		for range n {
			r.ask(0, node, "read", "a", history.Fail).wait(90)
		}
	}
	failOnAll := func(r *run, n int) {
		for range n {
			for _, node := range r.h.Header.Nodes {
				r.ask(0, node, "read", "a", history.Fail)
			}
			r.wait(70)
		}
	}
	addFault := func(r *run, format string, args ...any) {
		r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "pause",
			Value: fmt.Appendf(nil, format, args...)})
	}
	pause := func(r *run, node string, step int) {
		if step > 0 {
			addFault(r, `{"step":%d,"action":"heal","outcome":"healed","majority":true}`, step-1)
		}
		addFault(r, `{"step":%d,"action":"inject","outcome":"installed","majority":true,"nodes":[%q]}`, step,
			node)
	}
	addN4 := func(r *run, outcome string) *run {
		const request = `{"op":"set-members","members":["n1","n2","n3","n4"],"type":%q}`
		r.see("membership", "n1", fmt.Sprintf(request, "invoke"))
		return r.see("membership", "n1", fmt.Sprintf(request, outcome))
	}
	restartSlowly := func(r *run) *run {
		r.h.Header.AvailabilityLimit = p.AvailabilityLimit
		three(r.wait(5000).see("phase", "", `"work"`)).status("status", "n1", "leader", 1, 1, "")
		for _, node := range r.h.Header.Nodes {
			r.see("exit", node, `{"code":137,"asked":true}`).wait(10).see("status", node, `{}`)
		}
		return r
	}
	testChecker(t, Availability{}, []checkCase{
		{name: "raftcheck itself could not send requests", want: Valid, promises: p, run: func(r *run) {
			three(r)
			for range 30 {
				r.ownFailure("n1", "a")
			}
		}},
		{name: "the client driver was gone", want: Valid, promises: p, run: func(r *run) {
			three(r)
			failOnAll(r, 12)
			r.see(history.HelperLost, "", `{"helper":"client driver"}`)
			failOnAll(r, 12)
		}},
		{name: "an outage before the driver was lost", want: Invalid, promises: p, run: func(r *run) {
			three(r)
			failOnAll(r, 12)
			r.ask(0, "n1", "read", "a", history.Ok)
			r.see(history.HelperLost, "", `{"helper":"client driver"}`)
		}},
		{name: "two of three had died by themselves", want: Valid, promises: p, run: func(r *run) {
			three(r).see("exit", "n1", `{"code":2}`).see("exit", "n2", `{"code":2}`)
			failOnAll(r, 30)
		}},
		{name: "two were terminated and restarted", want: Invalid, promises: p,
			run: func(r *run) {
				three(r).see("exit", "n1", `{"code":0,"asked":true,"terminated":true}`)
				r.see("exit", "n2", `{"code":143,"asked":true,"terminated":true}`)
				failOnAll(r, 30)
			}},
		{name: "one had died, and a fault was on another", want: Valid, promises: p,
			run: func(r *run) {
				three(r).see("exit", "n1", `{"code":2}`)
				r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "pause", Value: []byte(
					`{"step":1,"action":"inject","outcome":"installed","majority":true,"nodes":["n2"]}`)})
				failOnAll(r, 30)
			}},
		{name: "one of three had died", want: Invalid, promises: p, run: func(r *run) {
			three(r).see("exit", "n1", `{"code":2}`)
			failOnAll(r, 30)
		}},
		{name: "two had died, and are back", want: Invalid, promises: p, run: func(r *run) {
			three(r).see("exit", "n1", `{"code":2}`).see("exit", "n2", `{"code":2}`)
			r.status("status", "n1", "follower", 2, 1, "")
			failOnAll(r, 30)
		}},
		{name: "another node was paused again and again", want: Invalid, promises: p,
			says: "0.010 s to 1.530 s",
			run: func(r *run) {
				three(r).status("status", "n1", "leader", 1, 1, "")
				for step := range 4 {
					pause(r, "n3", step)
					failOnAll(r, 4)
				}
			}},
		{name: "a fault waited for a leader the whole time", want: Invalid, promises: p,
			run: func(r *run) {
				three(r).status("status", "n1", "leader", 1, 1, "")
				pause(r, "n1", 1)
				inject := `{"step":2,"action":"inject"`
				r.add(history.Op{Process: history.Nemesis, Type: history.Invoke, F: "kill",
					Value: []byte(inject + "}")})
				failOnAll(r, 14)
				r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "kill",
					Value: []byte(inject + `,"outcome":"skipped","majority":true}`)})
			}},
		{name: "the final heal had nothing to heal", want: Invalid, promises: p, run: func(r *run) {
			failOnAll(three(r), 8)
			r.add(history.Op{Process: history.Nemesis, Type: history.Invoke, F: "heal"})
			r.wait(10).add(history.Op{Process: history.Nemesis, Type: history.Info, F: "heal",
				Value: []byte(`{"action":"heal","outcome":"healed","majority":true}`)})
			failOnAll(r, 8)
		}},
		{name: "each new leader was paused", want: Valid, promises: p, run: func(r *run) {
			three(r)
			for step, leader := range []string{"n1", "n3", "n1", "n3"} {
				r.status("status", leader, "leader", step+1, 1, "")
				pause(r, leader, step)
				failOnAll(r, 4)
			}
		}},
		{name: "only clients of a paused node asked", want: Valid, promises: p, run: func(r *run) {
			three(r)
			pause(r, "n3", 1)
			fail(r, "n3", 30)
		}},
		{name: "a node was paused in the middle of an operation", want: Valid, promises: p,
			run: func(r *run) {
				op := history.Op{Process: 1, Type: history.Invoke, F: "read", Node: "n3"}
				three(r).add(op)
				pause(r, "n3", 1)
				r.wait(3000)
				op.Type = history.Fail
				r.add(op)
			}},
		{name: "at the end one node refuses what another has served", want: Valid, promises: p,
			run: func(r *run) {
				three(r).see("phase", "", `"final"`).ask(0, "n1", "read", "a", history.Ok)
				fail(r, "n2", 30)
			}},
		{name: "at the end no node serves", want: Invalid, promises: p, run: func(r *run) {
			three(r).see("phase", "", `"final"`)
			failOnAll(r, 30)
		}},
		{name: "one node was never asked", want: Unknown, promises: p, says: "n1 was not asked",
			run: func(r *run) {
				three(r)
				for range 15 {
					fail(r, "n2", 1)
					fail(r, "n3", 1)
				}
			}},
		{name: "a node that may have joined was never asked", want: Unknown, promises: p,
			says: "n4 was not asked", run: func(r *run) { failOnAll(addN4(three(r), "info"), 15) }},
		{name: "a node that may have joined was restarted, and never asked", want: Unknown, promises: p,
			says: "n4 was not asked", run: func(r *run) {
				addN4(three(r), "info").see("exit", "n4", `{"code":137,"asked":true}`).wait(10)
				failOnAll(r.ask(0, "n1", "read", "a", history.Ok), 15)
			}},
		{name: "a node that did not join was never asked", want: Invalid, promises: p,
			run: func(r *run) { failOnAll(addN4(three(r), "fail"), 15) }},
		{name: "a node that may have joined was asked too", want: Invalid, promises: p,
			run: func(r *run) {
				addN4(three(r), "info")
				for range 15 {
					failOnAll(r.ask(0, "n4", "read", "a", history.Fail), 1)
				}
			}},
		{name: "restarted nodes respond early, and boot as long as at first", want: Valid, promises: p,
			run: func(r *run) { failOnAll(restartSlowly(r), 45) }},
		{name: "restarted nodes take much longer than at first", want: Invalid, promises: p,
			run: func(r *run) { failOnAll(restartSlowly(r), 70) }},
		{name: "the nodes were asked one after the other", want: Unknown, promises: p,
			says: "--rate", run: func(r *run) {
				for _, node := range three(r).h.Header.Nodes {
					fail(r, node, 15)
				}
			}},
		{name: "all nodes were asked in a part that is long enough", want: Invalid, promises: p,
			says: "1.530 s to 2.940 s", run: func(r *run) {
				fail(three(r), "n2", 15)
				failOnAll(r, 15)
			}},
		{name: "only the node that is down was not asked", want: Invalid, promises: p,
			run: func(r *run) {
				pause(three(r), "n1", 0)
				for range 15 {
					fail(r, "n2", 1)
					fail(r, "n3", 1)
				}
			}},
		{name: "the requests were too large", want: Unknown, promises: p, says: "value-bytes",
			run: func(r *run) {
				failOnAll(three(r), 15)
				r.change(func(ops []history.Op) {
					for i := range ops {
						if ops[i].Type == history.Fail && ops[i].Node == "n1" {
							ops[i].Error = "413 Content Too Large"
						}
					}
				})
			}},
		{name: "clients hardly waited for answers", want: Unknown, says: "--op-timeout",
			promises: Promises{AvailabilityLimit: time.Second, Config: []byte(`{"op_timeout_ns":12000000}`)},
			run:      func(r *run) { failOnAll(three(r), 15) }},
	})
}

func TestNodeIsNotBlamedForHarnessFailures(t *testing.T) {
	one := Promises{Nodes: []string{"n1"}}
	log := fstest.MapFS{"nodes/n1.log": {}}
	testChecker(t, NodeHealth{}, []checkCase{
		{name: "killed with its agent", want: Valid, promises: one, files: log, run: func(r *run) {
			r.see("exit", "n1", `{"code":137}`).see(history.HelperLost, "n1", `{"helper":"agent"}`)
		}},
		{name: "it panicked before", want: Invalid, promises: one, files: log, run: func(r *run) {
			r.see("exit", "n1", `{"code":2}`).see(history.HelperLost, "n1", `{"helper":"agent"}`)
		}},
		{name: "killed long before", want: Invalid, promises: one, files: log, run: func(r *run) {
			r.see("exit", "n1", `{"code":137}`).wait(20000)
			r.see(history.HelperLost, "n1", `{"helper":"agent"}`)
		}},
		{name: "it refuses another address", want: Valid, promises: one, files: log, run: func(r *run) {
			r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "start-elsewhere",
				Value: []byte(`{"step":1,"action":"inject","outcome":"installed","nodes":["n1"]}`)})
			r.wait(10).see("exit", "n1", `{"code":1}`)
		}},
		{name: "its last log lines are quoted", want: Invalid, promises: one, says: "out of luck",
			run: func(r *run) {
				r.see("exit", "n1", `{"code":2}`).see(history.LastWords, "n1", `{"lines":["out of luck"]}`)
			}},
		{name: "the faults in force are named", want: Invalid, promises: one,
			says: "Active faults: pause on n2", run: func(r *run) {
				r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "pause", Value: []byte(
					`{"step":1,"action":"inject","outcome":"installed","nodes":["n2"]}`)})
				r.see("exit", "n1", `{"code":2}`)
			}},
		{name: "the last fault on the node is named", want: Invalid, promises: one,
			says: "No fault was active.\nThe last fault on n1, disk-power, ended at",
			run: func(r *run) {
				for _, name := range []string{"pause", "disk-power"} {
					for _, end := range []string{`"inject","outcome":"installed"`, `"heal","outcome":"healed"`} {
						r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: name,
							Value: []byte(`{"step":1,"nodes":["n1"],"action":` + end + `}`)})
						r.wait(10)
					}
				}
				r.see("exit", "n1", `{"code":1}`)
			}},
		{name: "the file system that lost the data is named", want: Invalid, promises: one,
			says: "as xfs does in a power failure.", run: func(r *run) {
				for _, end := range []string{`"inject","outcome":"installed","evidence":{"fsync":1,` +
					`"power":{"file_system":"xfs"}}`, `"heal","outcome":"healed"`} {
					r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "disk-fsync",
						Value: []byte(`{"step":1,"nodes":["n1"],"action":` + end + `}`)})
					r.wait(10)
				}
				r.see("exit", "n1", `{"code":1}`)
			}},
	})
	limit := Promises{RecoveryLimit: time.Second, Nodes: []string{"n1", "n2"}}
	healed := func(r *run) *run {
		r.ask(0, "n1", "read", "a", history.Ok)
		return r.fault("kill", 1, "inject", "installed", true).fault("kill", 1, "heal", "healed", true)
	}
	testChecker(t, Recovery{}, []checkCase{
		{name: "raftcheck could not ask in time", want: Valid, promises: limit,
			run: func(r *run) {
				healed(r)
				for range 20 {
					r.ownFailure("n1", "a")
				}
				r.ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "a", history.Ok)
			}},
		{name: "raftcheck could not ask at all", want: Unknown, promises: limit, says: "itself failed",
			run: func(r *run) { healed(r).ownFailure("n1", "a") }},
		{name: "the driver was gone", want: Unknown, promises: limit, says: "lost its own",
			run: func(r *run) {
				healed(r).see(history.HelperLost, "", `{"helper":"client driver"}`)
			}},
		{name: "the errors follow the last fault", promises: limit,
			says: "disk-full, ended at 0.010 s.\nFailed requests:\n  1 x read on n2: no space left",
			run: func(r *run) {
				r.ask(0, "n1", "read", "a", history.Ok)
				for _, end := range []string{`"inject","outcome":"installed"`, `"heal","outcome":"healed"`} {
					r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "disk-full",
						Value: []byte(`{"step":1,"nodes":["n2"],"action":` + end + `}`)})
				}
				r.ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "a", history.Fail)
				r.change(func(ops []history.Op) { ops[len(ops)-1].Error = "no space left" })
			}},
		{name: "only the leader serves", want: Valid,
			promises: Promises{Nodes: limit.Nodes, RecoveryLimit: time.Second, Serves: OnlyLeader},
			run: func(r *run) {
				healed(r).ask(0, "n1", "read", "a", history.Ok)
				r.ask(0, "n2", "read", "a", history.Fail)
				r.see("final_status", "n1", `{}`).see("final_status", "n2", `{}`)
			}},
		{name: "only the leader serves, and a follower never comes back", want: Invalid,
			says:     "No status request to node n2 succeeded",
			promises: Promises{Nodes: limit.Nodes, RecoveryLimit: time.Second, Serves: OnlyLeader},
			run: func(r *run) {
				r.see("exit", "n2", `{"code":137,"asked":true}`).wait(10)
				healed(r).ask(0, "n1", "read", "a", history.Ok).wait(3000).see("final_status", "n1", `{}`)
			}},
		{name: "only the leader serves, and a follower does not answer at the end", want: Unknown,
			says:     "without a final status of n2",
			promises: Promises{Nodes: limit.Nodes, RecoveryLimit: time.Second, Serves: OnlyLeader},
			run: func(r *run) {
				healed(r).ask(0, "n1", "read", "a", history.Ok).wait(3000).see("final_status", "n1", `{}`)
			}},
	})
}
