package trace_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// putLog is the trace of a node that applied these puts and cas, "put k 1" or "cas k 1 2", from
// index 1 on, in term 1. The digest is the number of the entry.
func putLog(node string, entries ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, `{"seq":1,"node":%q,"ev":"start"}`+"\n", node)
	for i, e := range entries {
		w := append(strings.Fields(e), "")
		fields := fmt.Sprintf(`"op":"put","key":%q,"value":%q`, w[1], w[2])
		if w[0] == "cas" {
			fields = fmt.Sprintf(`"op":"cas","key":%q,"old":%q,"value":%q`, w[1], w[2], w[3])
		}
		fmt.Fprintf(&b, `{"seq":%d,"node":%q,"ev":"apply","term":1,"index":%d,"digest":"%d",%s}`+"\n",
			i+2, node, i+1, i+1, fields)
	}
	return b.String()
}

// sequence builds a history of sequential operations from lines such as "write k 1 ok".
func sequence(lines ...string) *history.History {
	h := &history.History{}
	add := func(op history.Op, typ history.Type, value string) {
		op.Type, op.Index, op.Time = typ, int64(h.Ops.Len()), time.Duration(h.Ops.Len()+1)
		op.Value = []byte(value)
		h.Ops.Append(op)
	}
	types := map[string]history.Type{"ok": history.Ok, "fail": history.Fail, "info": history.Info}
	for i, l := range lines {
		w := strings.Fields(l)
		op := history.Op{Process: history.Process(i), F: w[0], Key: w[1], Node: "n1"}
		argument, response := w[2], ""
		switch w[0] {
		case "read":
			argument, response = "", w[2]
		case "cas":
			response = w[4]
		}
		add(op, history.Invoke, argument)
		add(op, types[w[3]], response)
	}
	return h
}

// plain returns the effects of reads, writes and compare-and-sets whose values are stored verbatim.
func plain(begin, end *history.Op, how history.Type) ([]check.Effect, bool) {
	text := func(s string) check.Text {
		return check.Text{Key: begin.Key, Text: strings.TrimPrefix(s, "null")}
	}
	made := func(s string, how history.Type) check.Effect {
		return check.Effect{Made: []check.Change{{Text: text(s)}}, Outcome: how}
	}
	switch begin.F {
	case "read":
		if how != history.Ok {
			return nil, true
		}
		return []check.Effect{{Saw: []check.Text{text(string(end.Value))}}}, true
	case "write":
		return []check.Effect{made(string(begin.Value), how)}, true
	case "take":
		d := made(string(begin.Value), how)
		d.Made[0].How = check.Took
		return []check.Effect{d}, true
	case "cas":
		old, new, _ := strings.Cut(string(begin.Value), ",")
		d := made(new, how)
		if how == history.Ok && string(end.Value) != "swapped" {
			d.Outcome = history.Fail
			return []check.Effect{d, {Saw: []check.Text{text(string(end.Value))}}}, true
		}
		d.Saw = []check.Text{text(old)}
		return []check.Effect{d}, true
	}
	return nil, false
}

func TestReexecutionComparesEveryResponseWithTheLog(t *testing.T) {
	log := []string{"put k 1", "put k 2", "cas k 2 3", "cas k 2 4", "put j 9"}
	for _, c := range []struct {
		name  string
		log   []string
		ops   []string
		class string // "" for none
	}{
		{"a valid run", log, []string{"read k null ok", "write k 1 ok", "read k 1 ok",
			"write k 2 info", "read k 2 ok", "cas k 2,3 ok swapped", "cas k 2,4 ok 3", "write j 9 ok",
			"read k 3 ok"}, ""},
		{"an indeterminate write is absent", log, []string{"write k 7 info", "write j 9 ok"}, ""},
		{"a failed write is absent", log, []string{"write k 7 fail", "write j 9 ok"}, ""},
		{"the trace ends before the history", log, []string{"write j 9 ok", "write k 7 ok",
			"read k 7 ok"}, ""},
		{"a key is emptied after the trace ends", log, []string{"read k 3 ok", "take k 3 ok",
			"read k null ok"}, ""},
		{"a key is empty when all was taken", []string{"put k 1", "put k "}, []string{"write k 1 ok",
			"take k 1 ok", "read k null ok"}, ""},
		{"an acknowledged write is lost", log, []string{"write k 7 ok", "write j 9 ok"},
			"acknowledged but not in the log"},
		{"a failed write is in the log", log, []string{"write k 1 fail"}, "failed but in the log"},
		{"a write is in the log twice", append([]string{"put j 9"}, log...),
			[]string{"write j 9 ok"}, "executed twice"},
		{"a write is in the log as often as it was sent", append([]string{"put j 9"}, log...),
			[]string{"write j 9 ok", "write j 9 info"}, ""},
		{"a write is acknowledged twice", log, []string{"write j 9 ok", "write j 9 ok"},
			"answered twice"},
		{"a read is stale", log, []string{"write k 1 ok", "write k 2 ok", "read k 1 ok"},
			"stale read"},
		{"a read of another key proves a read stale", log, []string{"read j 9 ok", "read k 2 ok"},
			"stale read"},
		{"absence is stale", log, []string{"write k 1 ok", "read k null ok"}, "stale read"},
		{"a read saw what was never written", log, []string{"read k 8 ok"}, "phantom value"},
		{"a read saw what a cas did not put there", log, []string{"read k 4 ok"}, "phantom value"},
		{"a cas says that it swapped and did not", log,
			[]string{"cas k 2,4 ok swapped", "write j 9 ok"}, "acknowledged but not in the log"},
		{"a cas says that it did not swap and did", log, []string{"cas k 2,3 ok 2"},
			"failed but in the log"},
		{"a cas swapped something else", log, []string{"cas k 1,3 ok swapped"},
			"another answer than the log's"},
		{"two writes are in the wrong order", log, []string{"write k 2 ok", "write k 1 ok"},
			"against real time"},
		{"a write was seen before it began", log, []string{"read k 2 ok", "write k 2 info"},
			"against real time"},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := traceInput(map[string]string{"n1": putLog("n1", c.log[:2]...),
				"n2": putLog("n2", c.log...)})
			in.History = sequence(c.ops...)
			r := check.Reexecution(plain).Check(t.Context(), in)
			switch {
			case c.class == "" && r.Validity != check.Valid:
				t.Errorf("%s: %s", r.Validity, r.Reason)
			case c.class != "" && (r.Validity != check.Invalid || r.Findings[0].Class != c.class):
				t.Errorf("%s, %+v; want %q", r.Validity, r.Findings, c.class)
			}
		})
	}
}

