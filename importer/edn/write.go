// Package edn writes histories in Jepsen's formats: EDN, with one map per operation, and the text
// logs of 2014. Package importer reads them.
//
//	{:process 0, :type :invoke, :f :cas, :value [1 2], :index 4, :time 3021}
//	INFO  jepsen.util - 0	:invoke	:cas	[1 2]
//
// In these formats a failed operation did not happen, and a refused compare-and-set is also a
// failure. A read of nil means absent, never an arbitrary value. If a workload has many keys, the
// value of each operation is [key value].
package edn

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Write writes the operations of clients and of the nemesis as EDN, one per line, for Jepsen's
// tools. If an operation has a key, its value is [key value]. As in Jepsen, a refused
// compare-and-set becomes a failure, so the output does not say that it found another value.
// Operations on logs become the sends and polls of Jepsen's Kafka workload, which do not say where
// a read began.
func Write(w io.Writer, h *history.History) error { return write(w, h, appendOp) }

// WriteText writes a text log in Jepsen's format of 2014, which has neither times nor nodes. It is
// otherwise like [Write], except that an error replaces the value.
func WriteText(w io.Writer, h *history.History) error { return write(w, h, appendLine) }

// write writes each operation in Jepsen's conventions, using line to format it. The arguments of
// line are the buffer to append to, the line number, the operation, and whether its value is [key
// value].
func write(
	w io.Writer, h *history.History,
	line func(b []byte, n int, op *history.Op, keyed bool) ([]byte, error),
) error {
	out := bufio.NewWriterSize(w, 1<<16)
	keyed := false
	for op := range h.Ops.All() {
		keyed = keyed || op.Key != ""
	}
	isLog := h.Header.Model == "log"
	keyed = keyed && !isLog
	n := 0
	args := map[history.Process]json.RawMessage{}
	var b []byte
	for op := range h.Ops.All() {
		if op.Process == history.Observer {
			continue
		}
		if op.Type == history.Invoke {
			args[op.Process] = op.Value
		}
		if op.F == "cas" && op.Type == history.Ok {
			op.Type = casOutcome(op.Value)
			op.Value = args[op.Process]
		}
		if isLog && op.Process.IsClient() {
			op.F, op.Value = kafkaStep(&op, args[op.Process])
		}
		completesChange := op.Type != history.Invoke && op.F != "read" && op.F != "get"
		if op.Process.IsClient() && completesChange && len(op.Value) == 0 {
			op.Value = args[op.Process]
		}
		var err error
		if b, err = line(b[:0], n, &op, keyed && op.Process.IsClient()); err != nil {
			return fmt.Errorf("operation %d: %w", op.Index, err)
		}
		n++
		if _, err := out.Write(b); err != nil {
			return err
		}
	}
	return out.Flush()
}

// kafkaStep converts an operation on a log to a send or a poll of Jepsen's Kafka workload.
func kafkaStep(op *history.Op, argument json.RawMessage) (f string, value json.RawMessage) {
	var step []any
	switch {
	case op.F == "read" && op.Type == history.Ok:
		f, step = "poll", []any{":poll", map[string]any{op.Key: op.Value}}
	case op.F == "read":
		f, step = "poll", []any{":poll"}
	case op.Type == history.Ok:
		var response struct{ Offset *int64 }
		_ = json.Unmarshal(op.Value, &response) // the response need not have an offset
		f, step = "send", []any{":send", op.Key, []any{response.Offset, argument}}
	default:
		f, step = "send", []any{":send", op.Key, argument}
	}
	value, _ = json.Marshal([]any{step}) // its parts were read as JSON
	return f, value
}

// casOutcome returns the outcome of a compare-and-set with the given response.
func casOutcome(response json.RawMessage) history.Type {
	var res struct {
		Swapped bool `json:"swapped"`
	}
	if json.Unmarshal(response, &res) == nil && !res.Swapped {
		return history.Fail
	}
	return history.Ok
}

