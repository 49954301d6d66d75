package check

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

// faultFamily is a fault, and what it exempts on the leader.
type faultFamily struct {
	name     string
	effect   history.Effect
	onLeader string // "nothing", "writes", "everything", or "delay" for a longer limit
}

var faultFamilies = []faultFamily{
	{"kill", history.Effect{Process: "stopped"}, "nothing"},
	{"pause", history.Effect{Process: "paused"}, "nothing"},
	{"partition-minority", history.Effect{CutFrom: []string{"n2"}}, "nothing"},
	{"partition-clients", history.Effect{NoClients: true}, "everything"},
	{"network-loss", history.Effect{DegradedFrom: []string{"n2"}}, "everything"},
	{"messages-reorder", history.Effect{DegradedFrom: []string{"n2"}}, "everything"},
	{"network-slow", history.Effect{DegradedFrom: []string{"n2"}, Delay: time.Second / 20}, "delay"},
	{"clock-jump", history.Effect{WrongClock: true}, "everything"},
	{"cpu", history.Effect{Limited: true}, "everything"},
	{"disk-slow", history.Effect{Disk: "slow", Delay: time.Second / 20}, "delay"},
	{"disk-stall", history.Effect{Disk: "slow", Delay: time.Hour}, "everything"},
	{"disk-full", history.Effect{Disk: "full"}, "writes"},
	{"membership-transfer", history.Effect{}, "nothing"},
}

// outageCase is a history with one fault and one outage.
type outageCase struct {
	faultFamily
	target string // "leader", "follower", "majority", "sharded", "no status", or "healed" before
	scope  servicelevel.Scope
	length time.Duration
}

// exemption returns the truth: the exemption that applies, or "" if the store is to blame.
func (c outageCase) exemption() string {
	mayHitLeader := c.target != "follower"
	switch {
	case c.target == "healed":
		return ""
	case c.target == "majority" && c.onLeader != "delay":
		return "no quorum"
	case mayHitLeader && (c.onLeader == "everything" || c.onLeader == string(c.scope.Access)):
		return "hindered leader"
	case c.scope.Node != "" && c.name != "membership-transfer": // which is harmless
		return "fault active"
	}
	return ""
}

// generate returns the history, and the time of its outage. n1 leads, and n2 never has a fault.
func (c outageCase) generate(rng *rand.Rand) (*Input, interval) {
	g := &generated{rng: rng, sharded: c.target == "sharded"}
	if c.target != "no status" {
		g.elect(0, "n1", 1)
	}
	start := g.between(2*time.Second, 3*time.Second)
	out := interval{From: start, To: start + c.length}
	active, nodes := interval{From: time.Second, To: out.To + time.Second/2}, []string{"n3"}
	switch c.target {
	case "leader":
		nodes = []string{"n1"}
	case "majority":
		nodes = []string{"n1", "n3"}
	case "healed":
		active.To = start - time.Second/2
	}
	g.fault(c.name, active, c.effect, nodes...)
	var converter servicelevel.Converter
	g.work(out.To+2*time.Second, func(op *history.Op) {
		if out.From <= op.Time && op.Time < out.To && c.scope.Includes(converter.Request(op, 0)) {
			op.Type, op.Error = []history.Type{history.Fail, history.Info}[rng.IntN(2)], "unavailable"
		}
	})
	return g.input(), out
}

// reported returns whether a checker blames the store for the outage, and how it exempts it.
func (c outageCase) reported(
	t *testing.T, in *Input, out interval,
) (blamed bool, exemption string) {
	t.Helper()
	checker := Checker(Recovery{})
	if c.scope.IsCluster() {
		checker = Availability{}
	}
	res := checker.Check(t.Context(), in)
	var listed struct{ Examples []outage.Outage }
	if err := json.Unmarshal(res.Details, &listed); err != nil {
		t.Fatal(err)
	}
	for _, o := range listed.Examples {
		if name := o.Decisive().Name; o.Scope == c.scope && servicelevel.Explains(o.Gap, out) &&
			strings.Contains(strings.Join(res.Notes, "\n")+res.Summary, name) {
			exemption = name
		}
	}
	return res.Validity == Invalid && slices.ContainsFunc(res.Findings, func(f Finding) bool {
		return f.Node == c.scope.Node && f.Key == c.scope.Key &&
			(len(f.Outage.Functions) == 0) == (c.scope.Access == "") &&
			servicelevel.Explains(interval{From: f.Outage.From, To: f.Outage.To}, out)
	}), exemption
}

func TestNoOutageIsSilentAndNoShortGapIsBlamed(t *testing.T) {
	scopes := []servicelevel.Scope{{}, {Access: servicelevel.Reads}, {Access: servicelevel.Writes},
		{Node: "n2"}, {Key: "k1"}, {Key: "k1", Access: servicelevel.Writes}}
	targets := []string{"leader", "follower", "majority", "sharded", "no status", "healed"}
	g := generated{rng: rand.New(rand.NewPCG(1, 1))}
	for _, family := range faultFamilies {
		for i := range len(targets) * len(scopes) {
			c := outageCase{family, targets[i%len(targets)], scopes[i/len(targets)],
				g.between(generatedLimit*3/2, 2*generatedLimit)}
			name := fmt.Sprintf("%s, %s, %s", c.name, c.target, c.scope)
			in, out := c.generate(g.rng)
			want := c.exemption()
			if blamed, got := c.reported(t, in, out); blamed != (want == "") || got != want {
				t.Errorf("%s for %v: blamed %t, exemption %q, want %q", name, c.length, blamed, got, want)
			}
			c.length = g.between(generatedLimit/2, generatedLimit*4/5)
			in, _ = c.generate(g.rng)
			if v := Judge(t.Context(), in, []Checker{Availability{}, Recovery{}}); v.Validity != Valid {
				t.Errorf("%s for %v: got %v (%s), want valid", name, c.length, v.Validity, v.Reason)
			}
		}
	}
}

func TestABoundedDelayExtendsTheLimit(t *testing.T) {
	slow := faultFamily{name: "disk-slow",
		effect: history.Effect{Disk: "slow", Delay: time.Second / 4}}
	for _, c := range []struct {
		target string
		length time.Duration
		want   string
	}{
		{"leader", 8 * time.Second, "bounded delay"},
		{"leader", 10 * time.Second, ""},
		{"follower", 8 * time.Second, ""},
	} {
		run := outageCase{faultFamily: slow, target: c.target, length: c.length}
		in, out := run.generate(rand.New(rand.NewPCG(1, 1)))
		if blamed, got := run.reported(t, in, out); blamed != (c.want == "") || got != c.want {
			t.Errorf("%+v: blamed %t, exemption %q", c, blamed, got)
		}
	}
}

func TestAvailabilitySaysHowMuchTimeItChecked(t *testing.T) {
	for node, want := range map[string]string{"n1": "checked for 69 %", "n3": "checked for 100 %"} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.elect(0, "n1", 1)
		g.fault("clock-jump", interval{From: time.Second, To: 10 * time.Second},
			history.Effect{WrongClock: true}, node)
		g.work(30*time.Second, func(*history.Op) {})
		if got := (Availability{}).Check(t.Context(), g.input()).Summary; !strings.Contains(got, want) {
			t.Errorf("wrong clock on %s: got %q, want %q", node, got, want)
		}
	}
}
