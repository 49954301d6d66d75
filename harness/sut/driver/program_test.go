package driver

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// TestMain also runs the test binary as the client program.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "client-program" {
		clientProgram()
		return
	}
	os.Exit(m.Run())
}

// clientProgram answers depending on the key, or on the function if there is no key.
func clientProgram() {
	if readyFile, slow := strings.CutPrefix(os.Args[2], "after="); slow {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		exists := func() bool { _, err := os.Stat(readyFile); return err == nil }
		if wait.Until(ctx, time.Millisecond, exists) != nil {
			return
		}
	}
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		var a request
		if json.Unmarshal(in.Bytes(), &a) != nil {
			return
		}
		answers := map[string]string{
			"there": `"value":"17"`, "empty": `"value":""`, "gone": `"error":{"code":20}`,
			"swaps": `"swapped":true`, "other": `"swapped":false,"value":"9"`,
			"differs": `"error":{"code":22,"text":"no"}`, "busy": `"error":{"code":11}`,
			"late": `"error":{"code":0,"text":"timed out"}`, "crash": `"error":{"code":13}`,
			"own":       `"error":{"code":1000,"text":"mine","definite":true}`,
			"unsure":    `"error":{"code":11,"definite":false}`,
			"unsure 20": `"error":{"code":20,"definite":false}`,
			"unsure 22": `"error":{"code":22,"definite":false}`,
			"":          `"status":{"role":"leader","leader":"n1","term":3}`,
			"null":      `"value":null`,
			"number":    `"value":17`,
			"capitals":  `"Swapped":false,"Value":"9"`,
			"mute":      `"text":"done"`,
			"pid":       fmt.Sprintf(`"value":"%d"`, os.Getpid()),
		}
		switch a.Key {
		case "ends":
			return
		case "hangs":
			time.Sleep(time.Hour) // select {} would be reported as a deadlock
		case "nonsense":
			fmt.Println("?")
		case "echo":
			fmt.Printf("{\"id\":%d,\"value\":[%q,%q,%s]}\n", a.ID, a.Workload, a.Function, a.Value)
		case "mistaken":
			fmt.Println(`{"id":77}`)
		default:
			fmt.Printf("{\"id\":%d,%s}\n", a.ID, answers[a.Key])
		}
	}
}

func programConnOf(t *testing.T) (*System, sut.KV) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s := open(t, "name: p\nprogram: {command: ["+self+", client-program, '{{.Node.ID}}']}\n", nil)
	return s, dial(t, s, sut.Node{ID: "n1"})
}

func TestAProgramServesReadsAndSwaps(t *testing.T) {
	s, c := programConnOf(t)
	for key, want := range map[string]sut.Value{
		"there": {Data: "17", Present: true}, "empty": {Present: true}, "gone": {}, "null": {},
	} {
		if got, err := c.Get(t.Context(), key); err != nil || got != want {
			t.Errorf("%s: got %v, %v, want %v", key, got, err, want)
		}
	}
	for key, want := range map[string]sut.CASResult{
		"swaps": {Swapped: true}, "other": {Found: &sut.Value{Data: "9", Present: true}},
		"differs": {}, "gone": {Found: &sut.Value{}},
		"capitals": {Found: &sut.Value{Data: "9", Present: true}},
	} {
		got, err := c.CAS(t.Context(), key, "1", "2")
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", key, err, diff)
		}
	}
	st, err := s.Status(t.Context(), sut.Node{ID: "n1"})
	if err != nil || st.Term != 3 || st.Leader != "n1" {
		t.Errorf("status %+v, %v", st, err)
	}
	_ = s.statusClient(sut.Node{ID: "n1"}).Close()
}

func TestProgramDecidesWhetherErrorIsDefinite(t *testing.T) {
	_, c := programConnOf(t)
	for key, definite := range map[string]bool{
		"busy": true, "gone": true, "own": true,
		"late": false, "crash": false, "unsure": false,
		"ends": false, "nonsense": false, "mistaken": false,
	} {
		err := c.Put(t.Context(), key, "v")
		if err == nil || sut.Definite(err) != definite {
			t.Errorf("%s: got %v, want definite %v", key, err, definite)
		}
	}
}

func TestIncompleteResponseIsAnError(t *testing.T) {
	_, c := programConnOf(t)
	for key, want := range map[string]string{"mute": "without a value", "number": "not a string: 17"} {
		if v, err := c.Get(t.Context(), key); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a get of %s: %v, %v", key, v, err)
		}
	}
	if v, err := c.Get(t.Context(), "unsure 20"); err == nil {
		t.Errorf("a get that is not definite: %v, want an error", v)
	}
	for _, key := range []string{"mute", "unsure 20", "unsure 22"} {
		if r, err := c.CAS(t.Context(), key, "1", "2"); err == nil || sut.Definite(err) {
			t.Errorf("a cas of %s: %v, %v, want an indefinite error", key, r, err)
		}
	}
}

