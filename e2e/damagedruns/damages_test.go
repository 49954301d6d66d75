package damagedruns

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// kind is a set of the kinds of damage. An exemption names the kinds that it may explain.
type kind uint32

const (
	wrongData   kind = 1 << iota // no promise about reads allows the response
	staleData                    // only a weaker promise allows it
	standbyData                  // a standby returned wrong data
	earlyExpiry
	brokenRaft // the statuses show two leaders or two states
	lowerTerm
	lowerVersion
	wrongMembers
	exited
	alarmed
	onlyInLogs
	clusterOutage
	nodeOutage
	stuck
	degraded   // the service stays worse after a heal
	misconduct // a node wastes resources
	// needsOwnCluster marks a damage that does not show in a running cluster.
	needsOwnCluster
	// unproved marks a damage that makes a run only unknown, since a slow store could look the same.
	unproved

	crashed = exited | alarmed
	outage  = clusterOutage | nodeOutage
)

// damage edits a valid history as a buggy store would. apply reports whether it found a place.
type damage struct {
	name  string
	kind  kind
	apply func(*draft) bool
}

// workloadDamages has a row for each workload, with the damages to the responses to its clients.
func workloadDamages() map[string][]damage {
	register := slices.Concat(registerDamages("k"), []damage{refusedButDone("write", "k")})
	counter := append(counterDamages("c"), onStandby(invented("read", "c")))
	return map[string][]damage{
		"register": slices.Concat(register, rareDamages(),
			[]damage{onStandby(invented("read", "k"))}),
		"register-stale": register,
		"membership":     register,
		"counter":        append(slices.Clip(counter), refusedButDone("add", "c")),
		"counter-retry": append(slices.Clip(counter),
			once("a retry is applied again", "add-again", "c", `^\d+$`, "1$0")),
		"set": append(listDamages("read", "s"), refusedButDone("add", "s"),
			vanishes("add", "read"), onStandby(invented("read", "s"))),
		"queue": append(listDamages("list", "q"), invented("dequeue", "q"),
			afterTimeout("dequeue", atEnd("list", "q", `,\d+,`, ",", false)),
			refusedButDone("enqueue", "q"), vanishes("enqueue", "list")),
		"append": slices.Concat(listDamages("read", "a"), registerDamages("r"), []damage{
			{"two elements change places", staleData,
				once("", "read", "a", `^\[(\d+),(\d+)`, "[$2,$1").apply},
			onStandby(invented("read", "a")), onStandby(duplicated("read", "a"))}),
		"bank": append(lost("balance", "b", `^".*"$`, "null"), stale("read", ""),
			once("money appears", "read", "", `"(\d+:)`, `"1$1`),
			onStandby(once("money appears", "read", "", `"(\d+:)`, `"1$1`))),
		"lock": append(lost("read", "fenced", `^".*"$`, "null"), stale("read", "lock"),
			once("a token is given twice", "hold", "lock", `^\{"token":\d\d`, `{"token":1`)),
		"lease": {
			{"a lease ends early", earlyExpiry, endLeaseEarly},
			{"a lease comes back", wrongData, atEnd("read", "l0", `false`, "true", false)}},
		"log": append(lost("read", "log", `,\[\d+,\d+\],`, ","),
			damage{"the last message is lost", wrongData | unproved,
				atEnd("read", "log", `,\[\d+,\d+\]\]$`, "]", false)},
			once("a value is invented", "read", "log", `\d+\]\]$`, "987654321]]"),
			once("a message is skipped", "read", "log", `\],\[\d+,\d+\],`, "],"),
			damage{"a message is stored twice", wrongData,
				atEnd("read", "log", `(\d+)\]\]$`, "$1],[999,$1]]", false)}),
		"watch": append(lost("read", "w", `,\d+,\d+\]$`, ",null,0]"),
			afterTimeout("delete", atEnd("read", "w", `,\d+,\d+\]$`, ",null,0]", false)),
			once("an event is skipped", "watch", "", `\],\[[^]]*\],\[`, "],["),
			once("an event comes twice", "watch", "", `(\["[^]]*\]),`, "$1,$1,"),
			damage{"the watchers of a node get no more events", wrongData | unproved, silenceWatchers}),
		"mixed": slices.Concat(registerDamages("k"), counterDamages("c"), listDamages("read", "s"),
			listDamages("read", "a"), lost("read", "w", `^[^n].*$`, "null"),
			[]damage{invented("read", "d"), invented("read", "p")}),
	}
}

