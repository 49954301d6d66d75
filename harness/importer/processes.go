package importer

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// processes assigns a process number to each client of a file.
type processes struct {
	next    history.Process // the first number that the file does not use
	numbers map[string]history.Process
	names   []string // named clients and the numbers they were given
	busy    map[history.Process]bool
}

// client returns the number or name of the client, or nil if it is unknown.
func (all facts) client() []byte {
	if client := all.inRequest(partProcess); !isNull(client) {
		return client
	}
	return all.inRequest(partWorker)
}

// clientField returns the field that names the client. The record must have such a field.
func (all facts) clientField() *field {
	if !isNull(all.inRequest(partProcess)) {
		return all.fact(partProcess).field
	}
	return all.fact(partWorker).field
}

// numberOf returns the client's number in the file, or -1. A spreadsheet may have turned 7 into
// 7.0.
func numberOf(client []byte) history.Process {
	n, err := strconv.ParseFloat(nameOf(client), 64)
	if err != nil || n < 0 || n >= 1<<53 || n != math.Trunc(n) {
		return -1
	}
	return history.Process(n)
}

// isClient reports whether c belongs to a client rather than to the nemesis or the observer.
func (c *call) isClient() bool { return c.outsider == 0 }

// number returns the process of a client. A named client gets the next free number.
func (all *processes) number(client []byte) history.Process {
	if n := numberOf(client); n >= 0 {
		return n
	}
	name := nameOf(client)
	return all.named(name, fmt.Sprintf("%.40q", name))
}

// named returns the process for a name. what describes the process in a note.
func (all *processes) named(name, what string) history.Process {
	n, known := all.numbers[name]
	if !known {
		n = all.next + history.Process(len(all.names))
		all.numbers[name], all.names = n, append(all.names, fmt.Sprintf("%s is %d", what, n))
	}
	return n
}

// concurrent returns the process for a client's k-th concurrent operation, counting from 1. If the
// client is unknown, the process is k-1.
func (all *processes) concurrent(client []byte, k int) history.Process {
	switch {
	case isNull(client):
		return history.Process(k - 1)
	case k == 1:
		return all.number(client)
	}
	first := all.number(client)
	return all.named(fmt.Sprintf("%s\n%d", nameOf(client), k),
		fmt.Sprintf("a concurrent operation of process %d", first))
}

// acquire returns the first idle process of a client and marks it busy.
func (all *processes) acquire(client []byte) history.Process {
	for k := 1; ; k++ {
		if p := all.concurrent(client, k); !all.busy[p] {
			all.busy[p] = true
			return p
		}
	}
}

// report adds a note that lists the numbers given to named clients.
func (all *processes) report(note func(format string, args ...any)) {
	const most = 8
	if len(all.names) == 0 {
		return
	}
	text := strings.Join(all.names[:min(most, len(all.names))], ", ")
	if len(all.names) > most {
		text += " …"
	}
	note("named processes were numbered: %s", text)
}
