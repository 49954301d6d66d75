package logrecord

import (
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
