package run

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestSecretsAreFoundHoweverTheyAreWritten(t *testing.T) {
	const secret = `p4ss"wörd&/+`
	f := newSecretFilter(secret)
	quoted, _ := json.Marshal(secret)
	for _, text := range []string{
		secret, string(quoted), url.QueryEscape(secret), url.PathEscape(secret),
		`p4ss\"w\u00F6rd&\/+`, `p4ss\\\"wörd\\u0026/+`, `p4ss"w\xc3\xb6rd&/+`, "p4ss%22w%c3%b6rd%26/+",
		html.EscapeString(secret), base64.RawURLEncoding.EncodeToString([]byte("a:" + secret)),
		base64.StdEncoding.EncodeToString([]byte(secret)),
		base64.StdEncoding.EncodeToString([]byte("a:" + secret)),
		base64.StdEncoding.EncodeToString([]byte("bob:" + secret + "!")),
		base64.StdEncoding.EncodeToString([]byte("user:" + secret)),
	} {
		if got := f.Text("before " + text + " after"); !strings.Contains(got, config.Hidden) ||
			!strings.HasPrefix(got, "before ") || !strings.HasSuffix(got, " after") {
			t.Errorf("%s became %s", text, got)
		}
	}
	err := f.redactError(fmt.Errorf("ask with %s: %w", secret, io.ErrUnexpectedEOF))
	if err.Error() != "ask with [secret]: unexpected EOF" || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("the error became %v", err)
	}
}

func TestNoCutLeavesAPartOfASecret(t *testing.T) {
	const secret = `Zq7<hé/W9=xK2&mVb81`
	f, chars, filler := newSecretFilter(secret, "W9=x"), []rune(secret), strings.Repeat(".", 100)
	for n := 4; n <= len(chars); n++ {
		head, tail := string(chars[:n]), string(chars[len(chars)-n:])
		for _, format := range []string{"status 500: %q", "it said: %s", "%s: timeout"} {
			for text, want := range map[string]string{
				filler + head:                  filler + config.Hidden,
				filler + url.QueryEscape(head): filler + config.Hidden,
				tail + filler:                  config.Hidden + filler,
			} {
				if got, want := f.Text(fmt.Sprintf(format, text)), fmt.Sprintf(format, want); got != want {
					t.Errorf("%s: got %s, want %s", text, got, want)
				}
			}
		}
	}
}

func TestOutputLosesTheLinesOfASecretButNotItsWords(t *testing.T) {
	f := newSecretFilter("{\r\n  first-line\r\n  second-line\r\n}", "snapshot-password")
	for line, want := range map[string]string{
		"12:00 second-line\n": "12:00 [secret]\n",
		`{"ev":"snapshot"}`:   `{"ev":"snapshot"}`,
	} {
		if got := string(f.Bytes([]byte(line))); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

type kept struct{ ops []history.Op }

func (k *kept) Append(op history.Op) error { k.ops = append(k.ops, op); return nil }
func (*kept) Flush() error                 { return nil }

func TestHistoryRedactsSecretsButKeepsValues(t *testing.T) {
	var got kept
	rec := newSecretFilter("1234", `s3cr\`).wrapRecorder(&got)
	for _, op := range []history.Op{
		{Process: 1, Type: history.Invoke, Value: json.RawMessage(`"1234"`)},
		{Process: 2, Type: history.Ok, Value: json.RawMessage(`["is s3cr\\" ,"1234"]`)},
		{Process: 2, Type: history.Invoke, Value: json.RawMessage(`"s3cr\\"`)},
		{Process: 1, Value: json.RawMessage(`"1234"`), Error: "refused 1234"},
		{Process: history.Observer, Value: json.RawMessage(`{"lines":["is 1234"],"1234":51234}`)},
	} {
		if err := rec.Append(op); err != nil {
			t.Fatal(err)
		}
	}
	want := []history.Op{
		{Process: 1, Type: history.Invoke, Value: json.RawMessage(`"1234"`)},
		{Process: 2, Type: history.Ok, Value: json.RawMessage(`["is [secret]" ,"1234"]`)},
		{Process: 2, Type: history.Invoke, Value: json.RawMessage(`"[secret]"`)},
		{Process: 1, Value: json.RawMessage(`"1234"`), Error: "refused [secret]"},
		{Process: history.Observer, Value: json.RawMessage(`{"lines":["is [secret]"],"1234":51234}`)},
	}
	if d := cmp.Diff(want, got.ops); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

func TestWhatALoginKeepsChangesNothingThatCheckersRead(t *testing.T) {
	var got kept
	f := newSecretFilter()
	rec := f.wrapRecorder(&got)
	want := []history.Op{
		{Process: 1, Type: history.Invoke, Value: json.RawMessage(`"1234"`)},
		{Process: 2, Type: history.Ok, Value: json.RawMessage(`"1234"`)},
		{Process: history.Observer, Value: json.RawMessage(`{"role":"leader","term":1}`)},
		{Process: 2, Type: history.Info, Error: "status 500: 1 error"},
		{Process: 2, Type: history.Info, Error: history.Unreadable("no value")},
		{Process: 2, Type: history.Info, Error: history.OwnTrouble("no client")},
	}
	for _, op := range want {
		if err := rec.Append(op); err != nil {
			t.Fatal(err)
		}
		for _, value := range []string{"1", "1234", "leader", "status", "answer", "itself"} {
			f.learned.Add(value) // after the first write
		}
	}
	if d := cmp.Diff(want, got.ops); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

func TestALineThatWasCutInATokenLosesItsBeginning(t *testing.T) {
	var got kept
	f := newSecretFilter()
	f.learned.Add("9f1f9dce319c+/4700a1b2c3d4")
	for _, name := range []string{history.LastWords, "alarm"} {
		for _, cut := range []string{"s=9f1f9dce319c+/47",
			"YWIva3YvazE5P3M9OWYxZjlkY2UzMTljJTJCJTJGNDcwMG"} { // escaped for a URL, and in Base64
			err := f.wrapRecorder(&got).Append(history.Op{Process: history.Observer, F: name,
				Value: json.RawMessage(`{"lines":["` + cut + `…"]}`)})
			value := string(got.ops[len(got.ops)-1].Value)
			if err != nil || strings.Contains(value, "9dce") || strings.Contains(value, "ZjlkY2Uz") {
				t.Errorf("%s: got %s, %v; want no part of the token", name, value, err)
			}
		}
	}
}

func TestLogsLoseTokensThatWereLearnedLater(t *testing.T) {
	dir, f := t.TempDir(), newSecretFilter()
	path := filepath.Join(dir, "n1.log")
	const log = "up\nissued Zq81xPw7nK, ok\npin tiger ok\nlast Zq81xPw7nK"
	if err := os.WriteFile(path, []byte(log), 0o644); err != nil {
		t.Fatal(err)
	}
	f.learned.Add("Zq81xPw7nK")
	f.learned.Add("tiger")
	if err := f.cleanLogs(dir); err != nil {
		t.Fatal(err)
	}
	const want = "up\nissued [secret], ok  \npin *** ok  \nlast [secret]  "
	if got, err := os.ReadFile(path); string(got) != want {
		t.Errorf("the log is %q (%v)", got, err)
	}
}
