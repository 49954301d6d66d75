package run

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/simulation"
)

// On the runtime sim, [Record] runs as the first process of a simulation. Its whole input is the
// order, so the same order gives the same run.

// The hidden commands of this program that call [simulation.Serve], [Env.RecordInside] and
// [HostSimulation].
const TracerCommand, RecorderCommand, HostCommand = "tracer", "recorder", "simulator"

// The signals with which the recorder learns of an interrupt, and of the end of a budget.
const interruptSignal, budgetSignal = syscall.SIGINT, syscall.SIGALRM

// maxSpin is [simulation.Config.MaxSpin].
const maxSpin = 20 * time.Second

// simulatedStart returns the time of day at which a simulation begins. It must follow from the
// settings alone, and their certificates must be valid then.
func simulatedStart(cfg config.Config) time.Time {
	texts := slices.AppendSeq([]string{cfg.SystemSpec}, maps.Values(cfg.SystemFiles))
	for _, secret := range cfg.Secrets {
		texts = append(texts, string(secret))
	}
	var newest time.Time
	for _, text := range texts {
		text = regexp.MustCompile(`(?m)^ +`).ReplaceAllString(text, "") // YAML indents them
		for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
			if c, err := x509.ParseCertificate(block.Bytes); err == nil && c.NotBefore.After(newest) {
				newest = c.NotBefore
			}
		}
	}
	if newest.IsZero() {
		return time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)
	}
	return newest.Add(time.Hour) // others that were made with it are valid too
}

// recorderInput is the standard input of the recorder.
type recorderInput struct {
	Order json.RawMessage
	// Secrets is [config.Config.Secrets], since the recorder has another environment.
	Secrets map[string]string
	// Images and Compose may have secrets too. They are nil for programs of this machine.
	Images  *simulated.Images `json:",omitempty"`
	Compose *deploy.Cluster   `json:",omitempty"`
}

// withoutPaths returns the services of a Compose file without the paths of the user's checkout.
// images identify the builds instead. d may be nil.
func withoutPaths(d *deploy.Cluster, images *simulated.Images) *deploy.Cluster {
	if d == nil {
		return nil
	}
	c := *d
	c.Nodes, c.Others, c.Notes = slices.Clone(d.Nodes), slices.Clone(d.Others), nil
	for _, all := range [][]deploy.Service{c.Nodes, c.Others} {
		for i, s := range all {
			if all[i].Copies, all[i].SecretCopies = nil, nil; s.Build != nil {
				all[i].Build = &deploy.Build{Target: images.Others[s.Name].ID}
			}
		}
	}
	return &c
}

// ownPlan stands in the settings of a simulated run for the plan file in its own directory.
const ownPlan = sandbox.Dir + "/" + store.ScheduleFile

// timeless returns the order without what differs between two runs of one command. Time is cheap in
// a simulation, so a run never ends early for a failure, and needs no known issues.
func (o Order) timeless() Order {
	if o.Config.Plan == filepath.Join(o.Dir, store.ScheduleFile) {
		o.Config.Plan = ownPlan
	}
	nodes := *o.Nodes
	nodes.Recorder.Kept, nodes.Capabilities = "", nil
	o.Nodes, o.Known, o.EndsEarlyFor, o.Elapsed = &nodes, nil, nil, 0
	id := store.NewID(simulatedStart(o.Config), o.Config.Workload, o.Config.Seed)
	o.Dir = path.Join(sandbox.Dir, id)
	o.Config.Store = config.Default().Store
	return o
}

// recordInSimulation is [Record] for the runtime sim. If q repeats a saved run, only the directory
// and the programs of the order are used.
func (q Request) recordInSimulation(
	ctx context.Context, o Order, m *provision.Machine, events Watch,
) {
	ending := Ending{Err: saveError(errors.New("the recording of the run did not come to its end"))}
	res, err := simulate(ctx, o, m, q.Repeats, func(e Event) {
		if e.Ending != nil { // the directory is not ready before the simulation has ended
			ending = *e.Ending
		} else {
			events.send(e)
		}
	})
	if err != nil {
		ending.Err = saveError(exit.WithHint(fmt.Errorf("the simulation ended after %v: %w",
			res.Elapsed.Round(time.Millisecond), err), "use --runtime docker"))
	}
	for i := range ending.Times.Phases { // the recorder sees only virtual CPU time
		ending.Times.Phases[i].CPU = nil
	}
	ending.Times.Phases = append(ending.Times.Phases,
		timing.Phase{Name: "simulation", CPU: cputime.Times{cputime.Nodes: res.CPU}})
	ending.IsRemoved = true
	events.send(Event{Ending: &ending})
}

