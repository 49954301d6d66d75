package settings

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/shell"
)

// words splits commands into words as a shell does.
func words(t *testing.T, commands []string) (all [][]string) {
	t.Helper()
	var script strings.Builder
	for _, c := range commands {
		fmt.Fprintf(&script, "printf '%%s\\0' %s; printf '\\0'\n", c)
	}
	shell := exec.CommandContext(t.Context(), "bash")
	shell.Stdin = strings.NewReader(script.String())
	out, err := shell.Output()
	if err != nil {
		t.Fatal(err)
	}
	for one := range strings.SplitSeq(strings.TrimSuffix(string(out), "\x00\x00"), "\x00\x00") {
		all = append(all, strings.Split(one, "\x00"))
	}
	return all
}

// random returns random settings; each has its default value half of the time.
func random(rng *rand.Rand) config.Config {
	c := config.Default()
	maybe := func(set func()) {
		if rng.IntN(2) == 0 {
			set()
		}
	}
	long := func() time.Duration { return time.Duration(1 + rng.Int64N(int64(time.Hour))) }
	text := func() string {
		const odd = `ab 7'"\$,;=~#!*{}[]()<>|&-:` + "`\x1b\n\t\x00äß–\xff\u202e"
		var b strings.Builder
		for range 1 + rng.IntN(8) {
			if i := rng.IntN(len(odd)); odd[i] != 0 { // an argument cannot contain NUL
				b.WriteByte(odd[i])
			}
		}
		return "x" + b.String()
	}
	c.Seed = rng.Uint64()
	maybe(func() { c.Nodes = rng.IntN(20) })
	maybe(func() { c.Workload = text() })
	maybe(func() { c.System = text() })
	maybe(func() { c.Faults = []string{"kill:target=n1+n2", text()}[:1+rng.IntN(2)] })
	maybe(func() { c.Faults = []string{"none"} })
	maybe(func() { c.TimeLimit, c.Quiet, c.LongFault = long(), long(), long() })
	maybe(func() { c.FaultInterval, c.FaultDuration = long(), long() })
	maybe(func() { c.Rate = rng.ExpFloat64() })
	maybe(func() { c.Load.Keys, c.Load.Skew, c.Load.Clients = 3, rng.Float64(), "pinned" })
	maybe(func() { c.Load.Burst, c.Load.BurstEvery = 2, long() })
	maybe(func() { c.Concurrency = text() })
	maybe(func() { c.Overlap = 1 + rng.IntN(4) })
	maybe(func() { c.OnEvents, c.Event = rng.Float64(), text() })
	maybe(func() { c.KeepMajority, c.Keep = true, rng.IntN(2) == 0 })
	maybe(func() { c.SystemOptions = map[string]string{"a b": text(), "read": text()} })
	maybe(func() { c.Image, c.Binary, c.Dockerfile = text(), text(), text() })
	maybe(func() { c.Store, c.Runtime = text(), "local" })
	maybe(func() { c.OpTimeout, c.BootLimit, c.CheckLimit = long(), long(), long() })
	maybe(func() { c.RecoveryLimit, c.AvailabilityLimit = long(), 0 })
	maybe(func() { c.Plan, c.Faults = text(), config.Default().Faults })
	return c
}

func TestCommandRoundTrip(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("needs bash")
	}
	var asked []config.Config
	var commands []string
	for seed := range uint64(300) {
		c := random(rand.New(rand.NewPCG(seed, 1)))
		c.Overlap = max(c.Overlap, 1) // which is what 0 means
		command := Command(c)
		if strings.ContainsAny(command, "\n\t\x1b") || strings.Contains(command, `\u`) {
			t.Errorf("seed %d: %q is not fit for a terminal", seed, command)
		}
		asked, commands = append(asked, c), append(commands, command)
	}
	for i, args := range words(t, commands) {
		got := config.Default()
		if err := Flags(&got).Parse(args[2:]); err != nil {
			t.Fatalf("seed %d: %s: %v", i, commands[i], err)
		}
		if d := cmp.Diff(asked[i], got); d != "" {
			t.Fatalf("seed %d: %s (-want +got)\n%s", i, commands[i], d)
		}
	}
}

func TestCommandNamesPlanSettingsAndNonDefaults(t *testing.T) {
	for _, c := range []struct {
		why    string
		change func(*config.Config)
		want   string
	}{
		{"a default may change, a plan may not", func(*config.Config) {},
			"--faults standard --time-limit 30s --rate 200 --load readers=each --concurrency 2n " +
				"--fault-interval 5s --fault-duration 3s --system raftkv --max-concurrent-faults 1 " +
				"--on-events 0 --quiet-time 1.5s"},
		{"without faults their times are omitted",
			func(c *config.Config) { c.Faults = []string{"none"} },
			"--faults none --time-limit 30s --rate 200 --load readers=each --concurrency 2n " +
				"--system raftkv"},
		{"a plan file replaces the drawn plan",
			func(c *config.Config) { c.Plan, c.Quiet = "a b.yaml", time.Second },
			"--plan 'a b.yaml' --time-limit 30s --rate 200 --load readers=each --concurrency 2n " +
				"--system raftkv --quiet-time 1s"},
	} {
		cfg := config.Default()
		cfg.Seed, cfg.Workload = 7, "register"
		c.change(&cfg)
		want := "raftcheck test --seed 7 --nodes 5 --workload register " + c.want
		if d := cmp.Diff(want, Command(cfg)); d != "" {
			t.Errorf("%s (-want +got)\n%s", c.why, d)
		}
	}
}

func ExampleQuote() {
	for _, s := range []string{"store", "Ärger", "two words", "it's", "a\tb", ""} {
		fmt.Println(shell.Quote(s))
	}
	// Output:
	// store
	// Ärger
	// 'two words'
	// 'it'\''s'
	// $'a\011b'
	// ''
}
