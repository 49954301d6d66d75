package run

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func simulatedSpec(t *testing.T) Spec {
	t.Helper()
	cfg := config.Default()
	cfg.Runtime, cfg.Seed = rights.Simulated, 7
	spec, err := Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

func TestTheInputOfASimulationDoesNotDependOnWhereAndWhenItRuns(t *testing.T) {
	input := func(runsDir string, elapsed time.Duration) []byte {
		o := Order{Spec: simulatedSpec(t), Dir: filepath.Join(runsDir, elapsed.String()),
			Elapsed: elapsed, Nodes: &provision.Ready{}}
		o.Config.Store, o.Config.Plan = runsDir, filepath.Join(o.Dir, store.ScheduleFile)
		o.Nodes.Recorder.Kept = filepath.Join(runsDir, "raftcheck")
		return jsonOf(t, o.timeless())
	}
	if a, b := input("here", time.Second), input("elsewhere", time.Minute); !bytes.Equal(a, b) {
		t.Errorf("got\n%s\nand\n%s", a, b)
	}
}

// Twenty passes of one schedule must not prove a fix.
func TestEachSimulatedTrialHasItsOwnSchedule(t *testing.T) {
	a, b := Env{}.RequestFor(simulatedSpec(t)), Env{}.RequestFor(simulatedSpec(t))
	a.Follow(failure.Target{})
	b.Follow(failure.Target{})
	if len(a.Branches) != 1 || a.Branches[0].At != 0 || a.Branches[0] == b.Branches[0] {
		t.Errorf("got the branches %v and %v", a.Branches, b.Branches)
	}
}

func TestASimulationBeginsWhileItsCertificatesAreValid(t *testing.T) {
	_, key, _ := ed25519.GenerateKey(nil)
	validFrom := func(from time.Time) string {
		c := &x509.Certificate{NotBefore: from, NotAfter: from.AddDate(0, 0, 1)}
		der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	made := time.Date(2026, time.March, 4, 5, 6, 7, 0, time.UTC)
	cfg := config.Config{SystemFiles: map[string]string{"ca.pem": validFrom(made.AddDate(-2, 0, 0))},
		SystemSpec: strings.ReplaceAll("/cert.pem: |\n"+validFrom(made), "\n", "\n   ")}
	if got := simulatedStart(cfg); got.Before(made) || got.After(made.AddDate(0, 0, 1)) {
		t.Errorf("got %v, want the day after %v", got, made)
	}
}