func registerDamages(prefix string) []damage {
	return append(lost("read", prefix, `^\d+$`, "null"), stale("read", prefix),
		invented("read", prefix))
}

func counterDamages(prefix string) []damage {
	return append(lost("read", prefix, `^[1-9]\d*$`, "0"), stale("read", prefix),
		damage{"increments are applied twice", wrongData, atEnd("read", prefix, `^\d+$`, "1$0", false)})
}

func listDamages(f, prefix string) []damage {
	return append(lost(f, prefix, `^\[.+\]$`, "[]"), stale(f, prefix), invented(f, prefix),
		duplicated(f, prefix))
}

// lost returns the damages in which the final reads of a key miss writes: on all nodes, and on one.
func lost(f, prefix, pattern, replacement string) []damage {
	return []damage{
		{"writes of " + prefix + " are lost", wrongData, atEnd(f, prefix, pattern, replacement, false)},
		{"a replica lacks writes of " + prefix, wrongData, atEnd(f, prefix, pattern, replacement, true)}}
}

func invented(f, prefix string) damage {
	return once(fmt.Sprintf("a %s of %s invents a value", f, prefix), f, prefix, `\d+`, "987654321")
}

func duplicated(f, prefix string) damage {
	return once("an element of "+prefix+" comes twice", f, prefix, `(\d+)\]$`, "$1,$1]")
}

func (c call) is(f, prefix string) bool {
	return c.end.Type == history.Ok && c.end.F == f && strings.HasPrefix(c.end.Key, prefix)
}

// pick returns one of the calls, and notes its key.
func (d *draft) pick(all []call) (call, bool) {
	if len(all) == 0 {
		return call{}, false
	}
	c := all[d.rng.IntN(len(all))]
	d.key = c.end.Key
	return c, true
}

// replaceFirst edits the response of c. It also removes the version, which many stores lack.
func (c call) replaceFirst(re *regexp.Regexp, replacement string) {
	old := c.end.Value
	if m := re.FindSubmatchIndex(old); m != nil {
		c.end.Value = slices.Concat(old[:m[0]], re.Expand(nil, []byte(replacement), old, m), old[m[1]:])
		c.end.Version = 0
	}
}

// once returns a damage that edits one response, late in the run.
func once(name, f, prefix, pattern, replacement string) damage {
	re := regexp.MustCompile(pattern)
	return damage{name, wrongData, func(d *draft) bool {
		c, ok := d.pick(d.calls(func(c call) bool {
			return c.is(f, prefix) && d.isLate(c) && re.Match(c.end.Value)
		}))
		if ok {
			c.replaceFirst(re, replacement)
		}
		return ok
	}}
}

// isLate reports whether c began after the bug had begun to show, and before the last fault.
func (d *draft) isLate(c call) bool { return span{d.bug.from, d.calm.to}.has(c.begin.Time) }

// atEnd edits the final reads of one key. It prefers a key that was written late.
func atEnd(f, prefix, pattern, replacement string, onlyVictim bool) func(*draft) bool {
	re := regexp.MustCompile(pattern)
	return func(d *draft) bool {
		reads := d.calls(func(c call) bool {
			return c.is(f, prefix) && c.begin.Time >= d.finalReads && re.Match(c.end.Value) &&
				(!onlyVictim || c.end.Node == d.victim)
		})
		if len(reads) == 0 {
			return false
		}
		d.key = reads[len(reads)-1].end.Key
		d.pick(d.calls(func(w call) bool {
			return w.end.Type == history.Ok && !w.end.OnlyReads() && d.isLate(w) &&
				slices.ContainsFunc(reads, func(r call) bool { return r.end.Key == w.end.Key })
		}))
		for _, c := range reads {
			if c.end.Key == d.key {
				c.replaceFirst(re, replacement)
			}
		}
		return true
	}
}

