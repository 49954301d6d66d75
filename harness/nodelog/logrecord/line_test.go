package logrecord

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestStructuredLogLinesAreSplit(t *testing.T) {
	for line, want := range map[string]Line{
		`{"ts":1.5,"level":"WARNING","msg":"a\"b","z":18446744073709551615,"a":{"b":1},"n":null}`: {
			"1.5", "warn", `a"b`,
			[]Field{{"z", "18446744073709551615"}, {"a", `{"b":1}`}, {"n", "null"}}},
		`time=noon level=error msg="no \"disk\"" ts=7 err=`: {
			"noon", "error", `no "disk"`, []Field{{"ts", "7"}, {"err", `""`}}},
		`{"level":"fatal","msg":"no","stack":"a…`: {
			"", "fatal", "no", []Field{{"rest", `"stack":"a…`}}},
		`{"s":"E","msg":"a"}`:               {"", Error, "a", nil},
		`msg=compacted level=3`:             {"", "", "compacted", []Field{{"level", "3"}}},
		`{"seq":1,"t":5000000,"ev":"send"}`: {"start+0.005", "", "send", []Field{{"seq", "1"}}},
	} {
		if diff := cmp.Diff(Parse(line), want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", line, diff)
		}
	}
}

func TestOtherLogLinesStayAsTheyAre(t *testing.T) {
	for line, level := range map[string]Level{
		`{"msg":"cut`: "", `{"a":1} more`: "", "a=1 and more": "", "no error so far": "", "{}": "",
		"12:00 UTC [warn] raft: slow": "warn", "E0102 15:04:05 x.go:1] lost": "error",
		"panic: boom": "fatal", "12:00 INFO got ERROR": "info",
		"2026-01-02 03:04:05.678 E | wal: no space": Error, "03:04:05.678+00:00 [erro] <0.9.0> a": Error,
		"2026.01.02 03:04:05.678 [ 7 ] {} <Error> Keeper: a": Error, "03:04:05 SEVER [Log] a": Error,
		"ERRO[0003] a": Error, "2026-01-02T03:04:05Z\terror\ta.go:1\tb": Error,
		"2026-01-02T03:04:05+00:00 error: a": Error, "03:04:05 [raft] [critical] a": Fatal,
		"03:04:05 <Information> Error count": Info, "plan [c] of 2 E nodes": "",
	} {
		if diff := cmp.Diff(Parse(line), Line{Level: level, Message: line}); diff != "" {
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
		if got := Readable(line); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func FuzzParseLogLine(f *testing.F) {
	f.Add(`{"level":"info","msg":"a","b":[1]}`)
	f.Add(`level=warn msg="a b" c=`)
	f.Fuzz(func(t *testing.T, line string) {
		if level := Parse(line).Level; level != levelOf(string(level)) {
			t.Errorf("got the level %q", level)
		}
	})
}

func FuzzWhyExited(f *testing.F) {
	files, err := filepath.Glob("testdata/output/*.txt")
	if err != nil || len(files) == 0 {
		f.Fatalf("got %d files, %v", len(files), err)
	}
	for _, file := range files {
		log, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(log), AbortedCode)
	}
	f.Fuzz(func(t *testing.T, log string, code int) {
		lines := strings.Split(log, "\n")
		why, index := WhyExited(lines, code)
		if why != nil && (why.Message == "" || index >= len(lines)) {
			t.Errorf("got %+v at line %d of %d", why, index, len(lines))
		}
	})
}
