package explore

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// ingredients says what a run needs in order to show a bug of examples/track-record/bugs.yaml. That
// is necessary, and not sufficient: a race must still be won. The search does not know this list.
type ingredients struct {
	bug, system string
	upgrade     bool
	// percent is the least share of the runs that must have the ingredients.
	percent float64
	in      func(r generatedRun) bool
}

const examples = "../../examples/"

func ingredientsOfEtcd() []ingredients {
	return []ingredients{
		// No run has such values: a steady load of them overwhelms any cluster.
		{"etcd#14025", "etcd", false, 0, func(r generatedRun) bool {
			return r.Load.ValueBytes > 10<<20 && r.runs("register") && r.any(restartsAll)
		}},
		{"etcd#14382", "etcd", false, 2, func(r generatedRun) bool {
			count, err := strconv.Atoi(r.SystemOptions["snapshot_count"])
			fewWrites := r.Load.Lull > 0 || r.Rate <= 30 || r.Load.Reads >= 0.9
			return err == nil && count <= 10 && fewWrites &&
				r.overlap(is("maintenance"), is("kill", "kill-all", "kill-loop", "disk-power", "disk-torn"))
		}},
		{"etcd#15247", "etcd", false, 0.5, func(r generatedRun) bool {
			return r.Nodes >= 3 && r.runs("lease") && r.any(func(s nemesis.Step) bool {
				return is("disk-stall", "disk-point-hang")(s) && s.Target == nemesis.Leader &&
					s.For >= 3*time.Second
			})
		}},
		{"etcd#18810", "etcd", false, 3, func(r generatedRun) bool {
			return r.overlap(is("maintenance"), is("disk-full", "disk-point-fail"))
		}},
		{"etcd#19557", "etcd", true, 8, func(r generatedRun) bool {
			before, _, _ := strings.Cut(r.walk(), "upgrade")
			return strings.Count(before, "promote") >= 2
		}},
		{"etcd#20221", "etcd", false, 1, func(r generatedRun) bool {
			count, err := strconv.Atoi(r.SystemOptions["snapshot_count"])
			return err == nil && count <= 200 && r.SystemOptions["catchup_entries"] != "" &&
				r.SystemOptions["names"] == "experimental" && r.Nodes >= 3 && r.runs("watch") &&
				r.any(func(s nemesis.Step) bool {
					return isolates(s) && s.For >= time.Second && s.For < r.OpTimeout
				})
		}},
		{"etcd#20340", "etcd", false, 2, func(r generatedRun) bool {
			count, err := strconv.Atoi(r.SystemOptions["snapshot_count"])
			_, after, _ := strings.Cut(r.walk(), "promote")
			return (err != nil || count > 1000) && strings.Contains(after, "remove ") &&
				strings.Contains(after, "add-learner") && r.any(restartsAll)
		}},
		{"etcd#20418", "etcd", false, 0.01, func(r generatedRun) bool {
			clients, _ := r.Clients()
			return r.Nodes >= 3 && clients >= 30 && r.overlap(func(s nemesis.Step) bool {
				delay, _ := time.ParseDuration(s.Params["delay"])
				return s.Params["way"] == "hear" && s.Target == nemesis.Leader &&
					(delay >= time.Second || s.Fault == "network-jam")
			}, func(s nemesis.Step) bool {
				return hangs(s) && s.Target == nemesis.Leader && s.For >= time.Second
			})
		}},
	}
}

func ingredientsOfOtherStores() []ingredients {
	return []ingredients{
		{"raft#696", "hashicorp", false, 2, func(r generatedRun) bool {
			transfers := is("membership-transfer")
			return r.Nodes >= 3 && r.overlap(hangs, transfers) && r.overlap(isolates, transfers)
		}},
		{"ZOOKEEPER-4712", examples + "zookeeper.yaml", false, 5, func(r generatedRun) bool {
			return r.Nodes >= 3 && r.any(restartsAll) &&
				r.overlap(is("disk-slow"), func(s nemesis.Step) bool {
					return strings.HasPrefix(string(s.Target), "leader") &&
						(is("kill", "stop")(s) || (hangs(s) || isolates(s)) && s.For >= 2*time.Second)
				})
		}},
		{"zookeeper snapshot", examples + "zookeeper.yaml", false, 5, func(r generatedRun) bool {
			return r.SystemOptions["trust_empty"] == "false" &&
				r.any(func(s nemesis.Step) bool { return losesPower(s) && s.At < 25*time.Second })
		}},
		{"galera flush", examples + "galera.yaml", false, 20, func(r generatedRun) bool {
			return r.SystemOptions["flush"] == "0" && r.any(restartsAll)
		}},
		{"go-dqlite", examples + "dqlite.yaml", false, 5, func(r generatedRun) bool {
			return r.Nodes == 3 &&
				r.any(func(s nemesis.Step) bool { return hangs(s) && s.For > 12*time.Second })
		}},
		{"PySyncObj#84", examples + "pysyncobj.yaml", false, 20, func(r generatedRun) bool {
			return r.any(func(s nemesis.Step) bool { return losesPower(s) && s.Target == nemesis.All })
		}},
	}
}

// generatedRun is what [Space.Generate] returns.
type generatedRun struct {
	config.Config
	steps []nemesis.Step
}

func (r generatedRun) runs(workload string) bool {
	return r.Workload == workload || r.Workload == "mixed"
}

func (r generatedRun) any(match func(nemesis.Step) bool) bool {
	return slices.ContainsFunc(r.steps, match)
}

// overlap reports whether two steps that match are active at the same time.
func (r generatedRun) overlap(first, second func(nemesis.Step) bool) bool {
	return r.any(func(a nemesis.Step) bool {
		return first(a) && r.any(func(b nemesis.Step) bool {
			return second(b) && a.At < b.At+b.For && b.At < a.At+a.For
		})
	})
}

// walk returns the membership changes and the upgrades in order, each followed by a space.
func (r generatedRun) walk() string {
	var words strings.Builder
	for _, s := range r.steps {
		switch s.Fault {
		case "membership-step":
			words.WriteString(s.Params["do"] + " ")
		case nemesis.UpgradeFault:
			words.WriteString("upgrade ")
		}
	}
	return words.String()
}

func is(faults ...string) func(nemesis.Step) bool {
	return func(s nemesis.Step) bool { return slices.Contains(faults, s.Fault) }
}

func hangs(s nemesis.Step) bool { return is("pause", "freeze")(s) }

func losesPower(s nemesis.Step) bool { return is("disk-power", "disk-torn")(s) }

func isolates(s nemesis.Step) bool {
	return is("partition-leader", "partition-minority", "partition-halves", "partition-majority")(s)
}

func restartsAll(s nemesis.Step) bool {
	return s.Target == nemesis.All && (is("kill", "kill-all")(s) || losesPower(s))
}