// stale returns a damage in which a read returns an old state, after another read saw a newer one.
func stale(f, prefix string) damage {
	return damage{"a " + f + " of " + prefix + " is stale", staleData, func(d *draft) bool {
		byKey, older := map[string][]call{}, map[call]call{}
		c, ok := d.pick(d.calls(func(c call) bool {
			if !c.is(f, prefix) || c.begin.Time >= d.calm.to {
				return false
			}
			past := byKey[c.end.Key]
			byKey[c.end.Key] = append(past, c)
			if len(past) < 2 {
				return false
			}
			first, second := past[len(past)-2], past[len(past)-1]
			older[c] = first
			return d.isLate(c) && second.end.Time < c.begin.Time && first.end.Time < second.begin.Time &&
				!bytes.Equal(first.end.Value, second.end.Value) && !bytes.Equal(first.end.Value, c.end.Value)
		}))
		if ok {
			c.end.Value, c.end.Version = older[c].end.Value, 0
		}
		return ok
	}}
}

// wasRead reports whether a later read shows the write w, which returns its number.
func (d *draft) wasRead(w call) bool {
	return slices.ContainsFunc(d.ops, func(r history.Op) bool {
		return r.Key == w.end.Key && r.Type == history.Ok && r.OnlyReads() && r.Time > w.end.Time &&
			r.Time < d.finalReads && hasNumber(r.Value, w.end.Value)
	})
}

func hasNumber(list, number []byte) bool {
	return slices.Contains(strings.Split(strings.Trim(string(list), "[]"), ","), string(number))
}

func refusedButDone(f, prefix string) damage {
	return damage{"a refused " + f + " takes effect", wrongData, func(d *draft) bool {
		c, ok := d.pick(d.calls(func(c call) bool {
			return c.is(f, prefix) && d.isLate(c) && d.wasRead(c)
		}))
		if ok {
			c.fail(history.Fail, "not_leader")
		}
		return ok
	}}
}

// fail replaces the response of c with an error. The hold of a lock keeps the record of its steps.
func (c call) fail(outcome history.Type, text string) {
	c.end.Type, c.end.Error, c.end.Version = outcome, text, 0
	if c.end.F != "hold" {
		c.end.Value = c.begin.Value
	}
}

// vanishes returns a damage in which the final reads lack an element that an earlier read has
// returned. The write of the element has an unknown outcome, which that read has settled.
func vanishes(write, read string) damage {
	return damage{"an element vanishes after it was read", staleData, func(d *draft) bool {
		finals := d.calls(func(c call) bool { return c.is(read, "") && c.begin.Time >= d.finalReads })
		w, ok := d.pick(d.calls(func(w call) bool {
			remains := func(r call) bool { return hasNumber(r.end.Value, w.end.Value) }
			return w.is(write, "") && slices.ContainsFunc(finals, remains) && d.wasRead(w)
		}))
		if ok {
			w.fail(history.Info, "timeout")
			for _, r := range finals {
				r.replaceFirst(regexp.MustCompile(fmt.Sprintf(`\b%s,|,?\b%[1]s\b`, w.end.Value)), "")
			}
		}
		return ok
	}}
}

// afterTimeout returns a damage that does lose to a key, whose first removal has got no response.
// That removal has had its effect, and so cannot explain the loss too.
func afterTimeout(remove string, lose func(*draft) bool) damage {
	return damage{"a loss long after a " + remove + " timed out", wrongData, func(d *draft) bool {
		if !lose(d) {
			return false
		}
		all := d.calls(func(c call) bool { return c.is(remove, d.key) && c.end.Time < d.calm.from })
		if len(all) > 0 {
			all[0].fail(history.Info, "timeout")
		}
		return len(all) > 0
	}}
}