func TestAProgramThatHangsIsEndedAndAnotherStarted(t *testing.T) {
	s, c := programConnOf(t)
	first, err := c.Get(t.Context(), "pid")
	if err != nil {
		t.Fatal(err)
	}
	if again, err := c.Get(t.Context(), "pid"); err != nil || again != first {
		t.Errorf("asked again: process %v, %v, want %v", again, err, first)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	err = c.Put(ctx, "hangs", "v")
	if !errors.Is(err, context.DeadlineExceeded) || sut.Definite(err) {
		t.Errorf("got %v", err)
	}
	s.programStartup = time.Hour // as if it were costly
	if next, err := c.Get(t.Context(), "pid"); err != nil || next == first {
		t.Errorf("after that: process %v, %v, want another than %v", next, err, first)
	}
	hang := func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		return c.Put(ctx, "hangs", "v")
	}
	if err := hang(); sut.Definite(err) {
		t.Errorf("got %v, want an indefinite error", err)
	}
	if err := hang(); !sut.Definite(err) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("while the program has a request: got %v, want that nothing was sent", err)
	}
	other := dial(t, s, sut.Node{ID: "n1"})
	if _, err := other.Get(t.Context(), "there"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Get(t.Context(), "pid"); err != nil {
		t.Errorf("after the node answered another client: %v", err)
	}
}

// slowProgram returns a system whose program does not finish starting until ready is called.
func slowProgram(t *testing.T) (s *System, ready func()) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	readyFile := filepath.Join(t.TempDir(), "ready")
	s = open(t, "name: p\nprogram: {command: ["+self+", client-program, 'after="+readyFile+"']}\n",
		nil)
	return s, func() {
		if err := os.WriteFile(readyFile, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAProgramThatBeginsSlowlyIsWaitedFor(t *testing.T) {
	s, ready := slowProgram(t)
	c := s.newProgramConn(sut.Node{ID: "n1"})
	t.Cleanup(func() { _ = c.Close() })
	var started *clientProcess
	for i := range 5 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		v, err := s.programClient(c).Get(ctx, "there")
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("while it starts: got %v, %v", v, err)
		}
		if i == 0 {
			started = c.proc
		}
	}
	ready()
	v, err := s.programClient(c).Get(t.Context(), "there")
	if err != nil || v.Data != "17" {
		t.Errorf("got %v, %v", v, err)
	}
	if c.proc != started {
		t.Error("another program was started")
	}
}

func TestTheNextClientGetsAProgramThatIsStillStarting(t *testing.T) {
	s, ready := slowProgram(t)
	n := sut.Node{ID: "n1"}
	hasty := s.newProgramConn(n)
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	_, err := s.programClient(hasty).Get(ctx, "there")
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("got %v, want no time to start", err)
	}
	started := hasty.proc
	_ = hasty.Close()
	ready()
	next := s.newProgramConn(n)
	t.Cleanup(func() { _ = next.Close() })
	v, err := s.programClient(next).Get(t.Context(), "empty")
	if err != nil || !v.Present || v.Data != "" {
		t.Errorf("got %v, %v, want the answer to its own request", v, err)
	}
	if next.proc != started {
		t.Error("another program was started")
	}
}

func TestMissingProgramIsADefiniteError(t *testing.T) {
	s := open(t, "name: p\nprogram: {command: [/nowhere/client]}\n", nil)
	err := dial(t, s, sut.Node{ID: "n1"}).Put(t.Context(), "k", "v")
	if !sut.Definite(err) || !strings.Contains(err.Error(), "/nowhere/client") {
		t.Errorf("got %v", err)
	}
}

func TestAProgramSaysWhichWorkloadsItServes(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s := open(t, "name: p\nprogram:\n  command: ["+self+", client-program, x]\n"+
		"  workloads: [queue]\n  lacks: [leader]\n", nil)
	if diff := cmp.Diff([]sut.Ability{sut.AbleAll("queue")}, s.Abilities()); diff != "" {
		t.Errorf("abilities (-want +got):\n%s", diff)
	}
	if st, err := s.Status(t.Context(), sut.Node{ID: "n1"}); err != nil || !s.Leaderless() {
		t.Errorf("status %v, %v; leaderless %v", st, err, s.Leaderless())
	}
	_ = s.statusClient(sut.Node{ID: "n1"}).Close()
	client := dial(t, s, sut.Node{ID: "n1"}).(sut.Doer)
	got, err := client.Do(t.Context(), "queue", "enqueue", "echo", json.RawMessage("7"))
	if want := `["queue","enqueue",7]`; err != nil || string(got) != want {
		t.Errorf("got %s, %v, want %s", got, err, want)
	}
	for text, want := range map[string]string{
		"workloads: [stack]":                "want append, counter",
		"workloads: [set], lacks: [status]": `must support "status"`,
	} {
		if _, err := New(sut.Ref{Spec: "name: p\nprogram: {command: [x], " + text + "}\n"}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
