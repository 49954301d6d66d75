package workloads

import (
	"encoding/json"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// These functions return effects for [Workload.Deeds].

// readEffect returns the effect of reading text from a key.
func readEffect(key, text string) []check.Effect {
	return []check.Effect{{Saw: []check.Text{{Key: key, Text: text}}}}
}

// writeEffect returns the effect of changing a key.
func writeEffect(key, text string, how check.How, outcome history.Type) []check.Effect {
	made := check.Change{Text: check.Text{Key: key, Text: text}, How: how}
	return []check.Effect{{Made: []check.Change{made}, Outcome: outcome}}
}

// txnEffect returns the effect of a transaction. What it read of its own writes says nothing about
// the store, and is left out.
func txnEffect(steps []step, outcome history.Type) []check.Effect {
	if mustFail(steps) {
		outcome = history.Fail
	}
	d := check.Effect{Outcome: outcome}
	at := map[string]int{} // the index of the change in d.Made, by key
	for _, s := range steps {
		i, mine := at[s.key]
		switch {
		case s.f == "r" && !mine && outcome == history.Ok:
			d.Saw = append(d.Saw, check.Text{Key: s.key, Text: storedAs(s.key, s.value)})
		case s.f == "r", s.f == count, s.f == remove:
		case mine && s.f == "w":
			d.Made[i].Text.Text = storedText(s.value)
		case mine:
			d.Made[i].Text.Text += string(s.value) + " "
		case s.f == "w":
			at[s.key] = len(d.Made)
			d.Made = append(d.Made, writeEffect(s.key, storedText(s.value), check.Wrote, outcome)[0].Made...)
		default:
			at[s.key] = len(d.Made)
			d.Made = append(d.Made,
				writeEffect(s.key, string(s.value)+" ", check.Added, outcome)[0].Made...)
		}
	}
	return []check.Effect{d}
}

// storedAs returns the text in the store for a key: the inverse of [stored].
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

// storedList returns the text that the store holds for a list: the inverse of [stored].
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