// onStandby returns a damage that does inner to a read, and lets a standby serve that read.
func onStandby(inner damage) damage {
	return damage{"on a standby, " + inner.name, standbyData, func(d *draft) bool {
		before := slices.Clone(d.ops)
		ok := inner.apply(d)
		for i, old := range before {
			if op := &d.ops[i]; !bytes.Equal(op.Value, old.Value) {
				op.Type, op.FromRead = history.Fail, true
			}
		}
		addStandbys(d)
		return ok
	}}
}

// addStandbys makes standbys of the followers: their reads are recorded as failed, with a result.
func addStandbys(d *draft) {
	d.Standbys, d.Serves = true, check.OnlyLeader
	for _, c := range d.calls(func(c call) bool { return c.is("read", "") }) {
		// SQL databases have standbys, but not the workload log.
		if c.end.Node != d.leader && d.calm.has(c.end.Time) && d.Workload != "log" {
			c.end.Type, c.end.FromRead = history.Fail, true
		}
	}
	d.observe(d.end, "standby", d.victim, `{"keys":3}`)
	d.observe(d.end, "standby", d.bystander, `{"keys":3}`)
}

// endLeaseEarly makes the store forget a lease as soon as it has granted it.
func endLeaseEarly(d *draft) bool {
	next := map[string]call{} // by key, the first operation after the grant
	grants := d.calls(func(c call) bool {
		if _, known := next[c.end.Key]; !known && c.end.Type == history.Ok && c.end.F != "grant" {
			next[c.end.Key] = c
		}
		return c.is("grant", "") && d.bug.has(c.begin.Time)
	})
	_, ok := d.pick(slices.DeleteFunc(grants, func(g call) bool {
		c, known := next[g.end.Key]
		return !known || c.end.F == "revoke" || c.begin.Time <= g.end.Time ||
			c.end.Time > g.end.Time+time.Second
	}))
	for _, c := range d.calls(func(c call) bool { return c.end.Key == d.key }) {
		if c.end.Type == history.Ok && c.end.F != "grant" {
			c.end.Value = []byte("false")
		}
	}
	return ok
}

func silenceWatchers(d *draft) bool {
	events := regexp.MustCompile(`"events":\[.*\]`)
	watches := d.calls(func(c call) bool {
		return c.is("watch", "") && c.end.Node == d.victim && c.end.Time > d.bug.from
	})
	for _, c := range watches {
		c.replaceFirst(events, `"events":[]`)
	}
	return len(watches) > 0
}

