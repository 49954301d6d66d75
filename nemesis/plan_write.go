package nemesis

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// Number returns the schedule with the step IDs that ReadPlan would assign. The random choices of a
// step depend on its ID.
func (s Schedule) Number() Schedule {
	s.Steps = slices.Clone(s.Steps)
	id := 0
	for i := range s.Steps {
		if s.Steps[i].ID = 0; s.Steps[i].IsFault() {
			id++
			s.Steps[i].ID = id
		}
	}
	return s
}

// WritePlan writes the schedule as YAML for [Catalog.ReadPlan]. It writes the lines of head first,
// as comments.
func (s Schedule) WritePlan(w io.Writer, head ...string) error {
	out := bufio.NewWriter(w)
	for _, line := range head {
		fmt.Fprintf(out, "# %s\n", line)
	}
	fmt.Fprintln(out, "steps:")
	file := s.stored()
	for _, step := range file.Faults {
		fields := []string{
			"at: " + step.At.String(), "for: " + step.For.String(), "fault: " + step.Fault,
			"target: " + yamldoc.FlagValue(string(step.Target)),
			"seed: " + strconv.FormatUint(step.Seed, 10),
		}
		if step.On != "" {
			fields = append(fields, "on: "+step.On, "within: "+step.Within.String())
		}
		if step.During != "" {
			fields = append(fields, "during: "+windowDisplayName(step.During),
				"within: "+step.Within.String())
		}
		if step.Scenario != "" {
			fields = append(fields, "scenario: "+yamldoc.FlagValue(step.Scenario))
		}
		if step.Checkpoint != "" {
			fields = append(fields, "checkpoint: "+step.Checkpoint)
		}
		if step.Meets != "" {
			fields = append(fields, "meets: "+step.Meets)
		}
		if step.KeepMajority {
			fields = append(fields, "keep_majority: true")
		}
		if len(step.Params) > 0 {
			var params []string
			for _, name := range slices.Sorted(maps.Keys(step.Params)) {
				params = append(params, name+": "+yamldoc.FlagValue(step.Params[name]))
			}
			fields = append(fields, "params: {"+strings.Join(params, ", ")+"}")
		}
		if len(step.Chosen) > 0 {
			raw, err := json.Marshal(step.Chosen) // which is YAML, too
			if err != nil {
				return err
			}
			fields = append(fields, "chosen: "+string(raw))
		}
		fmt.Fprintf(out, "  - {%s}\n", strings.Join(fields, ", "))
	}
	if len(file.Client) > 0 {
		fmt.Fprintln(out, "client_steps:")
	}
	for _, step := range file.Client {
		raw, err := json.Marshal(step)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "  - %s\n", yamldoc.FromJSON(raw))
	}
	return out.Flush()
}
