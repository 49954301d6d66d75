package described

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/program"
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
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		var a program.Request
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
		}
		if a.Workload == "whole-api" {
			fmt.Printf("{\"id\":%d,%s}\n", a.ID, echoOrError(a.Value))
			continue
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

// echoOrError returns a value such as {"code":11} as an error, unless its code is negative.
func echoOrError(value []byte) string {
	if slices.Contains(value, '-') {
		return `"value":` + string(value)
	}
	return `"error":` + string(value)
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
	s.CloseIdle()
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
	s.CloseIdle()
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
