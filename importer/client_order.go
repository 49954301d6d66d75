package importer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
)

// A client waits for one operation before it begins the next. If times are coarse or missing, the
// two seem to overlap. This file puts the start of the second right after the end of the first.
//
// A history is a single sequence of events. If two clients need that at the same time, it also
// orders their operations against each other, by their lines, which the file does not prove. Such a
// history is right for VALID, but INVALID must also hold with [Options.OnlyProvedOrder].

// span is the events of an operation. end is nil if it has none.
type span struct{ start, end *event }

// link joins two consecutive operations of a client whose times overlap.
type link struct {
	span           // the end of the first operation, and the start of the second
	earliest int64 // the first operation may have ended as early as this
}

// keepClientOrder changes the events so that the operations of each client follow each other.
func (r *reader) keepClientOrder(all []span) {
	byClient := sequentialClients(all)
	links := map[string][]link{}
	for client, ops := range byClient {
		if found := linksOf(ops); found != nil {
			links[client] = found
		}
	}
	// The models of sessions ignore the order between clients.
	if !r.opts.Sessions && ordersOtherClients(links, byClient, len(all)) {
		if r.opts.OnlyProvedOrder {
			r.keepOneClientOrder(all, links)
			return
		}
		r.askClientOrder(links)
	}
	for _, clientLinks := range links {
		join(clientLinks)
	}
}

// sequentialClients returns the operations of each client that has one at a time, in their order.
func sequentialClients(all []span) map[string][]span {
	byClient := map[string][]span{}
	for _, op := range all {
		if client := op.start.facts.client(); op.start.isClient() && !isNull(client) {
			byClient[nameOf(client)] = append(byClient[nameOf(client)], op)
		}
	}
	lacksStarts := !slices.ContainsFunc(all, func(op span) bool {
		return op.start.time != all[0].start.time
	})
	maps.DeleteFunc(byClient, func(_ string, ops []span) bool {
		if isSequence(ops, lacksStarts) {
			return false
		}
		// The lines are not in order, so only the times can tell.
		slices.SortStableFunc(ops, compareTimes)
		distinct := slices.CompactFunc(slices.Clone(ops), func(a, b span) bool {
			return compareTimes(a, b) == 0
		})
		return len(distinct) < len(ops) || !isSequence(ops, lacksStarts)
	})
	return byClient
}

func compareTimes(a, b span) int {
	return cmp.Or(cmp.Compare(a.start.startTime, b.start.startTime),
		cmp.Compare(a.start.endTime, b.start.endTime))
}

// isSequence reports whether each operation may have begun after the one before it had ended.
func isSequence(ops []span, lacksStarts bool) bool {
	var last *call
	for _, op := range ops {
		c := op.start.call
		if last != nil {
			// A margin has lengthened the operation, and rounding may have done so too.
			overlap := last.endTime - c.startTime - 2*int64(last.endMargin+c.startMargin)
			if lacksStarts && op.end != nil && c.endTime < last.endTime || !lacksStarts && overlap > 0 {
				return false
			}
		}
		if op.end != nil {
			last = c
		}
	}
	return true
}

// linksOf returns the links between the operations of a sequential client.
func linksOf(ops []span) (links []link) {
	var lastEnd *event
	var endedAt int64 // where join puts lastEnd
	for _, op := range ops {
		if lastEnd != nil && op.start.time <= endedAt {
			links = append(links, link{span{start: op.start, end: lastEnd}, op.start.time})
		}
		if op.end != nil {
			if lastEnd == nil || op.end.time > endedAt {
				endedAt = op.end.time
			}
			lastEnd = op.end
		}
	}
	return links
}

// ordersOtherClients reports whether joining all links may order operations of different clients
// that overlap in the file. total is the number of all operations.
func ordersOtherClients(links map[string][]link, byClient map[string][]span, total int) bool {
	clientAt := map[int64]string{}
	for client, clientLinks := range links {
		for _, l := range clientLinks {
			other, isShared := clientAt[l.end.time]
			if isShared && other != client || l.earliest < l.end.time && len(byClient[client]) < total {
				return true
			}
			clientAt[l.end.time] = client
		}
	}
	return false
}

// join puts the start of each link right after its end. The links are those of one client.
func join(links []link) {
	for _, l := range links {
		l.end.time = max(l.end.time, l.end.begin.time)
		l.end.turn = max(2*l.end.number, l.end.begin.turn+1)
		l.start.time, l.start.turn = l.end.time, l.end.turn+1
	}
}

// keepOneClientOrder joins the links of one client, and delays the ends of other operations until
// they overlap all that they may have overlapped.
func (r *reader) keepOneClientOrder(all []span, links map[string][]link) {
	client := r.opts.orderedClient
	if links[client] == nil {
		client = slices.Min(slices.Collect(maps.Keys(links)))
	}
	kept := links[client]
	join(kept)
	for i := len(kept) - 2; i >= 0; i-- {
		kept[i].earliest = min(kept[i].earliest, kept[i+1].earliest)
	}
	for _, op := range all {
		if op.end == nil || nameOf(op.start.facts.client()) == client {
			continue
		}
		n := sort.Search(len(kept), func(i int) bool { return kept[i].earliest > op.end.time })
		if n > 0 {
			op.end.time = max(op.end.time, kept[n-1].end.time)
		}
	}
	if len(links) > 1 {
		r.out.addDoubt(Doubt{Line: kept[0].start.line, Valid: true,
			Text: "the times are too coarse to keep the order of every client's operations"})
	}
}

// askClientOrder records that the lines have ordered the operations of different clients.
func (r *reader) askClientOrder(links map[string][]link) {
	first, proved := links[slices.Min(slices.Collect(maps.Keys(links)))][0].start, r.opts
	proved.OnlyProvedOrder = true
	r.out.addQuestion(Question{Else: proved, Invalid: true, Weaker: true,
		Text: fmt.Sprintf("%s: the times do not show the order of a client's operations, and the "+
			"lines may not show the order between clients", r.out.where(first.line)),
		Hint: fmt.Sprintf("record finer times; --map 'unused=%s' leaves the order of each client "+
			"unchecked", r.source(first.facts.clientField()))})
}

// About returns q as a question about a violation that the operation at an index of r.History
// shows. If Else keeps the order of only one client, that is the client of this operation.
func (r *Reading) About(q Question, index int64) Question {
	if q.Else.OnlyProvedOrder && q.Else.orderedClient == "" {
		q.Else.orderedClient = r.clients[r.History.Ops.At(int(index)).Process]
	}
	return q
}
