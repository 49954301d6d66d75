package runreport

import "time"

// The history of another tool may lack times, and does not say which faults were active. The
// functions in this file keep the report of such a history from making false claims about either.

// timesNote returns a sentence that says what the times in the report mean, or "" if they were
// measured.
func (f *Figures) timesNote() string {
	switch f.Times {
	case "":
		return ""
	case "order":
		return "The history lacks some or all times, so the seconds in this report show only " +
			"the order of operations."
	}
	return "The time unit of the history is not known, so the seconds in this report show only the " +
		"order of operations."
}

// noFaultsNote returns the sentence for a report that lists no faults.
func (r *Report) noFaultsNote() string {
	if r.Imported {
		return "faults are not known: another tool recorded the history"
	}
	return "no faults were injected"
}

// measuredDuration returns the duration of the history, or 0 if its times show only an order.
func (f *Figures) measuredDuration() time.Duration {
	if f.Times != "" {
		return 0
	}
	return f.Duration - f.began
}
