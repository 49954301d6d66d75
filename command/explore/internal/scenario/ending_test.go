package scenario

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/nemesis"
)

func TestTheEndingHasThePartsThatTheClusterAllows(t *testing.T) {
	const (
		bare    = `(kill|pause|partition-halves) (others|minority);`
		leads   = `membership-transfer subject;partition-halves leader;(membership-transfer \w+;){2}`
		restart = `kill-all all;`
	)
	for _, c := range []struct {
		name, fault string
		change      func(*Cluster)
		want        string
	}{
		{"usual", pause, func(*Cluster) {}, "early " + bare + leads + restart},
		{"members change", remove, func(*Cluster) {}, bare + leads + restart},
		{"one node", slowDisk, func(k *Cluster) { k.Nodes = 1 }, "(kill-all|disk-power) all;"},
		{"two nodes", pause, func(k *Cluster) { k.Nodes = 2 }, `(membership-transfer \w+;){3}` + restart},
		{"little time", pause, func(k *Cluster) { k.ShortEnding = true },
			"early " + bare + "(pause|partition-halves) leader;" + restart},
		{"no leader", pause, func(k *Cluster) { k.Leaderless = true }, "early " + bare + restart},
		{"majority is kept", pause, func(k *Cluster) { k.KeepMajority = true }, bare + leads},
		{"only pauses", pause, func(k *Cluster) { *k = clusterWith(pause) },
			`early pause \w+;pause leader;`},
		{"only kills", kill, func(k *Cluster) { *k = clusterWith(kill) }, `early kill \w+;kill all;`},
		{"nothing of use", slowLinks, func(k *Cluster) { *k = clusterWith(slowLinks) }, ""},
	} {
		k, rng := clusterWith(), rand.New(rand.NewPCG(1, 2))
		c.change(&k)
		for range 30 {
			plan := End(nemesis.Schedule{Steps: []nemesis.Step{{Fault: c.fault, Target: "n1",
				At: time.Second, For: limit - time.Second}}}, k, rng)
			var got, file bytes.Buffer
			for _, s := range plan.Steps[1:] {
				if s.At < limit {
					got.WriteString("early ")
				}
				fmt.Fprintf(&got, "%s %s;", s.Fault, s.Target)
			}
			if !regexp.MustCompile("^" + c.want + "$").Match(got.Bytes()) {
				t.Fatalf("%s: got %s, want %s", c.name, &got, c.want)
			}
			if err := plan.WritePlan(&file); err != nil {
				t.Fatal(err)
			}
			if _, err := (nemesis.Catalog{}).ReadPlan(&file, limit+EndingTime, k.Nodes, nil); err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
		}
	}
}
