package importer

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/unicode"

	"github.com/raftcheck/raftcheck/harness/history"
)

// generatedEvent is the start or end of an operation, independent of the file format. Values are
// EDN.
type generatedEvent struct {
	process     int
	kind, f     string
	key         int
	arg, answer string
	version     int
	time        int
}

// randomEvents generates sequential and concurrent operations of three clients on two objects of
// the given kind.
func randomEvents(rng *rand.Rand, kind string) []generatedEvent {
	functions := map[string][]string{
		"register": {"read", "write", "cas"}, "set": {"read", "add"}, "counter": {"read", "add"},
		"mutex": {"acquire", "release"}, "queue": {"enqueue", "dequeue"},
	}[kind]
	var all []generatedEvent
	open := map[int]generatedEvent{}
	next := 0
	for len(all) < 30 || len(open) > 0 {
		p := rng.IntN(3)
		next++
		e, busy := open[p]
		if !busy {
			if len(all) >= 30 {
				continue
			}
			f := functions[rng.IntN(len(functions))]
			e = generatedEvent{process: p, kind: "invoke", f: f, key: 1 + rng.IntN(2)}
			switch e.f {
			case "write", "add", "enqueue":
				e.arg = fmt.Sprint(100 + next)
			case "cas":
				e.arg = fmt.Sprintf("[%d %d]", 100+next, 200+next)
			}
			open[p] = e
		} else {
			delete(open, p)
			e.kind, e.answer, e.version = "ok", e.arg, next
			if rng.IntN(8) == 0 {
				e.kind = "info"
			} else if e.f == "read" || e.f == "dequeue" {
				e.answer = fmt.Sprint(300 + next)
				if kind == "set" {
					e.answer = fmt.Sprintf("[%d %d %d]", next, next+1, next+2)
				}
			}
		}
		e.time = 1000 * next
		all = append(all, e)
	}
	return all
}

// style is one way to format a history.
type style struct {
	shape    string // lines, vector, list, records, json, jsonl, tabs, spaces
	keys     string // none, pairs, field, bare (pairs, but for answers)
	versions bool
	order    string // lines, index, time, both: shuffled lines but for the first
	packed   string
}

func randomStyle(rng *rand.Rand, kind string) style {
	one := func(all ...string) string { return all[rng.IntN(len(all))] }
	s := style{
		shape: one("lines", "vector", "list", "records", "json", "jsonl", "tabs", "spaces"),
		keys:  one("none", "pairs", "field", "bare"), versions: kind == "register" && rng.IntN(2) == 0,
		order:  one("lines", "index", "time", "both"),
		packed: one("", "mark", "utf16", "utf16be", "crlf", "gzip", "zstd"),
	}
	if s.isText() {
		s.order = "lines"
		if s.keys == "field" {
			s.keys = "pairs"
		}
	}
	return s
}

func (s *style) isText() bool { return s.shape == "tabs" || s.shape == "spaces" }

// value formats the value of an event in this style.
func (s *style) value(e *generatedEvent) string {
	v := e.arg
	if e.kind != "invoke" {
		v = e.answer
	}
	if v == "" {
		v = "nil"
	}
	if s.versions {
		version := "nil"
		if e.kind == "ok" {
			version = fmt.Sprint(e.version)
		}
		v = fmt.Sprintf("[%s %s]", version, v)
	}
	if s.keys == "pairs" || s.keys == "bare" && e.kind == "invoke" {
		v = fmt.Sprintf("[%d %s]", e.key, v)
	}
	return v
}

// write formats events as a file.
func (s *style) write(rng *rand.Rand, all []generatedEvent) []byte {
	lines := make([]string, len(all))
	for i := range all {
		e := &all[i]
		v := s.value(e)
		switch s.shape {
		case "tabs":
			lines[i] = fmt.Sprintf("%d\t:%s\t:%s\t%s", e.process, e.kind, e.f, v)
			continue
		case "spaces":
			lines[i] = fmt.Sprintf("%d    :%s  :%s  %s", e.process, e.kind, e.f, v)
			continue
		}
		fields := [][2]string{{"process", fmt.Sprint(e.process)}, {"type", ":" + e.kind},
			{"f", ":" + e.f}, {"value", v}}
		if s.keys == "field" {
			fields = append(fields, [2]string{"key", fmt.Sprint(e.key)})
		}
		if s.order == "index" || s.order == "both" {
			fields = append(fields, [2]string{"index", fmt.Sprint(i)})
		}
		if s.order == "time" || s.order == "both" {
			fields = append(fields, [2]string{"time", fmt.Sprint(e.time)})
		}
		rng.Shuffle(len(fields), func(a, b int) { fields[a], fields[b] = fields[b], fields[a] })
		lines[i] = s.object(fields)
	}
	if s.order != "lines" {
		rng.Shuffle(len(lines), func(a, b int) { lines[a], lines[b] = lines[b], lines[a] })
	}
	return s.pack(s.around(lines))
}

