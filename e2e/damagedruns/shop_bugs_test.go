package damagedruns

import (
	"net/http"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// shopBug is a damage to the store's own requests. An edit of a history would not do, since the
// harness itself compares responses, and asks again.
type shopBug struct {
	trait
	// seenBy is the checker that finds it.
	seenBy string
}

// shopBugs lists the bugs. Each shows in as few fields as possible, so that a single mask that is
// too wide hides it.
func shopBugs() []shopBug {
	// inFailover applies the first such write after a change of the leader another number of times.
	inFailover := func(name, route string, times int) shopBug {
		return shopBug{trait{name: name, before: func(r *request) {
			if r.route == route && r.Term > r.firstTerm && !r.isHit {
				r.isHit, r.times = true, times
			}
		}, after: func(r *request) {
			if r.times == 0 {
				r.body["serial"] = r.payments
			}
		}}, api.SameAsReference}
	}
	wrong := func(name, seenBy, route string, change func(*request)) shopBug {
		return shopBug{trait{name: name, after: on(route, change)}, seenBy}
	}
	onceRestarted := func(nodes ...sut.NodeID) func(*request) bool {
		return func(r *request) bool {
			return !slices.ContainsFunc(nodes, func(n sut.NodeID) bool { return !r.ProcessOf(n).Restarted })
		}
	}
	isLate := func(r *request) bool { return r.Term > r.firstTerm }
	return []shopBug{
		inFailover("all nodes lose a payment", "pay", 0),
		inFailover("all nodes apply a payment twice", "pay", 2),
		inFailover("all nodes apply an order twice, which shifts the IDs", "order", 2),
		wrong("a follower has another balance", api.SameResponses, "account",
			when(func(r *request) bool { return r.ID == "n3" && r.Term > r.firstTerm && r.balance > 0 },
				func(r *request) { r.body["balance"] = r.balance - 1 })),
		wrong("a follower lacks an order on the last page", api.SameResponses, "orders",
			when(func(r *request) bool { return r.ID == "n3" && r.Term > r.firstTerm && r.page != "" },
				func(r *request) { r.body["orders"] = r.orders[len(r.orders)-1:] })),
		wrong("a restart of all nodes loses a payment", api.StateSurvives, "account",
			when(onceRestarted("n1", "n2", "n3"), func(r *request) { r.body["balance"] = r.balance - 1 })),
		wrong("a read stops working", api.RequestsWork, "orders",
			when(onceRestarted("n1", "n2", "n3"),
				func(r *request) { r.code = http.StatusInternalServerError })),
		wrong("a condition is broken", api.StatedPromises, "account",
			when(isLate, func(r *request) { r.body["credit"] = -500 })),
		wrong("a condition is broken by a number in quotes", api.StatedPromises, "account",
			when(isLate, func(r *request) { r.body["credit"] = "-500" })),
		wrong("a receipt is given twice", api.StatedPromises, "order",
			when(isLate, func(r *request) { r.body["receipt"] = "r" })),
		wrong("a serial number falls", api.StatedPromises, "pay",
			when(isLate, func(r *request) { r.body["serial"] = 1 })),
	}
}

// on returns a hook that calls f for the requests of one route.
func on(route string, f func(*request)) func(*request) {
	return when(func(r *request) bool { return r.route == route }, f)
}

// when returns a hook that calls f if a condition holds.
func when(holds func(*request) bool, f func(*request)) func(*request) {
	return func(r *request) {
		if holds(r) {
			f(r)
		}
	}
}
