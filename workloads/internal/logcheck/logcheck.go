// Package logcheck checks append-only logs of unique messages.
//
// An "append" takes a message, and may return its offset; see [payload.LogAppended]. A "read" takes
// a [payload.LogRead], and returns a list of [payload.LogEntry]. A history is valid if each log can
// be written down as one sequence such that:
//
//  1. it has every acknowledged message, at the acknowledged offset, and no rejected message;
//  2. a message that was stored before the append of another message began has the lower offset;
//  3. each read returned a contiguous part of it, beginning at the offset that it asked for;
//  4. the final reads returned all of it that was known when they began.
//
// Offsets may have gaps, and other reads may end anywhere, since readers may lag. [Checker] allows
// a message to be stored twice, and [Duplicates] does not, so that users can waive that promise.
package logcheck

import (
	"context"
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
)

// Checker checks the rules in the package comment.
var Checker = opcheck.Checker{ID: "log", Evidence: check.FinalReads,
	Property: "all readers see one log, which keeps every acknowledged message", Evaluate: checkLogs}

// Duplicates checks that no message is stored at two offsets.
var Duplicates = opcheck.Checker{ID: "duplicates", Evidence: check.FinalReads,
	Property: "no message is stored twice", Evaluate: checkDuplicates}

// Reasons why a history does not test the promise.
var (
	errNoMessage = &reason.Error{Code: "no message was read",
		Text: "no read returned a message, so the logs were not tested"}
	errUnread = &reason.Error{Code: "acknowledged messages were not read",
		Text: "the history ends before readers had received every acknowledged message, so " +
			"messages were either lost or late"}
	errSilentEnd = &reason.Error{Code: "a final read ended in silence",
		Text: "the store sent nothing more to a final read that still lacked messages, so they were " +
			"either lost or late; raise --op-timeout, or let the read end its stream"}
	errAgainstRealTime = &reason.Error{Code: "offsets contradict real time",
		Text: "a message has a lower offset than a message that was stored before it was sent; " +
			"Jepsen and Maelstrom allow that, and a linearizable log does not"}
)

// tally counts the messages of all logs.
type tally struct {
	Logs         int            `json:"logs"`
	Acknowledged int            `json:"acknowledged"`
	Read         int            `json:"read"`
	Unread       int            `json:"unread"` // not proved to be either kept or lost
	Classes      map[string]int `json:"violations"`
}

func checkLogs(ctx context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	t := tally{Classes: ev.Classes}
	final := finalRound{start: stale.FinalRound(ev.History), isEarly: stale.EndedEarly(ev.Input)}
	isAgainstRealTime, hasSilentEnd := false, false
	err = forEachLog(ctx, ev, func(l *logHistory) {
		l.check(final)
		isAgainstRealTime = isAgainstRealTime || l.isAgainstRealTime
		hasSilentEnd = hasSilentEnd || l.hasSilentEnd
		t.add(l)
	})
	ev.Result.Summary = fmt.Sprintf("%s acknowledged and %d read, in %s",
		phrase.Count(t.Acknowledged, "message"), t.Read, phrase.Count(t.Logs, "log"))
	ev.Result.Details = payload.JSON(t)
	switch {
	case hasSilentEnd:
		untested = ev.Untested(errSilentEnd)
	case t.Unread > 0:
		untested = fmt.Sprintf("%s (%s)", ev.Untested(errUnread), phrase.Count(t.Unread, "message"))
	case t.Read == 0:
		untested = ev.Untested(errNoMessage)
	case isAgainstRealTime:
		untested = ev.Untested(errAgainstRealTime)
	}
	return untested, err
}

func (t *tally) add(l *logHistory) {
	t.Logs++
	for _, m := range l.messages {
		if m.acknowledged {
			t.Acknowledged++
		}
		if m.firstRead != nil {
			t.Read++
		}
	}
	for _, e := range l.entries {
		if !e.wasRead || e.mayBeLost {
			t.Unread++
		}
	}
}

func checkDuplicates(ctx context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	read := 0
	err = forEachLog(ctx, ev, func(l *logHistory) {
		l.checkDuplicates()
		for _, m := range l.messages {
			if m.firstRead != nil {
				read++
			}
		}
	})
	ev.Result.Summary = phrase.Count(read, "different message")
	if read == 0 {
		untested = ev.Untested(errNoMessage)
	}
	return untested, err
}

// forEachLog decodes one log at a time, which keeps the use of memory low.
func forEachLog(ctx context.Context, ev *opcheck.Evaluation, do func(*logHistory)) error {
	keys, err := ev.History.ByKey()
	if err != nil {
		return err
	}
	for _, key := range keys {
		if ctx.Err() != nil {
			return errors.New(check.OutOfTime(context.Cause(ctx)))
		}
		l, err := decodeLog(ev, key)
		if err != nil {
			return err
		}
		do(l)
	}
	return nil
}
