package story

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Text returns the story as the YAML list that [Read] reads, with one entry on each line.
func Text(s nemesis.Schedule) string {
	var text strings.Builder
	active := map[string]int{} // by the name of the fault
	actions := actionsOf(s)
	for i, e := range actions {
		line := compareWord
		switch {
		case e.IsWrite():
			line = writeText(*e.Client)
		case e.heals:
			active[e.Fault]--
			// Omit a heal that directly follows its injection, since [Read] adds it. Keep it if another
			// fault of that name is active: Read would match that fault's heal with this injection.
			if actions[i-1].Step == e.Step && active[e.Fault] == 0 {
				continue
			}
			line = "{heal: " + yamldoc.Scalar(e.Fault) + "}"
		case e.IsFault():
			active[e.Fault]++
			line = faultText(e.Step)
		}
		text.WriteString("  - " + line + "\n")
	}
	return text.String()
}

func writeText(step api.Step) string {
	text := "{send: " + yamldoc.Scalar(step.Send) + optionalField("with", step.With, len(step.With))
	if len(step.As) == 1 {
		text += ", as: " + yamldoc.Scalar(step.As[0])
	} else {
		text += optionalField("as", step.As, len(step.As))
	}
	if step.To != "" {
		text += ", to: " + step.To
	}
	if step.Times > 1 {
		text += fmt.Sprintf(", times: %d", step.Times)
	}
	if n := step.TimesAccepted(); n != 1 {
		text += fmt.Sprintf(", accepted: %d", n)
	}
	return text + "}"
}

func faultText(f *nemesis.Step) string {
	return fmt.Sprintf("{fault: %s, target: %s, for: %v%s%s%s}", yamldoc.Scalar(f.Fault),
		yamldoc.Scalar(string(f.Target)), f.For, optionalField("meets", f.Meets, len(f.Meets)),
		optionalField("params", f.Params, len(f.Params)),
		optionalField("chosen", f.Chosen, len(f.Chosen)))
}

// optionalField returns ", key: value" for a value of the given length, or "" if it is empty.
func optionalField(key string, value any, length int) string {
	if length == 0 {
		return ""
	}
	raw, _ := json.Marshal(value) // it has only strings and valid JSON
	return ", " + key + ": " + yamldoc.FromJSON(raw)
}
