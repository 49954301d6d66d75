package known

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/report"
)

// entryDays is the number of days after which a new entry expires.
const entryDays = 30

// Entry returns the YAML list item that makes a failure of a system known.
func Entry(system, failure string, _ []*report.Report, now time.Time) string {
	return fmt.Sprintf("  - name: %q\n    system: %q\n    failure: %q\n    until: %s\n",
		failure, system, failure, now.AddDate(0, 0, entryDays).Format(time.DateOnly))
}
