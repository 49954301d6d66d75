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

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// The node is blocked while a state is captured. These limits keep captures from distorting the
// run.
const (
	// All captures together may take initialBudget, plus 1/budgetDivisor of the elapsed time.
	initialBudget, budgetDivisor = 50 * time.Millisecond, 50
	// maxReadAtOnce bounds the bytes that one capture reads.
	maxReadAtOnce = 16 << 20
	// maxKeptBytes bounds the bytes that all captures of a disk put into memory.
	maxKeptBytes = 64 << 20
)

// Recorder captures crash states during a run, and loads them onto the disk afterwards. A crash
// state is the set of files that a kill or a power failure at some call would leave. The recorder
// offers each possible state to a [crashstate.Chooser], and captures only those that the chooser
// accepts. Its methods may be called concurrently.
type Recorder struct {
	disk    *Disk
	options crashstate.Options
	tear    Tear
	// hasMappedFiles is set once the kernel has written back pages of a mapped file. Dirty pages
	// survive a kill even if the disk has not seen them, so the state after a kill is then unknown.
	hasMappedFiles atomic.Bool

	// The mutex of the disk guards the fields below.

	chooser      *crashstate.Chooser[*capturedState]
	rng          *rand.Rand
	recentPoints []string      // the failpoints of the last calls, oldest first, without repeats
	shape        string        // see [tree.shape]; empty if it is not known
	marks        []pendingMark // marks whose state has not been offered yet
	lastMark     string        // the name of the latest mark

	began      time.Time
	timeSpent  time.Duration // the total time of all captures
	keptBytes  int64         // the memory that captures have used
	captureErr error         // of the latest capture that failed

	firstMount sync.Once
	initial    *capturedState // see [crashstate.Empty]
	baseline   *capturedState // see [crashstate.Baseline]
	current    *capturedState // the state under test
	imported   bool           // the baseline and the states come from an earlier run
	// runEnded is set by the first Load. From then on, states are captured only while the node
	// recovers from a loaded state, to test a second crash during recovery. recoveringFrom is that
	// state, or nil.
	runEnded       bool
	recoveringFrom *capturedState
}

// capturedState is a crash state with its files.
type capturedState struct {
	crashstate.State
	files []entry
}

// pendingMark is an event of the run that the harness has reported with [Recorder.Mark]. It
// requests the states of the first call after due. previous names the mark before it.
type pendingMark struct {
	name, previous string
	due            time.Time
}

// RecordStates makes the disk capture crash states. Call it before the disk is mounted. tear says
// where a write is torn; the disk never calls it twice at once.
func (d *Disk) RecordStates(o crashstate.Options, tear Tear) *Recorder {
	d.recorder = &Recorder{disk: d, options: o, tear: tear, began: time.Now(),
		chooser: crashstate.NewChooser[*capturedState](o.Tried, o.Seed),
		rng:     rand.New(rand.NewPCG(o.Seed, 1))}
	return d.recorder
}

// captureInitial captures the files that the node starts with. The node is not running yet, so this
// does not count against the capture limits.
func (r *Recorder) captureInitial() {
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	r.initial, r.captureErr = r.captureAtMost(&crashPoint{}, "", maxCopied, maxKeptBytes)
	r.keptBytes = 0
}

// Calls returns how many calls the node has made at disk failpoints.
func (r *Recorder) Calls() int {
	r.disk.failpoints.mu.Lock()
	defer r.disk.failpoints.mu.Unlock()
	return r.disk.failpoints.totalCalls
}

// Mark implements [crashstate.OpMark]. It schedules a capture at a random time soon after the
// event. It also captures the baseline if there is none yet and the node is a member of the
// cluster.
func (r *Recorder) Mark(mark crashstate.Mark) {
	const longestDelay, maxMarks = time.Second, 8
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	if len(r.marks) < maxMarks {
		delay := time.Duration(r.rng.Int64N(int64(longestDelay)))
		r.marks = append(r.marks, pendingMark{mark.Event, r.lastMark, time.Now().Add(delay)})
	}
	r.lastMark = mark.Event
	if r.baseline != nil || !mark.IsMember || !r.disk.isIntact() {
		return
	}
	// No state can be tested without a baseline, so it is worth a longer wait.
	r.timed(func() (err error) {
		r.baseline, err = r.captureAtMost(&crashPoint{}, "", maxCopied, r.keptBytes+maxKeptBytes)
		return err
	})
}

