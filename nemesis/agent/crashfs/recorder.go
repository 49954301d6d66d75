//go:build linux

package crashfs

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/internal/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// A node waits while a state is captured. These limits keep that from changing its run.
const (
	// Captures take at most firstCaptures, and one part in captureShare of the time since then.
	firstCaptures, captureShare = 50 * time.Millisecond, 50
	// maxReadAtOnce bounds the bytes that one capture reads.
	maxReadAtOnce = 16 << 20
	// maxKeptBytes bounds the bytes that all captures of a disk put into memory.
	maxKeptBytes = 64 << 20
)

// Recorder captures crash states of a disk, and puts them on that disk after the run. It is for
// raftcheck's agent. Its methods may be called concurrently.
type Recorder struct {
	disk    *Disk
	options crashstate.Options
	tear    Tear
	// hasMappedFiles says that the kernel has written pages of a mapped file. A kill keeps such pages
	// even if the disk has not seen them yet, so the states of kills are not known.
	hasMappedFiles atomic.Bool

	// The mutex of the disk guards the fields below.

	chooser *crashstate.Chooser[*captured]
	rng     *rand.Rand
	recent  []string // the last failpoints, the latest last; a failpoint that repeats counts once
	shape   string   // see [tree.shape]; empty if it is not known
	events  []event  // marks that wait for their state
	latest  string   // the name of the latest mark

	began   time.Time
	spent   time.Duration // on captures
	kept    int64         // bytes in memory
	failure error         // of the latest capture that failed

	firstMount        sync.Once
	initial           *captured // see [crashstate.Empty]
	baseline, current *captured
	imported          bool // the baseline and the states come from an earlier run
	// alone says that the run is over. From then on states are captured only while the node recovers
	// from the state origin, which is nil otherwise.
	alone  bool
	origin *captured
}

// captured is a crash state with its files.
type captured struct {
	crashstate.State
	files []entry
}

// event is a mark, which asks for the first state after the time due.
type event struct {
	name, previous string
	due            time.Time
}

// RecordStates makes the disk capture crash states. Call it before the disk is mounted. tear says
// where a write is torn; the disk never calls it twice at once.
func (d *Disk) RecordStates(o crashstate.Options, tear Tear) *Recorder {
	d.states = &Recorder{disk: d, options: o, tear: tear, began: time.Now(),
		chooser: crashstate.NewChooser[*captured](o.Tried, o.Seed),
		rng:     rand.New(rand.NewPCG(o.Seed, 1))}
	return d.states
}

// captureInitial captures the files that the node begins with. No node waits for that, so it does
// not count against the limits of captures.
func (r *Recorder) captureInitial() {
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	r.initial, r.failure = r.captureAtMost(&moment{}, "", maxCopied, maxKeptBytes)
	r.kept = 0
}

// Calls returns how many calls the node has made at disk failpoints.
func (r *Recorder) Calls() int {
	r.disk.traps.mu.Lock()
	defer r.disk.traps.mu.Unlock()
	return r.disk.traps.total
}

// Mark implements [crashstate.OpMark].
func (r *Recorder) Mark(m crashstate.Mark) {
	const longestDelay, maxEvents = time.Second, 8
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	if len(r.events) < maxEvents {
		delay := time.Duration(r.rng.Int64N(int64(longestDelay)))
		r.events = append(r.events, event{m.Event, r.latest, time.Now().Add(delay)})
	}
	if r.latest = m.Event; r.baseline != nil || !m.IsMember || !r.disk.isIntact() {
		return
	}
	// No state can be tested without a baseline, so it is worth a longer wait.
	r.timed(func() (err error) {
		r.baseline, err = r.captureAtMost(&moment{}, "", maxCopied, r.kept+maxKeptBytes)
		return err
	})
}

