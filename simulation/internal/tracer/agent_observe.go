//go:build linux && amd64

package tracer

import (
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/logfile"
	"github.com/raftcheck/raftcheck/simulation/internal/network"
)

// observeInterval is how often [machine.observe] looks for its event.
const observeInterval = time.Millisecond

func (m *machine) observationOps() map[string]op {
	return map[string]op{
		wire.OpObserve: later(m.observe), footprint.Op: query(m.footprint),
		wire.OpReadLogs: query(m.readLogs), wire.OpSkipLogs: command(func(any) { m.skipLogs() }),
	}
}

func (m *machine) observe(args wire.ObserveArgs, reply replier) {
	grows := func(count func() uint64) func() (bool, error) {
		before := count()
		return func() (bool, error) { return count() > before, nil }
	}
	var happened func() (bool, error)
	switch args.Event {
	case wire.DiskSync:
		happened = grows(func() uint64 { return m.syncs })
	case wire.NewConnection:
		happened = grows(func() (n uint64) {
			for _, peer := range args.Peers {
				n += uint64(m.host.Opened[peer])
			}
			return n
		})
	case wire.LargeTransfer:
		happened = wire.WatchTransfers(m.timeOfDay,
			func() (uint64, error) { return m.host.Received, nil })
	default:
		reply(nil, wire.Errorf(wire.Refused, "there is no event %q", args.Event))
		return
	}
	end := m.world.Now() + args.Within
	var look func()
	look = func() {
		if seen, err := happened(); seen || m.world.Now() >= end {
			reply(wire.ObserveResult{Seen: seen}, err)
		} else {
			m.world.After(observeInterval, look)
		}
	}
	look()
}

func (m *machine) footprint() footprint.Footprint {
	f := footprint.Footprint{Unseen: "simulated files have no times"}
	for _, s := range m.host.Sockets() {
		switch {
		case s.IsGuest:
		case s.State == network.Listening:
			f.Listens = append(f.Listens, s.Local)
		case !s.IsUDP && s.State == network.Connected:
			f.Remotes = append(f.Remotes, s.Remote)
		}
	}
	return f
}

// logs are the text logs that the node's processes have opened since their start.
type logs struct {
	files []*logfile.File
	// missed has the logs that are not followed.
	missed []wire.LogText
}

// followIfLog begins to follow the regular file of a new descriptor, if it is a log of the node.
func (t *thread) followIfLog(fd int) {
	flags := must(unix.FcntlInt(uintptr(t.file(fd)), unix.F_GETFL, 0))
	if t.job == nil || !t.job.isNode || flags&unix.O_ACCMODE == unix.O_RDONLY {
		return
	}
	path := t.pathOf(fd)
	if fd >= firstOwnFD && !logfile.Name.MatchString(path) {
		return
	}
	f := &logfile.File{Path: path, File: must(os.Open(fmt.Sprintf("/proc/%d/fd/%d", t.ID, fd)))}
	info := must(f.Stat())
	isSame := func(o *logfile.File) bool { return os.SameFile(info, must(o.Stat())) }
	switch {
	case !logfile.BeginsWithText(f.File) || slices.ContainsFunc(t.logs.files, isSame):
		check(f.Close())
	case len(t.logs.files) == logfile.MaxFiles:
		t.logs.missed = []wire.LogText{{Path: path, Missed: "the node has too many log files"}}
		check(f.Close())
	default:
		f.Skip()
		t.logs.files = append(t.logs.files, f)
	}
}

func (m *machine) readLogs() (texts []wire.LogText) {
	if m.second != nil { // its lines cannot be told from the node's
		return nil
	}
	texts, m.logs.missed = m.logs.missed, nil
	left := int64(logfile.MaxBytes)
	m.logs.files = slices.DeleteFunc(m.logs.files, func(f *logfile.File) bool {
		text, isDone := f.ReadNew(left, func() bool { return len(m.processes) > 0 })
		if left -= int64(len(text.Text)); len(text.Text) > 0 || text.Missed != "" {
			texts = append(texts, text)
		}
		if isDone {
			check(f.Close())
		}
		return isDone
	})
	return texts
}

// skipLogs drops what has not been read. A node without processes opens its logs anew.
func (m *machine) skipLogs() {
	for _, f := range m.logs.files {
		if f.Skip(); len(m.processes) == 0 {
			check(f.Close())
		}
	}
	if len(m.processes) == 0 {
		m.logs = logs{}
	}
}