func appendOp(b []byte, index int, op *history.Op, keyed bool) ([]byte, error) {
	b = fmt.Appendf(b, "{:index %d, :process %s, :type :%s, :f :%s, :value ", index,
		processName(op), op.Type, op.F)
	b, err := appendValue(b, op, keyed)
	if err != nil {
		return nil, err
	}
	b = fmt.Appendf(b, ", :time %d", int64(op.Time))
	if op.Version != 0 {
		b = fmt.Appendf(b, ", :version %d", op.Version)
	}
	if op.Node != "" {
		b = appendText(append(b, ", :node "...), op.Node)
	}
	if op.Error != "" {
		b = appendText(append(b, ", :error "...), op.Error)
	}
	return append(b, "}\n"...), nil
}

// appendLine appends a line of a text log.
func appendLine(b []byte, _ int, op *history.Op, keyed bool) ([]byte, error) {
	b = fmt.Appendf(b, "INFO  jepsen.util - %s\t:%s\t:%s\t", processName(op), op.Type, op.F)
	if op.Error != "" && op.Type != history.Ok {
		word := strings.Map(func(c rune) rune {
			if isName(string(c)) {
				return c
			}
			return '-'
		}, op.Error)
		return append(b, ":"+word+"\n"...), nil
	}
	b, err := appendValue(b, op, keyed)
	return append(b, '\n'), err
}

// processName returns the process of op as a number or a keyword.
func processName(op *history.Op) string {
	if op.Process.IsClient() {
		return op.Process.String()
	}
	return ":" + op.Process.String()
}

// appendValue appends the value of op, or [key value].
func appendValue(b []byte, op *history.Op, keyed bool) ([]byte, error) {
	value, err := fromJSON(op.Value)
	if err != nil {
		return nil, err
	}
	if !keyed {
		return appendForm(b, value), nil
	}
	b = append(b, '[')
	if n, err := strconv.Atoi(op.Key); err == nil && strconv.Itoa(n) == op.Key {
		b = append(b, op.Key...) // only canonical integers stay unquoted: EDN would read 010 as 8
	} else {
		b = appendForm(b, op.Key)
	}
	return append(appendForm(append(b, ' '), value), ']'), nil
}

func fromJSON(raw json.RawMessage) (v any, err error) {
	if len(raw) == 0 {
		return nil, nil
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	err = dec.Decode(&v)
	return v, err
}

// appendForm appends a JSON value as EDN.
func appendForm(b []byte, v any) []byte {
	switch v := v.(type) {
	case nil:
		return append(b, "nil"...)
	case bool:
		return strconv.AppendBool(b, v)
	case json.Number:
		return append(b, v.String()...)
	case string:
		if name, ok := strings.CutPrefix(v, ":"); ok && isName(name) {
			return append(b, v...)
		}
		return appendText(b, v)
	case []any:
		b = append(b, '[')
		for i := range v {
			if i > 0 {
				b = append(b, ' ')
			}
			b = appendForm(b, v[i])
		}
		return append(b, ']')
	case map[string]any:
		b = append(b, '{')
		for i, name := range slices.Sorted(maps.Keys(v)) {
			if i > 0 {
				b = append(b, ", "...)
			}
			if isName(name) {
				b = append(append(b, ':'), name...)
			} else {
				b = appendText(b, name)
			}
			b = appendForm(append(b, ' '), v[name])
		}
		return append(b, '}')
	}
	return b
}

// isName reports whether s can be the name of a keyword.
func isName(s string) bool {
	for _, c := range s {
		if c <= ' ' || c > '~' || strings.ContainsRune(",;{}[]()\"\\:#", c) {
			return false
		}
	}
	return s != ""
}

// appendText appends s as an EDN string.
func appendText(b []byte, s string) []byte {
	b = append(b, '"')
	for _, c := range s {
		switch {
		case c == '"' || c == '\\':
			b = append(b, '\\', byte(c))
		case c == '\n':
			b = append(b, `\n`...)
		case c < ' ':
			b = fmt.Appendf(b, `\u%04x`, c)
		default:
			b = append(b, string(c)...)
		}
	}
	return append(b, '"')
}