// isIntact reports whether the disk has power and no fault has damaged it or makes it fail. The
// caller holds mu.
func (d *Disk) isIntact() bool {
	faults := d.Ills()
	if faults.SyncDelay = 0; faults != (Faults{}) || d.dead != nil || d.undo.all {
		return false
	}
	for _, f := range d.undo.files {
		if len(f.lost) > 0 { // a sync has failed
			return false
		}
	}
	return true
}

// mayCapture reports whether states are captured now, and whether there is time for that.
func (r *Recorder) mayCapture() bool {
	return (!r.alone || r.origin != nil) && r.disk.isIntact() &&
		r.spent < firstCaptures+time.Since(r.began)/captureShare
}

// moment is a call at which states may be captured. They share the work of reading the directory.
type moment struct {
	call, point string
	torn        *tornWrite // nil unless the power fails during the call

	tree tree // nil until it is needed
	root uint64
}

func newMoment(call string, file *patternOf) *moment {
	return &moment{call: call + " " + path.Clean(file.path), point: call + " " + file.pattern}
}

// beforeWrite offers the state that a power failure during a write leaves.
func (r *Recorder) beforeWrite(file *patternOf, ino uint64, write part) {
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	if write.Offset == 0 { // the file may have been empty
		defer func() { r.shape = "" }()
	}
	if left := r.tear(write.Offset, len(write.Data)); left > 0 && r.options.Power && r.mayCapture() {
		m := newMoment(failpoint.Write, file)
		m.torn = &tornWrite{ino, part{write.Offset, write.Data[:left]}, len(write.Data)}
		r.offer(m, wire.Ext4, string(crashstate.Torn), nil)
	}
}

// afterCall offers the states that crashes after a call leave.
func (r *Recorder) afterCall(call string, file *patternOf) {
	const contextLength = 2
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	m := newMoment(call, file)
	if changesShape(m.point) {
		r.shape = ""
	}
	if r.mayCapture() {
		r.offerAll(m)
	}
	if n := len(r.recent); n == 0 || r.recent[n-1] != m.point {
		r.recent = append(slices.Clone(r.recent[max(n+1-contextLength, 0):]), m.point)
	}
}

// changesShape reports whether the call at a failpoint changes a name or sets the size of a file.
func changesShape(point string) bool {
	call, _, _ := strings.Cut(point, " ")
	return call != failpoint.Write && call != failpoint.Sync
}

// offerAll offers the state of a kill, and the state of a power failure on each file system that
// would lose something else.
func (r *Recorder) offerAll(m *moment) {
	var due *event
	if i := slices.IndexFunc(r.events, func(e event) bool { return time.Now().After(e.due) }); i >= 0 {
		due = new(r.events[i])
		r.events = slices.Delete(r.events, i, i+1)
	}
	u, isMapped := &r.disk.undo, r.hasMappedFiles.Load()
	if !isMapped {
		r.offer(m, "", string(crashstate.Kill), due)
	}
	if !r.options.Power {
		return
	}
	var offered []int
	for _, fileSystem := range wire.FileSystems() {
		names := 0
		for _, dir := range u.journals[fileSystem].dirs {
			names += len(dir.by)
		}
		if (names > 0 || len(u.files) > 0 || isMapped) && !slices.Contains(offered, names) {
			const many = 3
			offered = append(offered, names)
			r.offer(m, fileSystem, "power, names lost: "+strconv.Itoa(min(names, many)), due)
		}
	}
}

