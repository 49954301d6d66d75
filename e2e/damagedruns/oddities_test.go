package damagedruns

import (
	"fmt"
	"hash/crc32"
	"net/http"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run"
)

// oddity is a harmless trait of a shop or of its run, which gives raftcheck a reason to mask or to
// skip something. It also stands for a change in a new build.
type oddity struct {
	trait
	// reasons are those that its run must give. needsBug names a checker if they come up only beside a
	// bug that this checker finds.
	reasons  []string
	needsBug string
	// mayBeUnknown says that a correct shop need not be valid with it.
	mayBeUnknown bool
	// endsReference says that reference runs can prove nothing after it. A bug that only they find may
	// then give a valid run, but that run must not count towards a fix either.
	endsReference bool

	// plan replaces the [shopPlan], configure changes the settings, and edit the history.
	plan      string
	configure func(*config.Config, *run.Request)
	edit      func(*draft)
}

// undecided returns o with mayBeUnknown.
func (o oddity) undecided() oddity {
	o.mayBeUnknown = true
	return o
}

const (
	extraRead  = "extra: {path: /extra}"
	extraWrite = "extra-write: {method: POST, path: /extra-write/$unique, weight: 100}"
)

// noise lists the oddities of responses that differ from those of a calm cluster.
func noise() []oddity {
	// stamped makes each write store a value, which all responses show.
	stamped := func(name string, value func(*request) any, reasons ...string) oddity {
		return oddity{reasons: reasons, trait: trait{name: name, after: func(r *request) {
			if r.isWrite {
				r.note = value(r)
			}
			r.body["stamp"] = r.note
		}}}
	}
	randomID := func(r *request) { r.newID = fmt.Sprint("o", r.rng.Uint32()) }
	return []oddity{
		stamped("a time", func(r *request) any { return r.Now.UTC().Format(time.RFC3339Nano) }),
		stamped("a random value", func(r *request) any { return r.rng.Uint32() },
			"it differs between reference runs"),
		stamped("a position in the log", func(r *request) any { return r.Applied + r.Term }),
		stamped("large responses", func(*request) any { return strings.Repeat("large ", 200) }),
		stamped("a secret", func(r *request) any { return fmt.Sprint("[secret] ", r.Term) },
			"it has a secret"),
		{trait: trait{name: "random IDs, and an ETag", before: randomID, after: func(r *request) {
			if r.route == "account" && len(r.orders) > 0 {
				r.body["oldest"] = r.orders[0]["id"]
			}
			r.header = fmt.Sprintf("ETag: \"%x\"\r\n", crc32.ChecksumIEEE(encode(r.body)))
		}}, reasons: []string{"a request had an ID that no write had returned", string(api.OtherBody)}},
		{trait: trait{name: "a weak ETag that is never the same", after: func(r *request) {
			r.header = fmt.Sprintf("ETag: W/\"%d\"\r\n", r.rng.Uint32())
		}}},
		{trait: trait{name: "the response with a random ID is lost", before: randomID,
			after: on("order", func(r *request) {
				if r.clusters == 1 && r.Term > r.firstTerm && r.created%keptOrders == 0 {
					r.code = http.StatusGatewayTimeout
				}
			})}, reasons: []string{"it has an ID that cannot be mapped"}, endsReference: true},
		{trait: trait{name: "another write has a random balance", write: extraWrite,
			after: on("extra-write", func(r *request) { r.body["balance"] = r.rng.Uint32() })}},
		{trait: trait{name: "a duration is seldom different", after: func(r *request) {
			if r.body["took"] = 0; r.route == "pay" && r.payments == 1 {
				r.body["took"] = r.rng.Uint32()
			}
		}}, reasons: []string{"it often differs by chance in another write"}},
	}
}

