package run

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/provision"
)

// Order is everything that [Record] needs to know. It can be saved as JSON, which has no secrets,
// and read by [Env.ReadOrder].
type Order struct {
	// Spec is saved as its plan. Known is saved as the name of its file, and may be nil.
	Spec  `json:"-"`
	Known KnownIssues `json:"-"`
	Options
	// Dir is the directory of the run.
	Dir string
	// Nodes has the runtime, and the programs or images of the nodes.
	Nodes *provision.Ready
	// Setup is [SetupDigest]. A simulation may lack the files that it covers.
	Setup string
	// HasStarted says that an earlier run has started a cluster of the same builds.
	HasStarted bool
	// Proofs and Lag are what earlier runs had added to [Request.Proofs].
	Proofs []api.Proof
	Lag    time.Duration
	// Elapsed is how long the run has taken so far.
	Elapsed time.Duration

	saved json.RawMessage // the order as the recorder of a simulation has got it; otherwise nil
}

// orderFields is an Order without its methods.
type orderFields Order

// savedOrder is the JSON of an Order. Its own fields hold what [Plan.Resolve] cannot derive.
type savedOrder struct {
	orderFields
	Plan                Plan
	Paced               bool // the JSON of the settings lacks it, and Fake
	Fake                string
	SystemPath          string // so that the working directory does not matter
	Faults, GroupFaults []string
	SlowElections       bool
	KnownFile           string
}

// MarshalJSON implements [json.Marshaler].
func (o Order) MarshalJSON() ([]byte, error) {
	saved := savedOrder{orderFields: orderFields(o), Plan: o.Plan(), Paced: o.Config.Paced,
		Fake: o.Config.Fake, GroupFaults: o.groupFaults, SlowElections: o.slowElections,
		KnownFile: fileOf(o.Known), SystemPath: o.ref.Name}
	saved.Plan.FaultPolicy = o.FaultPolicy
	for _, f := range o.Faults {
		saved.Faults = append(saved.Faults, nemesis.Spec(f))
	}
	return json.Marshal(saved)
}

// ReadOrder reads the JSON of an [Order]. It finds the system, the workload and the faults in
// e.Catalog, and takes secret options from their variables and files, as a replay does. e.Known
// must come from the same file as the order's known issues.
func (e Env) ReadOrder(data []byte) (Order, error) { return e.readOrder(data, nil) }

// readOrder is [Env.ReadOrder] with the values of secret options, as far as they are known.
func (e Env) readOrder(data []byte, secrets map[string]string) (_ Order, err error) {
	var saved savedOrder
	if err := json.Unmarshal(data, &saved); err != nil {
		return Order{}, fmt.Errorf("read the order for a run: %w", err)
	}
	if file := fileOf(e.Known); file != saved.KnownFile {
		return Order{}, fmt.Errorf("the run needs the known issues of %q, not those of %q",
			saved.KnownFile, file)
	}
	o, plan := Order(saved.orderFields), saved.Plan
	plan.Config.Paced, plan.Config.Fake = saved.Paced, saved.Fake
	plan.Config.System = cmp.Or(saved.SystemPath, plan.Config.System)
	if len(secrets) > 0 {
		plan.Config.Secrets = map[string]config.Secret{}
	}
	for source, value := range secrets {
		plan.Config.Secrets[source] = config.Secret(value)
	}
	if o.Spec, err = plan.Resolve(e.Catalog); err != nil {
		return Order{}, err
	}
	o.Known, o.groupFaults, o.slowElections = e.Known, saved.GroupFaults, saved.SlowElections
	o.Config.System = saved.Plan.Config.System
	o.Config.Faults = plan.Config.Faults // to which Resolve may have added the upgrade
	o.Faults, err = o.catalog.Faults().Select(saved.Faults, o.Config.Nodes)
	return o, err
}

// fileOf is [KnownIssues.File] for issues that may be nil.
func fileOf(known KnownIssues) string {
	if known == nil {
		return ""
	}
	return known.File()
}
