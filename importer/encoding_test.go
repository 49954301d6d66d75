package importer

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

// linesOfFormats holds the text above the operations, and a write whose value is VALUE.
var linesOfFormats = map[string]struct{ head, write string }{
	"JSON":   {"\n", `{"op":"put","key":"k","value":"VALUE","start":1,"end":2}` + "\n"},
	"EDN":    {"\n", `{:op :put :key "k" :value "VALUE" :start 1 :end 2}` + "\n"},
	"CSV":    {"op,key,value,start,end\n", "put,k,VALUE,1,2\n"},
	"logfmt": {"\n", "op=put key=k start=1 value=VALUE end=2\n"},
	"YAML":   {"---\n", "- {op: put, key: k, value: VALUE, start: 1, end: 2}\n"},
	"Jepsen": {"\n", "INFO jepsen.util - nemesis\t:info\t:write\t\"VALUE\"\n"},
}

func TestInvalidBytesAreRefusedOnAnyLine(t *testing.T) {
	for name, f := range linesOfFormats {
		for before, want := range map[int]string{0: "line 2: ", 5000: "line 5002: "} {
			file := f.head + strings.Repeat(f.write, before) +
				strings.Replace(f.write, "VALUE", "B\xfcro", 1) + f.write
			_, err := Read(strings.NewReader(file), Options{})
			if err == nil || !strings.HasPrefix(err.Error(), want+"this is not UTF-8") {
				t.Errorf("%s: got %v, want %sthis is not UTF-8", name, err, want)
			}
		}
	}
}

func TestHalfOfASurrogatePairIsRefused(t *testing.T) {
	for _, value := range []string{`\udc80`, `\udc80\udc81`, `\ud83d\u0041`} {
		file := strings.Replace(linesOfFormats["JSON"].write, "VALUE", value, 1)
		_, err := Read(strings.NewReader(file), Options{})
		if err == nil || !strings.Contains(err.Error(), value[:6]+" is half of a surrogate pair") {
			t.Errorf("%s: got %v", value, err)
		}
	}
}

func TestAFileThatEndsInsideACharacterIsTruncated(t *testing.T) {
	const own = `{"format":"` + history.Format + `","version":1}` + "\n"
	write := linesOfFormats["JSON"].write
	for file, wantOps := range map[string]int{
		write + `{"op":"put","value":"` + "\xe2\x82": 2,
		own + `{"value":"` + "\xe2\x82":              0,
		own + "\x00\x00\x00\x00":                     0, // as after a power failure
	} {
		r, err := Read(strings.NewReader(file), Options{})
		if err != nil {
			t.Errorf("%q: %v", file, err)
		} else if h := r.History; h.Complete || h.Ops.Len() != wantOps {
			t.Errorf("%q: got %d operations, complete: %v", file, h.Ops.Len(), h.Complete)
		}
	}
}