// oddWrites lists the oddities of a further write.
func oddWrites() []oddity {
	extra := func(name, keys string, respond func(*request), reasons ...string) oddity {
		return oddity{reasons: reasons, trait: trait{name: name, after: on("extra-write", respond),
			write: strings.Replace(extraWrite, "}", keys+"}", 1)}}
	}
	afterFailover := func(code int) func(*request) {
		return when(func(r *request) bool { return r.Term > r.firstTerm },
			func(r *request) { r.code = code })
	}
	endsReference := func(o oddity) oddity {
		o.needsBug, o.endsReference = api.SameAsReference, true
		return o
	}
	return []oddity{
		endsReference(extra("a status by chance", "",
			func(r *request) { r.code = []int{200, 409}[r.rng.IntN(2)] },
			"the reference runs differ in the outcome of a write")).undecided(),
		endsReference(extra("many writes get no response", "", func(r *request) {
			if r.clusters == 1 && r.Applied%3 != 0 {
				r.code = http.StatusGatewayTimeout
			}
		}, "too many writes had no known outcome")),
		endsReference(extra("a write fails on a calm cluster", "", func(r *request) {
			if r.clusters > 1 {
				r.code = http.StatusGatewayTimeout
			}
		}, "the reference run failed")).undecided(),
		extra("a condition has no result", ", always: '.missing >= 0'", func(*request) {},
			string(api.NoResult)).undecided(),
		extra("a response has very many values", ", unique: all", func(r *request) {
			if r.body["all"] = []string{r.arg}; r.note == nil {
				all := make([]int, 10_001)
				for i := range all {
					all[i] = -i
				}
				r.body["all"], r.note = all, true
			}
		}, string(api.TooManyValues)).undecided(),
		endsReference(extra("a quota is used up", "", afterFailover(http.StatusTooManyRequests),
			string(api.OverQuota))).undecided(),
		endsReference(oddity{reasons: []string{string(api.TaskUnclear)},
			trait: trait{name: "a task cannot be polled",
				write: strings.Replace(extraWrite, "}", ", poll: {path: /task}}", 1),
				after: func(r *request) {
					on("extra-write", afterFailover(http.StatusAccepted))(r)
					on("task", func(r *request) { r.code = http.StatusNotFound })(r)
				}}}).undecided(),
		{trait: trait{name: "a write lands late", read: extraRead, write: extraWrite, after: landLate},
			reasons:      []string{"a write without a known outcome may have taken effect late"},
			mayBeUnknown: true},
	}
}

// landLate holds up a write until all nodes have restarted, and then shows it in a read.
func landLate(r *request) {
	switch held, isHeld := r.note.(string); {
	case r.route == "extra-write" && r.note == nil && r.Term > r.firstTerm:
		r.note, r.code, r.delay = r.arg, http.StatusGatewayTimeout, time.Second
	case !r.isWrite && isHeld && r.ID == r.Leader && r.ProcessOf("n2").Restarted && r.appendToLog():
		r.note, r.isWrite = []string{held}, true
	}
	if r.route == "extra" {
		r.body["landed"], _ = r.note.([]string)
	}
}

// oddRead returns an oddity of a further read.
func oddRead(name, line string, respond func(*request), reasons ...string) oddity {
	return oddity{trait: trait{name: name, read: line, after: on("extra", respond)}, reasons: reasons}
}

// oddReads lists the reads that cannot be compared.
func oddReads() []oddity {
	fails := func(code int) func(*request) { return func(r *request) { r.code = code } }
	// alone returns a read that shows writes, and that a follower without a leader treats otherwise.
	alone := func(name string, change func(*request), reason string) oddity {
		return oddRead(name, extraRead, func(r *request) {
			if r.body["count"] = r.created; r.Leader == "" {
				change(r)
			}
		}, reason)
	}
	empty := alone("a follower that is cut off has an empty state",
		func(r *request) { r.body["count"] = 0 }, "a follower responded otherwise once it was cut off")
	empty.plan = strings.Replace(shopPlan, "checkpoint: after", "checkpoint: around", 1)
	return []oddity{
		oddRead("a constant read", extraRead, func(*request) {}, "no write changed its response"),
		oddRead("a read is always refused", extraRead, fails(404), "it was always refused"),
		oddRead("a read always fails", extraRead, fails(502), "no node answered it"),
		oddRead("only the leader answers a read", "extra: {path: /extra, leader: true}",
			func(r *request) { r.body["count"] = r.created },
			"the node does not answer it", "only one node answers it"),
		alone("followers forward a read", fails(503), "no follower accepted it without the leader"),
		alone("followers try the leader first", func(r *request) { r.delay = time.Second / 5 },
			"a follower that was cut off was slow, as if it tried the leader first"),
		oddRead("a read never settles", extraRead, func(r *request) { r.body["now"] = r.Now },
			"the responses did not settle", "it was not sent").undecided(),
		oddRead("an object expires", extraRead,
			func(r *request) { r.body["held"] = time.Since(r.writtenAt) < time.Second },
			"the state also changes by itself").undecided(),
		empty,
	}
}

// oddLists lists the lists that cannot be read to their end.
func oddLists() []oddity {
	list := func(name, line string, reason api.Reason, change func(*request)) oddity {
		return oddRead(name, line, func(r *request) {
			r.body = object{"items": []string{r.page}, "next_page_token": r.page + "x", "has_more": true}
			change(r)
		}, string(reason)).undecided()
	}
	return []oddity{
		list("a list has no token", extraRead, api.NextPageUnknown,
			func(r *request) { delete(r.body, "next_page_token") }),
		list("a later page fails", extraRead, api.PageFailed,
			when(func(r *request) bool { return r.page != "" }, func(r *request) { r.code = 502 })),
		list("pages repeat", extraRead, api.PagesRepeat,
			when(func(r *request) bool { return r.page == "xx" },
				func(r *request) { r.body["next_page_token"] = "x" })),
		list("a list has many pages", "extra: {path: /extra, query: {limit: $amount?}}", api.TooManyPages,
			func(r *request) {
				if r.Applied < 20 || r.Applied > 40 || !r.hasLimit {
					r.body = object{"items": []string{}}
				}
			}),
	}
}