// isIntact reports whether the disk has power and no fault has damaged it or makes it fail. The
// caller holds mu.
func (d *Disk) isIntact() bool {
	faults := d.Ills()
	faults.SyncDelay = 0
	if faults != (wire.DiskFaults{}) || d.powerOff != nil || d.undo.keepAll {
		return false
	}
	for _, f := range d.undo.files {
		if len(f.lost) > 0 { // a sync has failed
			return false
		}
	}
	return true
}

// mayCapture reports whether capturing is enabled, the disk is intact, and time is left in the
// budget.
func (r *Recorder) mayCapture() bool {
	return (!r.runEnded || r.recoveringFrom != nil) && r.disk.isIntact() &&
		r.timeSpent < initialBudget+time.Since(r.began)/budgetDivisor
}

// crashPoint is a file system call at which crash states may be captured. All its states share one
// listing of the backing directory.
type crashPoint struct {
	call  string     // the call and its path, such as "sync wal/12.log"
	point string     // the call's failpoint, such as "sync wal/*.log"
	torn  *tornWrite // nil unless the power fails during the call

	tree tree // nil until it is needed
	root uint64
}

func newCrashPoint(call string, file *pathPattern) *crashPoint {
	return &crashPoint{call: call + " " + path.Clean(file.path), point: call + " " + file.pattern}
}

// beforeWrite offers the state that a power failure during a write leaves.
func (r *Recorder) beforeWrite(file *pathPattern, ino uint64, write extent) {
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	if write.Offset == 0 { // the shape changes if the file was empty
		defer func() { r.shape = "" }()
	}
	prefixLen := r.tear(write.Offset, len(write.Data))
	if prefixLen > 0 && r.options.Power && r.mayCapture() {
		cp := newCrashPoint(failpoint.Write, file)
		cp.torn = &tornWrite{ino, extent{write.Offset, write.Data[:prefixLen]}, len(write.Data)}
		r.offer(cp, wire.Ext4, string(crashstate.Torn), nil)
	}
}

// afterCall offers the states that crashes after a call leave.
func (r *Recorder) afterCall(call string, file *pathPattern) {
	const contextLength = 2
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	cp := newCrashPoint(call, file)
	if changesShape(cp.point) {
		r.shape = ""
	}
	if r.mayCapture() {
		r.offerAll(cp)
	}
	if n := len(r.recentPoints); n == 0 || r.recentPoints[n-1] != cp.point {
		r.recentPoints = append(slices.Clone(r.recentPoints[max(n+1-contextLength, 0):]), cp.point)
	}
}

// changesShape reports whether the call at a failpoint changes a name or sets the size of a file.
func changesShape(point string) bool {
	call, _, _ := strings.Cut(point, " ")
	return call != failpoint.Write && call != failpoint.Sync
}

// offerAll offers the state after a kill, and the state after a power failure on each file system.
// Of file systems that would lose the same number of names, it offers only the first.
func (r *Recorder) offerAll(cp *crashPoint) {
	var due *pendingMark
	isDue := func(m pendingMark) bool { return time.Now().After(m.due) }
	if i := slices.IndexFunc(r.marks, isDue); i >= 0 {
		due = new(r.marks[i])
		r.marks = slices.Delete(r.marks, i, i+1)
	}
	u, isMapped := &r.disk.undo, r.hasMappedFiles.Load()
	if !isMapped {
		r.offer(cp, "", string(crashstate.Kill), due)
	}
	if !r.options.Power {
		return
	}
	var offered []int
	for _, fileSystem := range wire.FileSystems() {
		lostNames := 0
		for _, dir := range u.journals[fileSystem].dirs {
			lostNames += len(dir.byName)
		}
		if (lostNames > 0 || len(u.files) > 0 || isMapped) && !slices.Contains(offered, lostNames) {
			const many = 3
			offered = append(offered, lostNames)
			r.offer(cp, fileSystem, "power, names lost: "+strconv.Itoa(min(lostNames, many)), due)
		}
	}
}

