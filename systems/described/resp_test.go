package described

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

const respFile = `
name: store
port: 80
get:
  resp: [GET, "{{.Key}}"]
  answers: [{when: "{{.Null}}", is: absent}, {is: ok}]
put:
  resp: [SET, "{{.Key}}", "{{.Value}}"]
  answers: [{is: ok}]
cas:
  before:
    - {resp: [WATCH, "{{.Key}}"], prepares: true, answers: [{is: ok}]}
    - resp: [GET, "{{.Key}}"]
      prepares: true
      answers: [{when: "{{eq .Body .Old}}", is: ok}, {is: other}]
      value: "{{.Body}}"
    - {resp: [MULTI], prepares: true, answers: [{is: ok}]}
    - {resp: [SET, "{{.Key}}", "{{.New}}"], prepares: true, answers: [{is: ok}]}
  resp: [EXEC]
  answers: [{when: "{{.Null}}", is: fail}, {is: ok}]
errors: [{status: [-1], when: '{{hasPrefix .Body "NOLEADER"}}', is: fail}]
`

// serveRESP serves the commands of a client with reply. An empty reply closes the connection. The
// function returns the commands so far, with "connect" for each connection.
func serveRESP(t *testing.T, s *System, reply func(command string) string) (sut.KV, func() string) {
	t.Helper()
	var mu sync.Mutex
	var log []string
	record := func(line string) {
		mu.Lock()
		defer mu.Unlock()
		log = append(log, line)
	}
	addr := listen(t, func(conn net.Conn) {
		record("connect")
		for in := bufio.NewReader(conn); ; {
			var count, size int
			if _, err := fmt.Fscanf(in, "*%d\r\n", &count); err != nil {
				return
			}
			var args []string
			for range count {
				_, _ = fmt.Fscanf(in, "$%d\r\n", &size)
				arg := make([]byte, size+2)
				_, _ = io.ReadFull(in, arg)
				args = append(args, string(arg[:size]))
			}
			record(strings.Join(args, " "))
			answer := reply(strings.Join(args, " "))
			if _, _ = io.WriteString(conn, answer); answer == "" {
				return
			}
		}
	})
	return dial(t, s, nodeAt(s, addr)), func() string {
		mu.Lock()
		defer mu.Unlock()
		return strings.Join(log, ",")
	}
}

func TestRESPRepliesFollowTheRules(t *testing.T) {
	for reply, want := range map[string]string{
		"$4\r\na\r\nb\r\n":            "=a\r\nb",
		"$0\r\n\r\n":                  "=",
		":17\r\n":                     "=17",
		"+OK\r\n":                     "=OK",
		"*3\r\n+a\r\n:1\r\n$-1\r\n":   `=["a",1,null]`,
		"$-1\r\n":                     "absent",
		"-NOLEADER yet\r\n":           "fail",
		"-TIMEOUT\r\n":                "unknown",
		"*1\r\n-NOLEADER\r\n":         "unknown",
		"":                            "unknown",
		"HTTP/1.1 400\r\n":            "unknown",
		"$1\r\nabc\r\n":               "unknown",
		"$9223372036854775807\r\n":    "unknown",
		"*9223372036854775807\r\n":    "unknown",
		strings.Repeat("*1\r\n", 100): "unknown",
	} {
		kv, log := serveRESP(t, open(t, respFile, nil), func(string) string { return reply })
		if v, err := kv.Get(t.Context(), "k"); describeGet(v, err) != want || log() != "connect,GET k" {
			t.Errorf("%q: got %v, %v after %q, want %q after one command", reply, v, err, log(), want)
		}
	}
}

func TestRESPNullIsNotAValue(t *testing.T) {
	s := open(t, strings.Replace(respFile, `{when: "{{.Null}}", is: absent}, `, "", 1), nil)
	kv, _ := serveRESP(t, s, func(string) string { return "$-1\r\n" })
	if v, err := kv.Get(t.Context(), "k"); !sut.IsUnreadable(err) {
		t.Errorf("got %v, %v, want an unreadable answer", v, err)
	}
}

