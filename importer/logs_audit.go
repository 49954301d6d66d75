package importer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// This file reports what the appends and reads of logs.go cannot express.

// checkSendOrder puts VALID in doubt if two sends of one operation have falling offsets. The model
// accepts that, since it sees concurrent appends. VALID needs a poll of each message, so the polls
// give the offsets.
func (p *logParser) checkSendOrder(all []*call) {
	offsets := map[[2]string]int64{} // by log and message
	for _, c := range all {
		for _, op := range c.logOps {
			for _, polled := range ednjson.Members(op.answer) {
				if pair, _ := splitList(polled); pair.n == 2 {
					offsets[[2]string{op.key, string(pair.items[1])}], _ = parseInteger(pair.items[0])
				}
			}
		}
	}
	for _, c := range all {
		last := map[string]int64{} // by log
		for _, op := range c.logOps {
			offset, known := offsets[[2]string{op.key, string(op.arg)}]
			if !known || op.f != "append" {
				continue
			}
			if offset < last[op.key] {
				p.out.addDoubt(Doubt{Line: c.line, Valid: true, Text: "the sends of one operation have " +
					"falling offsets, which Jepsen rejects and the model log does not check"})
			}
			last[op.key] = offset
		}
	}
}

// reportLeftOut counts the calls that become neither an append nor a read.
func (p *logParser) reportLeftOut(all []*call) {
	counts, firstError, succeeded := map[string]int{}, "", false
	for _, c := range all {
		if c.logOps != nil {
			succeeded = succeeded || c.outcome == happened
			continue
		}
		counts[fmt.Sprint(nameOf(c.facts.inRequest(partFunction)), " ", historyTypes[c.outcome])]++
		if text := c.errorText(); firstError == "" && text != "" {
			firstError = fmt.Sprintf("; the first error is in %s: %.200s",
				p.out.where(c.endLocation().line), text)
		}
	}
	var parts []string
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[kind], " ", kind))
	}
	if parts == nil {
		return
	}
	p.addNote("left out the operations without a message: %s%s", strings.Join(parts, ", "), firstError)
	if !succeeded { // the model would say that no operation at all succeeded
		p.out.addDoubt(Doubt{Line: all[0].line, Valid: true, Invalid: true,
			Text: "no send succeeded, and no successful poll returned a message"})
	}
}