// TestModelMatchesTheStore checks the value of k after executing a log.
func TestModelMatchesTheStore(t *testing.T) {
	for _, c := range []struct {
		name string
		log  []string // fields of entries, without the quotes of their names
		want string
	}{
		{"append and increment", []string{`op:"append",key:"k",value:"1"`,
			`op:"increment",key:"k",delta:-3`, `op:"append",key:"k",value:"x"`,
			`op:"increment",key:"k",delta:1`}, "-2x"},
		{"delete", []string{`op:"put",key:"k",value:"1"`, `op:"delete",key:"k"`,
			`op:"cas",key:"k",old:"",value:"2"`, `op:"cas",key:"k",value:"3"`}, "3"},
		{"a transaction by version", []string{`op:"put",key:"k",value:"1"`,
			`op:"txn",txn:{compare:[{key:"k",version:1},{key:"j",exists:false}],` +
				`then:[{op:"append",key:"k",value:"2"},{op:"append",key:"k",value:"3"}],else:[]}`,
			`op:"txn",txn:{compare:[{key:"k",version:1}],then:[],` +
				`else:[{op:"append",key:"k",value:"4"}]}`}, "1234"},
		{"a transaction with a part that fails", []string{`op:"put",key:"j",value:"x"`,
			`op:"txn",txn:{compare:[{key:"j",value:"x"}],then:[{op:"put",key:"k",value:"2"},` +
				`{op:"increment",key:"j",delta:1}],else:[]}`}, ""},
		{"a duplicate request", []string{`op:"open_session"`,
			`op:"append",key:"k",value:"1",session:1,request:1,ack:1`,
			`op:"append",key:"k",value:"1",session:1,request:1,ack:1`,
			`op:"append",key:"k",value:"2",session:1,request:2,ack:2`,
			`op:"append",key:"k",value:"1",session:1,request:1,ack:1`}, "12"},
		{"a request of a closed session", []string{`op:"open_session"`, `op:"close_session",session:1`,
			`op:"append",key:"k",value:"1",session:1,request:1`}, ""},
	} {
		var b strings.Builder
		for i, e := range c.log {
			fields := regexp.MustCompile(`(\w+):`).ReplaceAllString(e, `"$1":`)
			fmt.Fprintf(&b, `{"seq":%d,"node":"n1","ev":"apply","term":1,"index":%d,%s}`+"\n", i+1, i+1,
				fields)
		}
		all := readTraces(t, traceInput(map[string]string{"n1": b.String()}))
		got, err := all.TextAfterReplay("k")
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		} else if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestUnsupportedReexecutionIsNotObservable(t *testing.T) {
	whole := putLog("n1", "put k 1", "put k 2")
	for name, c := range map[string]struct{ log, op string }{
		"a hole":             {strings.Replace(whole, `"index":1`, `"index":3`, 1), "write k 2 ok"},
		"another operation":  {whole, "append k 2 ok"},
		"another command":    {strings.Replace(whole, `"put"`, `"other"`, 1), "write k 2 ok"},
		"a txn without body": {strings.Replace(whole, `"put"`, `"txn"`, 1), "write k 2 ok"},
		"a missing delta":    {strings.Replace(whole, `"put"`, `"increment"`, 1), "write k 2 ok"},
		"no applied entries": {events("n1", "start"), "write k 2 ok"},
	} {
		in := traceInput(map[string]string{"n1": c.log})
		in.History = sequence(c.op)
		r := check.Reexecution(plain).Check(t.Context(), in)
		if r.Validity != check.NotObservable || r.Reason == "" {
			t.Errorf("%s: %s, %q", name, r.Validity, r.Reason)
		}
	}
}

func BenchmarkReexecution(b *testing.B) {
	var log strings.Builder
	const n = 1_000_000
	log.WriteString(`{"seq":1,"node":"n1","ev":"start"}` + "\n")
	for i := range n {
		fmt.Fprintf(&log, `{"seq":%d,"node":"n1","ev":"apply","term":1,"index":%d,"digest":"1",`+
			`"op":"put","key":"k%d","value":"%d"}`+"\n", i+2, i+1, i%20, i)
	}
	dir := fstest.MapFS{"nodes/n1.log": {Data: []byte(log.String())}}
	for b.Loop() {
		in := &check.Input{History: sequence("write k0 0 ok"), Dir: dir} // an Input caches the traces
		in.Promises.Nodes = []string{"n1"}
		if r := check.Reexecution(plain).Check(b.Context(), in); r.Validity != check.Valid {
			b.Fatal(r.Reason)
		}
	}
}
