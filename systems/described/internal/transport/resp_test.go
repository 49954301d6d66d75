package transport

import (
	"bufio"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// firstReply returns the first reply in text, and its length. It reads with a small buffer.
func firstReply(text string) (Response, int, error) {
	source := strings.NewReader(text)
	in := bufio.NewReaderSize(source, 16)
	a, err := readReply(in)
	return a, len(text) - source.Len() - in.Buffered(), err
}

func FuzzReadReply(f *testing.F) {
	for _, seed := range []string{
		"+OK\r\n+next\r\n", "-MOVED 3999 127.0.0.1:6381\r\n", ":0\r\n", "$-1\r\n", "$2\r\n\r\n\r\n",
		"*2\r\n*1\r\n-ERR\r\n$0\r\n\r\n", "$9223372036854775807\r\n", "*1048577\r\n", "_\r\n",
		strings.Repeat("*1\r\n", maxDepth+1),
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		line := strings.ReplaceAll(text, "\n", "")
		for reply, want := range map[string]string{
			fmt.Sprintf("$%d\r\n%s\r\n", len(text), text): text, "+" + line + "\r\n": line,
		} {
			if a, _, err := firstReply(reply); err != nil || string(a.Body) != want {
				t.Fatalf("%q: got %q, %v", reply, a.Body, err)
			}
		}
		a, n, err := firstReply(text)
		if sut.Definite(err) {
			t.Fatalf("the error is definite: %v", err)
		}
		if err != nil {
			return
		}
		if !json.Valid(a.JSON) || a.Error != (a.Status != 0) || a.Null != (string(a.JSON) == "null") {
			t.Errorf("the answer contradicts itself: %+v", a)
		}
		if alone, _, err := firstReply(text[:n]); err != nil || !cmp.Equal(alone, a) {
			t.Errorf("without what follows it: got %+v, %v, want %+v", alone, err, a)
		}
		for _, cut := range []int{n / 2, n - 2, n - 1} {
			if _, _, err := firstReply(text[:cut]); err == nil || sut.IsUnreadable(err) {
				t.Errorf("%q, which is cut short: got %v", text[:cut], err)
			}
		}
	})
}