func TestLateRESPReplyIsNotTakenForTheNext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	late := make(chan struct{})
	kv, log := serveRESP(t, open(t, respFile, nil), func(command string) string {
		if command == "GET k" {
			return "+17\r\n"
		}
		cancel()
		<-late
		return "+OK\r\n"
	})
	if err := kv.Put(ctx, "k", ""); !errors.Is(err, context.Canceled) || sut.Definite(err) {
		t.Errorf("got %v, want an indefinite error", err)
	}
	close(late)
	v, err := kv.Get(t.Context(), "k")
	if want := "connect,SET k ,connect,GET k"; v.Data != "17" || log() != want {
		t.Errorf("got %v, %v after %q, want 17 after %q", v, err, log(), want)
	}
}

func TestSequenceFailsOnlyIfNothingCanHaveHappened(t *testing.T) {
	all := []string{"WATCH k", "GET k", "MULTI", "SET k 2", "EXEC"}
	changing := strings.Replace(respFile, "prepares: true, ", "", 1) // WATCH counts as a change
	for _, c := range []struct {
		name, file, last, reply string
		want                    sysfile.Meaning
	}{
		{"all succeed", respFile, "EXEC", "*1\r\n+OK\r\n", sysfile.MeansOK},
		{"the read finds another value", respFile, "GET k", "+7\r\n", sysfile.MeansMismatch},
		{"a preparation gets no answer", respFile, "MULTI", "", sysfile.MeansFail},
		{"the last request is refused", respFile, "EXEC", "*-1\r\n", sysfile.MeansFail},
		{"the last request gets no answer", respFile, "EXEC", "", sysfile.MeansUnknown},
		{"a first change is refused", changing, "WATCH k", "-NOLEADER\r\n", sysfile.MeansFail},
		{"a first change gets no answer", changing, "WATCH k", "", sysfile.MeansUnknown},
		{"a refusal after a change", changing, "EXEC", "*-1\r\n", sysfile.MeansUnknown},
		{"no answer to a preparation after a change", changing, "MULTI", "", sysfile.MeansUnknown},
		{"another value after a change", changing, "GET k", "+7\r\n", sysfile.MeansUnknown},
	} {
		kv, log := serveRESP(t, open(t, c.file, nil), func(command string) string {
			if command == c.last {
				return c.reply
			}
			return "+1\r\n"
		})
		result, err := kv.CAS(t.Context(), "k", "1", "2")
		got := sysfile.MeaningOfError(err)
		if result.Found != nil && result.Found.Data == "7" {
			got = sysfile.MeansMismatch
		}
		// An operation that ends early must leave no WATCH or MULTI to the next operation.
		want := "connect," + strings.Join(all[:slices.Index(all, c.last)+1], ",")
		if c.want != sysfile.MeansOK {
			want += ",connect"
		}
		_, _ = kv.Get(t.Context(), "next")
		if want += ",GET next"; got != c.want || result.Swapped != (got == sysfile.MeansOK) ||
			log() != want {
			t.Errorf("%s: got %s (%v) after %q, want %s after %q", c.name, got, err, log(), c.want, want)
		}
	}
}

func TestUnansweredPreparationIsNotARefusal(t *testing.T) {
	s := open(t, "serves: leader"+strings.Replace(respFile, "get:",
		"get:\n  before: {resp: AUTH, prepares: true, answers: [{is: ok}]}", 1), nil)
	s.monitor.passedProbe["n2"] = true
	for reply, serves := range map[string]bool{"-NOLEADER\r\n": true, "": false} {
		kv, _ := serveRESP(t, s, func(string) string { return reply })
		if _, err := kv.Get(t.Context(), "k"); (s.monitor.ignoreFollowerRefusal(err) == nil) != serves {
			t.Errorf("%q: got %v, want it to count as a refusal: %v", reply, err, serves)
		}
	}
}