// simulate runs the recorder in a simulation. m and saved may be nil.
func simulate(
	ctx context.Context, o Order, m *provision.Machine, saved *Simulation, events Watch,
) (res simulation.Result, err error) {
	cfg, err := o.simulationConfig(saved)
	if err != nil {
		return res, err
	}
	interrupt := make(chan syscall.Signal, 1)
	defer context.AfterFunc(ctx, func() {
		if timing.IsCut(ctx) {
			interrupt <- budgetSignal
		} else {
			interrupt <- interruptSignal
		}
	})()
	lines, output := io.Pipe()
	var reading sync.WaitGroup
	defer reading.Wait()
	defer output.Close()
	reading.Go(func() {
		// After a bad line, the tracer then fails to write.
		defer lines.Close()
		for decoder, e := json.NewDecoder(lines), (Event{}); decoder.Decode(&e) == nil; e = (Event{}) {
			events(e)
		}
	})
	if o.Nodes.Simulated == nil {
		return simulation.Run([]string{"raftcheck", TracerCommand}, cfg, output, interrupt)
	}
	if m == nil {
		m = provision.NewMachine(func(string) {})
		defer func() { err = errors.Join(err, m.Close(ctx)) }()
	}
	container, err := m.Simulator(ctx, o.Nodes, HostCommand)
	if err != nil {
		return res, err
	}
	err = container.Serve(ctx, func(host io.ReadWriter) (err error) {
		res, err = simulation.RunOn(host, cfg, output, interrupt)
		return err
	})
	return res, err
}

// HostSimulation serves one simulation in the container of [provision.Machine.Simulator].
func HostSimulation(stdin io.Reader, stdout io.Writer) error {
	return simulation.Host([]string{"raftcheck", TracerCommand}, docker.SimulatorDir, stdin, stdout)
}

// simulationConfig describes the simulation of the order, or else of a saved run.
func (o Order) simulationConfig(saved *Simulation) (cfg simulation.Config, err error) {
	if saved == nil {
		saved = &Simulation{}
		if saved.Order, err = json.Marshal(o.timeless()); err != nil {
			return cfg, err
		}
	}
	var inside savedOrder
	if err := json.Unmarshal(saved.Order, &inside); err != nil {
		return cfg, err
	}
	input := recorderInput{Order: saved.Order, Secrets: map[string]string{}, Images: o.Nodes.Simulated,
		Compose: withoutPaths(deploy.Of(o.System), o.Nodes.Simulated)}
	for name, value := range o.Config.Secrets {
		input.Secrets[name] = string(value)
	}
	cfg = simulation.Config{Seed: inside.Plan.Config.Seed, Branches: inside.Branches,
		Interrupt: saved.Interrupt, Start: simulatedStart(o.Config), Subnet: sandbox.Subnet(),
		MaxSpin: maxSpin, Addr: simulated.ClientAddr(), Programs: inside.Nodes.Pair(o.Nodes),
		Main: simulation.Main{Program: o.Nodes.Recorder.Kept,
			Argv:      []string{"raftcheck", RecorderCommand},
			Env:       append(sandbox.HelperEnvironment("recorder"), "TZ=UTC", "TMPDIR=/dev/shm"),
			DirInside: path.Join(sandbox.Dir, path.Base(inside.Dir))}}
	if input.Images != nil {
		cfg.ImagesDir, cfg.Programs, cfg.Main.Program = docker.SimulatorDir, nil, provision.ToolPath
	}
	if cfg.Main.Dir, err = filepath.Abs(o.Dir); err == nil {
		cfg.Main.Input, err = json.Marshal(input)
	}
	return cfg, err
}

// RecordInside is the main function of the recorder. It reads its input from e.Stdin, and writes a
// line to stdout for each event. Events carry secrets to the filter of [Judge], so stdout must not
// have one.
func (e Env) RecordInside(ctx context.Context, stdout io.Writer) error {
	var input recorderInput
	if err := json.NewDecoder(e.Stdin).Decode(&input); err != nil {
		return err
	}
	e.Catalog = e.Catalog.WithDeployment(input.Compose)
	o, err := e.readOrder(input.Order, input.Secrets)
	if err == nil { // in a container, the directory of the run begins empty
		err = os.MkdirAll(filepath.Join(o.Dir, store.NodesDir), 0o755)
	}
	if err != nil {
		return err
	}
	o.saved, o.Nodes.Simulated = input.Order, input.Images
	ctx, cancel := context.WithCancelCause(ctx) // an interrupt ends it as in any command
	defer cancel(nil)
	budget := make(chan os.Signal, 1)
	signal.Notify(budget, budgetSignal)
	go func() {
		<-budget
		cancel(timing.ErrBudget)
	}()
	var mu sync.Mutex // guards the encoder
	encoder := json.NewEncoder(stdout)
	Record(ctx, o, nil, func(event Event) {
		mu.Lock()
		defer mu.Unlock()
		_ = encoder.Encode(event) // without a reader the simulation ends
	})
	return nil
}
