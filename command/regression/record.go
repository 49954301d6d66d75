package regression

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// record says how a run of a test treated the store's own requests. Later runs pass only if they do
// not fall short of it. The runs directory keeps the record of the latest run that failed, which
// replaces what the file says: a file that a person wrote says nothing.
type record struct {
	Writes   []api.WriteOutcome  `json:"writes,omitempty"`
	Compared *failure.Comparison `json:"compared,omitempty"`
}

func (t *Test) recordOf(r failure.Run) record {
	target := t.Target
	target.Compared = nil
	target.Narrow(r)
	return record{r.Story().Writes, target.Compared}
}

// recordPath returns the file for the record of a test. The record lapses when the failure, the
// plan or what the file records is edited.
func (t *Test) recordPath(store string) string {
	return filepath.Join(store, "replays", fmt.Sprintf("%x.json", t.digest[:8]))
}

func (t *Test) remember(r record, store string) error {
	path := t.recordPath(store)
	if err := output.SaveState(path, r); err != nil {
		return err
	}
	return runsdir.Record(filepath.Dir(path), filepath.Base(path))
}

// recall applies the record in the runs directory to a prepared test, if there is one.
func (t *Test) recall(store string) error {
	steps, _ := t.stepsSetting.MarshalJSON() // it was decoded before
	var compared any
	if c := t.Target.Compared; c != nil { // saved records are named after exactly this text
		compared = fmt.Sprintf("&{%v %v %v %v %v %v}", c.Nodes, c.Across, c.Refused, c.Rules, c.Promise,
			c.Fields)
	}
	t.digest = sha256.Sum256(fmt.Appendf(steps, "%s %s %v", t.Path, t.Target.Name, compared))
	var r record
	err := output.ReadState(t.recordPath(store), &r)
	t.apply(r)
	return err
}

func (t *Test) apply(r record) {
	if t.IsStory() {
		t.Schedule = new(t.Schedule.WithAccepted(r.Writes))
	}
	t.Target.Compared = cmp.Or(r.Compared, t.Target.Compared)
}

// accept makes the test and its file expect no more than r has done.
func (t *Test) accept(r failure.Run, store string) error {
	accepted := record{Writes: r.Story().Writes}
	if now := t.Target.ComparisonIn(r); now != nil {
		then := cmp.Or(t.Target.Compared, &failure.Comparison{})
		now.Across, now.Fields = now.Across && (then.Across || now.Nodes < 2), then.Fields
		now.Shown = t.Target.ComparedIn(r, then.Shown)
		accepted.Compared = now
	}
	original, err := yamldoc.ReadText(t.Path)
	if err != nil {
		return err
	}
	text := strings.ReplaceAll(original, "\r\n", "\n")
	doc, _ := yamldoc.Parse(t.Path, text) // an edit fails if it has errors
	for _, e := range editsFor(accepted, doc) {
		var ok bool
		if text, ok = yamldoc.Set(text, e.keys, e.value); !ok {
			return fmt.Errorf("%s: cannot set %q to %s; edit the file by hand", t.Path, e.keys, e.value)
		}
	}
	if err := output.ReplaceText(t.Path, original, text); err != nil {
		return err
	}
	t.apply(accepted)
	return t.remember(record{}, store) // the file now says it all
}

// edit has the arguments of [yamldoc.Set].
type edit struct {
	keys  []string
	value string
}

// editsFor returns the edits with which a regression file expects no more than r has.
func editsFor(r record, doc yamldoc.Value) (edits []edit) {
	for i, entry := range doc.At("story").List() {
		if !entry.Has("send") || len(r.Writes) == 0 {
			continue
		}
		w, inFile := r.Writes[0], 1
		_ = entry.At("accepted").Decode(&inFile) // it was decoded before
		if w.Before = max(w.Before, inFile); w.FallsShort() {
			edits = append(edits,
				edit{[]string{"story", strconv.Itoa(i), "accepted"}, strconv.Itoa(w.Accepted)})
		}
		r.Writes = r.Writes[1:]
	}
	for _, entry := range entriesOf(r.Compared, doc.At("compared")) {
		edits = append(edits, edit{[]string{"compared", entry[0]}, entry[1]})
	}
	return edits
}

// entriesOf returns the keys under "compared", each with its value as YAML. It leaves out empty
// values, unless old has their key.
func entriesOf(c *failure.Comparison, old yamldoc.Value) [][2]string {
	if c == nil {
		return nil
	}
	all := [][2]string{{"nodes", strconv.Itoa(c.Nodes)}, {"across", strconv.FormatBool(c.Across)},
		{"refused", strconv.FormatBool(c.Refused)}, {"fields", listOf(c.Fields)},
		{"shown", listOf(c.Shown)}, {"ignore", listOf(c.Ignore)}, {"unordered", listOf(c.Unordered)},
		{"promise", strconv.Quote(c.Promise)}}
	return slices.DeleteFunc(all, func(entry [2]string) bool {
		return slices.Contains([]string{"false", "[]", `""`}, entry[1]) && !old.Has(entry[0])
	})
}

func listOf[T ~string](all []T) string {
	var texts []string
	for _, text := range all {
		texts = append(texts, string(text))
	}
	return yamldoc.List(texts)
}
