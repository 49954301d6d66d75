package importer

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// processTable assigns a process number to each client of a file.
type processTable struct {
	next    history.Process            // the first number that the file does not use
	numbers map[string]history.Process // the numbers given to named clients
	names   []string                   // named clients and the numbers they were given
	busy    map[history.Process]bool   // the processes with an operation in progress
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
func (c *call) isClient() bool { return c.nonClient == 0 }

// number returns the process of a client. A named client gets the next free number.
func (t *processTable) number(client []byte) history.Process {
	if n := numberOf(client); n >= 0 {
		return n
	}
	name := nameOf(client)
	return t.numberForName(name, fmt.Sprintf("%.40q", name))
}

// numberForName returns the process for a name, and assigns the next free number to a new name.
// description identifies the process in the note to the user.
func (t *processTable) numberForName(name, description string) history.Process {
	n, known := t.numbers[name]
	if !known {
		n = t.next + history.Process(len(t.names))
		t.numbers[name], t.names = n, append(t.names, fmt.Sprintf("%s is %d", description, n))
	}
	return n
}

// concurrent returns the process for a client's k-th concurrent operation, counting from 1. If the
// client is unknown, the process is k-1.
func (t *processTable) concurrent(client []byte, k int) history.Process {
	switch {
	case isNull(client):
		return history.Process(k - 1)
	case k == 1:
		return t.number(client)
	}
	first := t.number(client)
	return t.numberForName(fmt.Sprintf("%s\n%d", nameOf(client), k),
		fmt.Sprintf("a concurrent operation of process %d", first))
}

// acquire returns the first idle process of a client and marks it busy.
func (t *processTable) acquire(client []byte) history.Process {
	for k := 1; ; k++ {
		if p := t.concurrent(client, k); !t.busy[p] {
			t.busy[p] = true
			return p
		}
	}
}

// report adds a note that lists the numbers given to named clients.
func (t *processTable) report(note func(format string, args ...any)) {
	const maxListed = 8
	if len(t.names) == 0 {
		return
	}
	text := strings.Join(t.names[:min(maxListed, len(t.names))], ", ")
	if len(t.names) > maxListed {
		text += " …"
	}
	note("named processes were numbered: %s", text)
}
