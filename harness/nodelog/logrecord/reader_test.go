package logrecord

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFurtherLinesWithTheSameHeaderAreNoRecords(t *testing.T) {
	const header = "10:00:01.562119 [error] <0.239.0> "
	reader := Reader{Loggers: true}
	var got []string
	for _, text := range []string{"no tables: [", "    users,", "    queues]", "", "no leader"} {
		if r := reader.Next([]byte(header + text)); r != nil {
			got = append(got, r.Message)
		}
	}
	want := []string{header + "no tables: [", header + "no leader"}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("messages (-got +want):\n%s", diff)
	}
}

func TestALostNodeHidesNoOtherCrash(t *testing.T) {
	const log = `** Generic server peer terminating
** Reason for termination ==
** {{erpc,noconnection},[]}
  crasher:
    exception error: no match of right hand side value {error,bad_checksum}
`
	var r Reader
	var message string
	for line := range strings.Lines(log) {
		if record := r.Next([]byte(line)); record != nil {
			message = record.Message
		}
	}
	if !strings.Contains(message, "no match") {
		t.Errorf("got the message %q, want the crash of the second process", message)
	}
}