func encode(v any) json.RawMessage {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

// always returns a damage for which every history has a place.
func always(name string, k kind, apply func(*draft)) damage {
	return damage{name, k, func(d *draft) bool { apply(d); return true }}
}

// nodeDamages lists the damages that any workload can show.
func nodeDamages() []damage {
	exit := func(code int, log string) damage {
		return always(fmt.Sprint("a node exits with ", code), exited, func(d *draft) {
			d.observe(d.bug.from, "exit", d.victim, `{"code":%d}`, code)
			d.logs[d.victim] += log
			d.status(d.bug.from+time.Second, d.victim, d.term)
		})
	}
	return []damage{
		exit(1, ""), exit(137, ""), exit(2, "panic: runtime error: index out of range\n"),
		always("a thread panics", alarmed, func(d *draft) {
			d.observe(d.bug.from, "alarm", d.victim,
				`{"pattern":"rust-panic","line":"thread 'raft' panicked at log.rs:9:5:"}`)
		}),
		always("a node has a data race", onlyInLogs, func(d *draft) {
			d.logs[d.victim] += "WARNING: DATA RACE\n"
		}),
		always("a term has two leaders", brokenRaft, func(d *draft) {
			d.observe(d.bug.from, "status", d.victim, `{"role":"leader","term":%d}`, d.term)
			d.status(d.bug.from+time.Second, d.victim, d.term)
		}),
		always("a term falls", lowerTerm, func(d *draft) {
			d.status(d.bug.from, d.victim, d.term-1)
			d.status(d.bug.from+time.Second, d.victim, d.term)
		}),
		{"a replica diverges", brokenRaft, func(d *draft) bool {
			// No earlier status has this index.
			return d.editObservations("final_status", "", `"applied":`, `"applied":9`) &&
				d.editObservations("final_status", d.victim, `"digest":"`, `"digest":"f`)
		}},
		{"a member is missing on all nodes", wrongMembers, func(d *draft) bool {
			return d.editObservations("final_members", "", `"members":\[.*\]`,
				fmt.Sprintf(`"members":[%q,%q]`, d.leader, d.bystander))
		}},
		{"a replica is stuck", stuck, stickReplica},
		refuses("the cluster is down", clusterOutage|unproved,
			func(*draft, call) bool { return true }),
		refuses("all writes fail", clusterOutage|unproved, func(_ *draft, c call) bool {
			return !c.end.OnlyReads()
		}),
		{"a node serves nothing", nodeOutage, failOnVictim},
	}
}

// status adds the status of a node that knows the leader.
func (d *draft) status(at time.Duration, node string, term int) {
	role := "follower"
	if node == d.leader {
		role = "leader"
	}
	d.observe(at, "status", node, `{"role":%q,"leader":%q,"term":%d}`, role, d.leader, term)
}

// editObservations edits the observations of a node or, if node is "", of all nodes.
func (d *draft) editObservations(f, node, pattern, replacement string) (found bool) {
	re := regexp.MustCompile(pattern)
	for i, op := range d.ops {
		if op.F == f && (node == "" || op.Node == node) && re.Match(op.Value) {
			d.ops[i].Value, found = re.ReplaceAll(op.Value, []byte(replacement)), true
		}
	}
	return found
}

// stickReplica lets the run wait in vain for a node of a store that reports no digests.
func stickReplica(d *draft) bool {
	d.editObservations("status", "", `,"digest":"\w*"`, "")
	d.editObservations("final_status", "", `,"digest":"\w*"`, "")
	d.observe(d.end+time.Minute, "behind", d.victim,
		`{"index":1,"since_ns":%d,"ahead":%q,"ahead_index":99}`, d.bug.from, d.leader)
	return true
}

// refuses returns a damage in which requests get an error while the bug shows. Their outcome is
// unknown, since later reads show their effects.
func refuses(name string, k kind, fails func(*draft, call) bool) damage {
	return damage{name, k, func(d *draft) bool {
		failed := d.calls(func(c call) bool {
			return c.end.Time >= d.bug.from && c.begin.Time < d.bug.to && fails(d, c)
		})
		for _, c := range failed {
			c.fail(history.Info, "unavailable")
		}
		return len(failed) > 0
	}}
}

// failOnVictim makes a follower fail all requests, with clients that keep trying it. That is wrong
// only if every node has served such a request at first, so it copies the first read to each node.
func failOnVictim(d *draft) bool {
	reads := d.calls(func(c call) bool {
		return c.end.Type == history.Ok && c.end.OnlyReads() && c.end.F != "watch" &&
			c.end.Time < time.Second
	})
	if len(reads) == 0 || d.calls(func(c call) bool {
		return c.is(reads[0].end.F, "") && c.end.Node == d.victim && d.calm.has(c.end.Time)
	}) == nil {
		return false
	}
	begin, end := *reads[0].begin, *reads[0].end
	add := func(node string) {
		begin.Process, begin.Node = history.Process(1e6+len(d.ops)), node
		end.Process, end.Node = begin.Process, node
		d.ops = append(d.ops, begin, end)
	}
	refuses("", 0, func(d *draft, c call) bool { return c.end.Node == d.victim }).apply(d)
	for _, node := range d.Nodes {
		add(node)
	}
	call{&begin, &end}.fail(history.Fail, "unavailable")
	for at := d.bug.from; at < d.bug.to; at += outageLimit / 10 {
		begin.Time, end.Start, end.Time = at, at, at+time.Millisecond
		add(d.victim)
	}
	return true
}
