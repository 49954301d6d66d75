package workloads

import (
	"encoding/json"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// The functions in this file return effects for [Workload.Deeds], and convert between the values of
// operations and the texts in the store. An effect is what an operation read from and wrote to the
// store's keys, in a form that can be compared with the replicated log.

// readEffect returns the effect of reading text from a key.
func readEffect(key, text string) []check.Effect {
	return []check.Effect{{Saw: []check.Text{{Key: key, Text: text}}}}
}

// writeEffect returns the effect of changing a key.
func writeEffect(key, text string, how check.How, outcome history.Type) []check.Effect {
	made := check.Change{Text: check.Text{Key: key, Text: text}, How: how}
	return []check.Effect{{Made: []check.Change{made}, Outcome: outcome}}
}

// txnEffect returns the effect of a transaction. Reads of the transaction's own writes say nothing
// about the store, and are left out.
func txnEffect(steps []payload.Step, outcome history.Type) []check.Effect {
	if payload.MustFail(steps) {
		outcome = history.Fail
	}
	effect := check.Effect{Outcome: outcome}
	changeIndex := map[string]int{} // the index of the change in effect.Made, by key
	for _, s := range steps {
		i, written := changeIndex[s.Key]
		switch {
		case s.F == "r" && !written && outcome == history.Ok:
			effect.Saw = append(effect.Saw, check.Text{Key: s.Key, Text: storedAs(s.Key, s.Value)})
		case s.F == "r", s.F == payload.StepIncrement, s.F == payload.StepDelete:
		case written && s.F == "w":
			effect.Made[i].Text.Text = storedText(s.Value)
		case written:
			effect.Made[i].Text.Text += string(s.Value) + " "
		case s.F == "w":
			changeIndex[s.Key] = len(effect.Made)
			effect.Made = append(effect.Made,
				writeEffect(s.Key, storedText(s.Value), check.Wrote, outcome)[0].Made...)
		default:
			changeIndex[s.Key] = len(effect.Made)
			effect.Made = append(effect.Made,
				writeEffect(s.Key, string(s.Value)+" ", check.Added, outcome)[0].Made...)
		}
	}
	return []check.Effect{effect}
}

// storedAs returns the text in the store for a key: the inverse of [storedJSON].
func storedAs(key string, raw json.RawMessage) string {
	if isList(key) {
		return storedList(raw)
	}
	return storedText(raw)
}

// storedText returns the text that the store holds for a register's value: the inverse of
// [registerValue].
func storedText(raw json.RawMessage) string {
	var text *string
	if json.Unmarshal(raw, &text) == nil {
		if text == nil {
			return ""
		}
		return *text
	}
	return padded(string(raw))
}

// storedList returns the text that the store holds for a list: the inverse of [storedJSON].
func storedList(raw json.RawMessage) string {
	var elements []json.RawMessage
	if json.Unmarshal(raw, &elements) != nil {
		return string(raw)
	}
	var b strings.Builder
	for _, e := range elements {
		b.WriteString(storedText(e) + " ")
	}
	return b.String()
}

// jsonText returns text as a JSON string.
func jsonText(text string) string {
	raw, err := json.Marshal(text)
	if err != nil {
		panic("workloads: a text that cannot be encoded as JSON: " + err.Error())
	}
	return string(raw)
}