// offer offers one state to the chooser. fileSystem is empty for a kill, and crash names the kind
// of crash for the keys. after may be nil.
func (r *Recorder) offer(m *moment, fileSystem, crash string, after *event) {
	if r.shape == "" {
		r.timed(func() error {
			err := r.readTree(m)
			r.shape = m.tree.shape(m.root)
			return err
		})
	}
	what, context := []string{m.point, crash}, append([]string{r.shape}, r.recent...)
	if n := len(r.recent); n > 0 && changesShape(r.recent[n-1]) {
		what = append(what, r.recent[n-1]) // a file's first write comes from different code
	}
	if after != nil {
		what, context = []string{"after", after.name, crash}, []string{after.previous, m.point}
	}
	x := crashstate.Candidate{Preferred: slices.Contains(r.options.Points, m.point)}
	if r.origin != nil {
		what = append(what, "in recovery")
	}
	x.Coarse, x.Fine = crashstate.KeyOf(what...), crashstate.KeyOf(append(what, context...)...)
	r.chooser.Offer(x, func() (*captured, bool) { return r.capture(m, fileSystem) })
}

// timed calls do, adds its time to the time of captures, and reports whether it succeeded.
func (r *Recorder) timed(do func() error) bool {
	began := time.Now()
	err := do()
	if r.spent += time.Since(began); err != nil {
		r.failure = err
	}
	return err == nil
}

// readTree sets the tree of a moment, unless it has one.
func (r *Recorder) readTree(m *moment) (err error) {
	if m.tree != nil {
		return nil
	}
	t := tree{}
	if m.root, err = t.add(r.disk.dir); err != nil {
		return err
	}
	maps.DeleteFunc(r.disk.undo.cache, func(ino uint64, _ *cachedFile) bool {
		return t[ino] == nil && inodeOf(r.disk.undo.aside(ino)) == 0
	})
	m.tree = t
	return nil
}

// shape describes a directory by the patterns of its names, by whether each pattern has one, two or
// more files, and by which files are empty.
func (t tree) shape(root uint64) string {
	const many = 3
	counts := map[string]int{}
	for _, n := range t {
		name := failpoint.Pattern(n.path[len(t[root].path):])
		if n.Size == 0 {
			name += " empty"
		}
		counts[name] = min(counts[name]+1, many)
	}
	return strconv.Itoa(int(crashstate.KeyOf(fmt.Sprint(counts)))) // fmt sorts maps
}

// capture returns the state that a crash leaves at a moment. fileSystem is empty for a kill.
func (r *Recorder) capture(m *moment, fileSystem string) (c *captured, ok bool) {
	ok = r.timed(func() (err error) {
		c, err = r.captureAtMost(m, fileSystem, maxReadAtOnce, maxKeptBytes)
		return err
	})
	return c, ok
}

// captureAtMost is [Recorder.capture] with limits for the bytes that it reads, and for r.kept.
func (r *Recorder) captureAtMost(
	m *moment, fileSystem string, mayRead, mayKeep int64,
) (*captured, error) {
	u := &r.disk.undo
	if err := r.readTree(m); err != nil {
		return nil, err
	}
	c := &captured{State: crashstate.State{Crash: crashstate.Kill, Call: m.call, Point: m.point,
		Before: r.recent, FileSystem: fileSystem, At: time.Now()}}
	v := view{undo: u, tree: m.tree, fileSystem: fileSystem, read: func(ino uint64) ([]part, error) {
		return u.cache.read(ino, m.tree[ino], func(n int64) bool {
			mayRead -= n
			return mayRead >= 0 && r.kept < mayKeep
		}, func(n int64) { r.kept += n })
	}}
	if fileSystem != "" {
		c.Crash = crashstate.Power
		r.disk.applySyncfs(true)
		u.saveOld()
	}
	if m.torn != nil { // the kernel reuses the buffer of the write
		c.Crash, v.torn = crashstate.Torn, new(*m.torn)
		v.torn.left.Data = slices.Clone(v.torn.left.Data)
	}
	if err := v.list(m.root); err != nil {
		return nil, err
	}
	const maxLost = 6
	if c.files, c.Lost = v.files, v.lost; len(c.Lost) > maxLost {
		c.Lost = append(c.Lost[:maxLost], fmt.Sprintf("and %d more", len(v.lost)-maxLost))
	}
	if r.origin != nil {
		c.Earlier = &r.origin.State
	}
	return c, nil
}
