package runreport

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestStructuredLogLinesAreSplit(t *testing.T) {
	for line, want := range map[string]logRecord{
		`{"ts":1.5,"level":"WARNING","msg":"a\"b","z":18446744073709551615,"a":{"b":1},"n":null}`: {
			"1.5", "warn", `a"b`,
			[]logField{{"z", "18446744073709551615"}, {"a", `{"b":1}`}, {"n", "null"}}},
		`time=noon level=error msg="no \"disk\"" ts=7 err=`: {
			"noon", "error", `no "disk"`, []logField{{"ts", "7"}, {"err", `""`}}},
		`{"level":"fatal","msg":"no","stack":"a…`: {
			"", "fatal", "no", []logField{{"rest", `"stack":"a…`}}},
		`msg=compacted level=3`:             {"", "", "compacted", []logField{{"level", "3"}}},
		`{"seq":1,"t":5000000,"ev":"send"}`: {"start+0.005", "", "send", []logField{{"seq", "1"}}},
	} {
		if diff := cmp.Diff(parseLogLine(line), want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", line, diff)
		}
	}
}

func TestOtherLogLinesStayAsTheyAre(t *testing.T) {
	for line, level := range map[string]string{
		`{"msg":"cut`: "", `{"a":1} more`: "", "a=1 and more": "", "no error so far": "", "{}": "",
		"12:00 UTC [warn] raft: slow": "warn", "E0102 15:04:05 x.go:1] lost": "error",
		"panic: boom": "fatal", "12:00 INFO got ERROR": "info",
	} {
		if diff := cmp.Diff(parseLogLine(line), logRecord{Level: level, Message: line}); diff != "" {
			t.Errorf("%s (-got +want):\n%s", line, diff)
		}
	}
}

func TestReadableLogLine(t *testing.T) {
	for line, want := range map[string]string{
		`{"ts":1,"level":"warn","msg":"slow","took":"2s"}`: "warn  slow  took=2s",
		"panic: boom":            "panic: boom",
		`level=error msg="a\nb"`: `error a\nb`,
	} {
		if got := readableLogLine(line); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func FuzzParseLogLine(f *testing.F) {
	f.Add(`{"level":"info","msg":"a","b":[1]}`)
	f.Add(`level=warn msg="a b" c=`)
	f.Fuzz(func(t *testing.T, line string) {
		if level := parseLogLine(line).Level; level != levelOf(level) {
			t.Errorf("got the level %q", level)
		}
	})
}
