package damagedruns

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// reasonRow is a harmless edit of a history, for which a checker gives a certain reason.
type reasonRow struct {
	reason string
	// workload is that of the history; "" for register.
	workload string
	// explains is as in [exemption].
	explains kind
	add      func(*draft)
	// isRepeat says that an earlier row has the same edit.
	isRepeat bool
}

type rowList []reasonRow

// add adds a row for each of the reasons that one edit brings about.
func (l *rowList) add(explains kind, edit func(*draft), reasons ...string) {
	for i, reason := range reasons {
		*l = append(*l, reasonRow{reason: reason, explains: explains, add: edit, isRepeat: i > 0})
	}
}

// TestEachReasonIsGivenAndHidesNoDamage puts each row beside each damage of nodes, and a share
// of the damages of its workload.
func TestEachReasonIsGivenAndHidesNoDamage(t *testing.T) {
	skipIfShort(t)
	shares := testenv.SampleSize(4, 1)
	byWorkload := map[string][]exemption{}
	for family, rows := range reasonRows() {
		for _, row := range rows {
			workload := cmp.Or(row.workload, "register")
			if !row.isRepeat {
				byWorkload[workload] = append(byWorkload[workload],
					exemption{name: row.reason, explains: row.explains, add: row.add})
			}
			t.Run(family+"/"+row.reason, func(t *testing.T) {
				d := baseOf(t, workload, 1).copy(0)
				row.add(d)
				v := d.judge(t)
				if v.Validity == check.Invalid {
					t.Errorf("false alarm: %s", v.Reason)
				}
				expectReasons(t, v.Results, []string{row.reason})
			})
		}
	}
	for workload, rows := range byWorkload {
		s := sample{base: baseOf(t, workload, 1), only: rows}
		for _, damage := range nodeDamages() {
			s.testDamage(t, damage, false)
		}
		for i, damage := range workloadDamages()[workload] {
			s.only = []exemption{}
			for k := i % shares; k < len(rows); k += shares {
				s.only = append(s.only, rows[k])
			}
			s.testDamage(t, damage, false)
		}
	}
}

// reasonRows returns the rows by the type of their reasons.
func reasonRows() map[string][]reasonRow {
	return map[string][]reasonRow{"timeline.crashReason": crashRows(),
		"outage.exemptionReason": outageRows(),
		"check.SkipReason":       slices.Concat(skipRows(), workloadSkipRows()),
		"trace.SkipReason":       traceSkipRows(),
		"check.doubtReason":      declineRows()}
}

// expectReasons fails unless the results give each of the reasons. A name of up to three words must
// be a whole string, or stand in brackets.
func expectReasons(t *testing.T, results []check.Result, reasons []string) {
	t.Helper()
	all := encode(results)
	for _, reason := range reasons {
		quoted := encode(reason)
		isSentence := strings.Count(reason, " ") >= 3
		if !bytes.Contains(all, quoted) && !bytes.Contains(all, []byte("["+reason+"]")) &&
			(!isSentence || !bytes.Contains(all, quoted[1:len(quoted)-1])) {
			t.Errorf("no result gives the reason %q\n%s", reason, describe(results))
		}
	}
}

// describe returns a line for each result, except for those of traces.
func describe(results []check.Result) (text string) {
	for _, res := range results {
		if !strings.HasPrefix(res.Checker, "trace-") {
			text += fmt.Sprintln(res.Checker, res.Validity, res.Reason, res.Summary, res.Notes)
		}
	}
	return text
}