// offer offers one state to the chooser, with a coarse and a fine key by which the chooser
// recognizes similar states. fileSystem is empty for a kill. crash describes the kind of crash for
// the keys. mark is the mark that requested the state, or nil.
func (r *Recorder) offer(cp *crashPoint, fileSystem, crash string, mark *pendingMark) {
	if r.shape == "" {
		r.timed(func() error {
			err := r.readTree(cp)
			r.shape = cp.tree.shape(cp.root)
			return err
		})
	}
	coarse, detail := []string{cp.point, crash}, append([]string{r.shape}, r.recentPoints...)
	if n := len(r.recentPoints); n > 0 && changesShape(r.recentPoints[n-1]) {
		coarse = append(coarse, r.recentPoints[n-1]) // a file's first write comes from different code
	}
	if mark != nil {
		coarse, detail = []string{"after", mark.name, crash}, []string{mark.previous, cp.point}
	}
	candidate := crashstate.Candidate{Preferred: slices.Contains(r.options.Points, cp.point)}
	if r.recoveringFrom != nil {
		coarse = append(coarse, "in recovery")
	}
	candidate.CoarseKey = crashstate.KeyOf(coarse...)
	candidate.FineKey = crashstate.KeyOf(append(coarse, detail...)...)
	r.chooser.Offer(candidate, func() (*capturedState, bool) { return r.capture(cp, fileSystem) })
}

// timed calls do, adds its time to the time of captures, and reports whether it succeeded.
func (r *Recorder) timed(do func() error) bool {
	began := time.Now()
	err := do()
	r.timeSpent += time.Since(began)
	if err != nil {
		r.captureErr = err
	}
	return err == nil
}

// readTree lists the backing directory into cp.tree, unless that has been done. It also drops
// deleted files from the content cache.
func (r *Recorder) readTree(cp *crashPoint) (err error) {
	if cp.tree != nil {
		return nil
	}
	t := tree{}
	if cp.root, err = t.add(r.disk.dir); err != nil {
		return err
	}
	maps.DeleteFunc(r.disk.undo.cache, func(ino uint64, _ *cachedFile) bool {
		return t[ino] == nil && inodeOf(r.disk.undo.stashPath(ino)) == 0
	})
	cp.tree = t
	return nil
}

// shape returns a fingerprint of the directory's layout: the patterns of its paths, whether each
// pattern matches one, two or more files, and which files are empty.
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

// capture returns the state that a crash at cp leaves. fileSystem is empty for a kill.
func (r *Recorder) capture(cp *crashPoint, fileSystem string) (c *capturedState, ok bool) {
	ok = r.timed(func() (err error) {
		c, err = r.captureAtMost(cp, fileSystem, maxReadAtOnce, maxKeptBytes)
		return err
	})
	return c, ok
}

// captureAtMost is like [Recorder.capture], but fails if it would read more than maxRead bytes, or
// if r.keptBytes reaches maxKept.
func (r *Recorder) captureAtMost(
	cp *crashPoint, fileSystem string, maxRead, maxKept int64,
) (*capturedState, error) {
	u := &r.disk.undo
	if err := r.readTree(cp); err != nil {
		return nil, err
	}
	c := &capturedState{State: crashstate.State{Crash: crashstate.Kill, Call: cp.call, Point: cp.point,
		Before: r.recentPoints, FileSystem: fileSystem, At: time.Now()}}
	v := crashView{undo: u, tree: cp.tree, fileSystem: fileSystem}
	v.read = func(ino uint64) ([]extent, error) {
		return u.cache.read(ino, cp.tree[ino], func(n int64) bool {
			maxRead -= n
			return maxRead >= 0 && r.keptBytes < maxKept
		}, func(n int64) { r.keptBytes += n })
	}
	if fileSystem != "" {
		c.Crash = crashstate.Power
		r.disk.applySyncfs(true)
		u.commitExpired()
	}
	if cp.torn != nil { // the kernel reuses the buffer of the write
		c.Crash, v.torn = crashstate.Torn, new(*cp.torn)
		v.torn.prefix.Data = slices.Clone(v.torn.prefix.Data)
	}
	if err := v.list(cp.root); err != nil {
		return nil, err
	}
	const maxLost = 6
	c.files, c.Lost = v.files, v.lost
	if len(c.Lost) > maxLost {
		c.Lost = append(c.Lost[:maxLost], fmt.Sprintf("and %d more", len(v.lost)-maxLost))
	}
	if r.recoveringFrom != nil {
		c.Earlier = &r.recoveringFrom.State
	}
	return c, nil
}
