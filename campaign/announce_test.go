package campaign

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

const systemFile = `
init: [{path: /elsewhere}]
node: {args: [--evil]}
program: {command: [client.sh]}
faults: {mine: {inject: {command: [rm, "\e[2J"]}}}
`

func TestAnUntrustedRunAsks(t *testing.T) {
	binary := config.Config{Binary: "bin/x"}
	file := config.Config{Binary: "bin/x", System: "s.yaml", SystemSpec: systemFile}
	for _, c := range []struct {
		why     string
		cfg     config.Config
		opts    Options
		refused bool
		shown   []string
	}{
		{"the node of raftcheck", config.Config{}, Options{}, false, []string{"./cmd/raftnode"}},
		{"an executable", binary, Options{}, true, []string{"bin/x"}},
		{"an image", config.Config{Image: "x:1"}, Options{}, true, []string{"x:1"}},
		{"a Dockerfile", config.Config{Dockerfile: "d"}, Options{}, true, []string{"Dockerfile"}},
		{"the user's executable", binary, Options{Binary: "bin/x"}, false, []string{"bin/x"}},
		{"a trusted history", file, Options{TrustPrograms: true}, false, []string{"bin/x", "--evil"}},
		{"an upgrade", config.Config{UpgradeTo: "y"}, Options{}, true, []string{"upgrade"}},
		{"options, which may be arguments and variables",
			config.Config{SystemOptions: map[string]string{"env": "LD_PRELOAD=x"}},
			Options{Binary: "bin/x"}, true, []string{"LD_PRELOAD=x"}},
		{"the commands in the system file", file, Options{Binary: "bin/x"}, true,
			[]string{"--evil", "client.sh", `faults.mine.inject.command ["rm","\u001b[2J"]`}},
		{"the user's file and executable", file, Options{Binary: "bin/x", System: "s.yaml"}, false, nil},
		{"the user's file, with the history's executable", file, Options{System: "s.yaml"}, true, nil},
		{"the command of a kind", config.Config{SystemSpec: "kinds: [{node: {args: [--evil]}}]"},
			Options{Binary: "bin/x"}, true, []string{"--evil"}},
		{"a system file without a name", config.Config{SystemSpec: "port: 1"},
			Options{Binary: "bin/x"}, true, []string{"without a name"}},
		{"the user's executable, without containers", config.Config{Binary: "x", Runtime: "local"},
			Options{Binary: "x"}, false, []string{"runtime     local"}},
		{"the user's image, taken for a path", config.Config{Image: "x", Runtime: "local"},
			Options{Image: "x"}, true, nil},
		{"the user's commands, moved to the host",
			config.Config{SystemSpec: systemFile, Runtime: "local"},
			Options{System: "s.yaml"}, true, nil},
		{"the user's commands and runtime", config.Config{SystemSpec: systemFile, Runtime: "local"},
			Options{System: "s.yaml", Runtime: "local"}, false, nil},
	} {
		for _, untrusted := range []bool{true, false} {
			var said bytes.Buffer
			p := Plan{Config: c.cfg, Options: c.opts, System: raftkv.Default(), Trusted: !untrusted}
			err := p.Announce(t.Context(), run.Env{Stdin: strings.NewReader("y\n"), Stderr: &said})
			if want := c.refused && untrusted; (err != nil) != want {
				t.Errorf("%s, untrusted: %v: got %v, want a refusal: %v", c.why, untrusted, err, want)
			}
			for _, text := range c.shown {
				if !strings.Contains(said.String(), text) {
					t.Errorf("%s: %q is not shown in\n%s", c.why, text, &said)
				}
			}
		}
	}
}

func TestOwnRunIsNotAnnounced(t *testing.T) {
	for _, trusted := range []bool{true, false} {
		var said bytes.Buffer
		p := Plan{Config: config.Config{Binary: "x"}, System: raftkv.Default(), Trusted: trusted,
			provenance: provenance{isOwn: trusted}}
		err := p.Announce(t.Context(), run.Env{Stderr: &said})
		if (err == nil) != trusted || (said.Len() == 0) != trusted {
			t.Errorf("trusted: %t: got %v and %q", trusted, err, &said)
		}
	}
}

// Each setting is the only one that is set, so that no setting relies on the line of another.
func TestEverySettingIsHarmlessOrNeedsTrust(t *testing.T) {
	const mark = "unknown_key: [marked]"
	for f := range reflect.TypeFor[config.Config]().Fields() {
		if slices.Contains(harmlessSettings, f.Name) {
			continue
		}
		p, want := Plan{System: raftkv.Default()}, "marked"
		switch field := reflect.ValueOf(&p.Config).Elem().FieldByName(f.Name).Addr().Interface().(type) {
		case *string:
			*field = mark
		case *map[string]string:
			*field = map[string]string{mark: ""}
		case *bool:
			*field, want = true, f.Name
		default:
			t.Fatalf("add %s to harmlessSettings, or give it a value here", f.Name)
		}
		var said bytes.Buffer
		err := p.Announce(t.Context(), run.Env{Stderr: &said})
		// Alone, these two only choose among raftcheck's own programs.
		if err == nil && f.Name != "Runtime" && f.Name != "System" {
			t.Errorf("%s starts without a question", f.Name)
		}
		if !strings.Contains(said.String(), want) {
			t.Errorf("%s is not shown in\n%s", f.Name, &said)
		}
	}
}

func TestEveryFieldOfTheHeaderIsAccountedFor(t *testing.T) {
	// OpenPlan and FindBuild put these into the settings, which Announce examines.
	const announced = "Config Builds Kept "
	// These describe the saved run, or choose among the faults that raftcheck and the system have.
	const harmless = `Format Version Run Raftcheck Started Workload Model System Seed Nodes Images
		Members Functions Faults Drawn Restart LeaderChange RecoveryLimit AvailabilityLimit MinOps
		Serves AtomicRanges Reads Consistency Waived FinalReads Checker Imported Times Alarms Plan
		Optional Traced Planted Installing Extra Revision Modified Digest Content Kinds Sharded MustServe
		ReusedContainers CrashStates StandbyTime StandbySetup Standbys AllWritable Attached Groups
		APIWrites APIReads APIPromises APIInitSteps After Setup`
	for _, of := range []any{history.Header{}, history.Build{}} {
		for f := range reflect.TypeOf(of).Fields() {
			if !slices.Contains(strings.Fields(announced+harmless), f.Name) {
				t.Errorf("%T.%s is new: list it here, and in Plan.starts if a replay uses it", of, f.Name)
			}
		}
	}
}