func (s *style) object(fields [][2]string) string {
	var parts []string
	for _, f := range fields {
		if s.shape == "json" || s.shape == "jsonl" {
			v := strings.ReplaceAll(strings.ReplaceAll(f[1], "nil", "null"), " ", ", ")
			if v[0] == ':' {
				v = fmt.Sprintf("%q", v[1:])
			}
			parts = append(parts, fmt.Sprintf("%q: %s", f[0], v))
		} else {
			parts = append(parts, ":"+f[0]+" "+f[1])
		}
	}
	text := "{" + strings.Join(parts, ", ") + "}"
	if s.shape == "records" {
		return "#jepsen.history.Op" + text
	}
	return text
}

func (s *style) around(lines []string) string {
	switch s.shape {
	case "json":
		return "[" + strings.Join(lines, ",\n") + "]\n"
	case "vector":
		return "[" + strings.Join(lines, "\n ") + "]\n"
	case "list":
		return "(\n" + strings.Join(lines, "\n ") + ")"
	}
	return strings.Join(lines, "\n") + "\n"
}

func (s *style) pack(text string) []byte {
	var b bytes.Buffer
	var w io.WriteCloser
	switch s.packed {
	case "mark":
		return []byte("\ufeff" + text)
	case "crlf":
		return []byte(strings.ReplaceAll(text, "\n", "\r\n"))
	case "utf16", "utf16be":
		order := unicode.LittleEndian
		if s.packed == "utf16be" {
			order = unicode.BigEndian
		}
		out, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().Bytes([]byte(text))
		if err != nil {
			panic(err)
		}
		return out
	case "gzip":
		w = gzip.NewWriter(&b)
	case "zstd":
		w, _ = zstd.NewWriter(&b, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<14))
	default:
		return []byte(text)
	}
	if _, err := w.Write([]byte(text)); err != nil {
		panic(err)
	}
	if err := w.Close(); err != nil {
		panic(err)
	}
	return b.Bytes()
}

// expected returns what must be read in every style: each operation's process, function and key,
// the value that it wrote, and the value that it read.
func expected(s *style, all []generatedEvent) (out []string) {
	for i := range all {
		e := &all[i]
		key, value := "", ""
		if s.keys != "none" {
			key = fmt.Sprint(e.key)
		}
		if e.kind == "invoke" {
			value = e.arg
		} else if e.kind == "ok" && roleOf(e.f) == roleNoArg {
			value = e.answer
		}
		if value == "" {
			value = "null"
		}
		out = append(out, fmt.Sprintf("%d %s %s %s %s", e.process, e.kind, e.f, key,
			strings.ReplaceAll(value, " ", ",")))
	}
	return out
}

func understood(h *history.History) (out []string) {
	for op := range h.Ops.All() {
		value := string(op.Value)
		if op.Type != history.Invoke && (op.Type != history.Ok || roleOf(op.F) != roleNoArg) {
			value = "null"
		}
		out = append(out, fmt.Sprintf("%v %v %s %s %s", op.Process, op.Type, op.F, op.Key, value))
	}
	return out
}

func TestAllStylesReadTheSame(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 7))
	n := 2_000
	if testing.Short() {
		n = 500
	}
	for i := range n {
		kind := []string{"register", "set", "counter", "mutex", "queue"}[rng.IntN(5)]
		all, s := randomEvents(rng, kind), randomStyle(rng, kind)
		file := s.write(rng, all)
		r, err := Read(bytes.NewReader(file), Options{})
		if err != nil {
			t.Fatalf("%d: %s, %+v: %v\n%.3000s", i, kind, s, err, file)
		}
		if diff := cmp.Diff(expected(&s, all), understood(r.History)); diff != "" {
			t.Fatalf("%d: %s, %+v (-want +got):\n%s\n%s", i, kind, s, diff, file)
		}
		times := []int64{}
		for op := range r.History.Ops.All() {
			times = append(times, int64(op.Time))
		}
		if !slices.IsSorted(times) {
			t.Fatalf("%d: %s, %+v: times %v, conflict %q", i, kind, s, times, r.Conflict)
		}
	}
}
