package runreport

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
)

func TestAnInsertedElementShowsAsOneLine(t *testing.T) {
	for _, longer := range []string{"[\n0,\n1,\n2\n]", "[\n1,\n0,\n2\n]", "[\n1,\n2,\n0\n]"} {
		var marked []string
		for _, c := range columnsOf([]check.Response{{Text: "[\n1,\n2\n]"}, {Text: longer}}) {
			for _, line := range c.Lines {
				if line.Differs {
					marked = append(marked, bare(line.Text))
				}
			}
		}
		if !slices.Equal(marked, []string{"0"}) {
			t.Errorf("%q: the marked lines are %q", longer, marked)
		}
	}
}

func TestAlignedResponsesKeepTheirLines(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		responses := make([]check.Response, 1+rng.IntN(4))
		for i := range responses {
			lines := []string{"status 200"}
			for range rng.IntN(100) {
				lines = append(lines, fmt.Sprint(rng.IntN(8)))
			}
			responses[i].Text = strings.Join(lines, "\n")
		}
		rows := alignedRows(responses)
		for i, r := range responses {
			var got []string
			for _, row := range rows {
				if row[i] != "" {
					got = append(got, row[i])
				}
			}
			if strings.Join(got, "\n") != r.Text {
				t.Fatalf("seed %d: column %d is %q, want %q", seed, i, got, r.Text)
			}
		}
	}
}
