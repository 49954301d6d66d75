package models

import (
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/linearizability"
)

// A Promise is a guarantee that is weaker than a model's and that some stores give for the same
// functions. A history does not say which of the two guarantees its store gives.
type Promise struct {
	// Model is the name of the model for the promise. If is a clause that says what the promise
	// allows.
	Model, If string
}

// Weaker returns the promises that are weaker than a model.
func Weaker(model string) []Promise {
	switch model {
	case "mutex":
		return []Promise{{"reentrant-mutex", "the owner of a lock may acquire it again"},
			{"semaphore", "several clients may hold a lock at once; --initial sets how many"}}
	case "bank":
		return []Promise{{"bank-total", "accounts may be overdrawn"}}
	case "fifo-queue":
		return []Promise{{"unordered-queue", "elements may be dequeued in any order"}}
	case "set", "set-full":
		return []Promise{{"eventual-set", "all reads but the final read may be stale"}}
	case "counter":
		return []Promise{{"eventual-counter", "all reads but the final read may be stale"}}
	}
	return nil
}

// weakerModels returns the models of the promises of [Weaker].
func weakerModels() []Model {
	linearizable := func(name string) check.Checker {
		return linearizability.NewChecker(linearizability.Options{Model: name})
	}
	return []Model{
		{"bank-total",
			"transfers, and reads of all accounts: the sum is constant, overdrafts are allowed",
			ConstantSum(true)},
		{"eventual-counter", "add to a counter, and read the sum: only final reads must be correct",
			eventualCounter{linearizable("counter")}},
		{"eventual-set", "add to a set, and read all elements: only final reads must be correct",
			eventualSet},
		{"reentrant-mutex", "acquire and release of locks that their owner may acquire again",
			reentrantMutex{linearizability.NewChecker(linearizability.Options{Own: newReentrant()})}},
		{"semaphore", "acquire and release of permits; --initial sets the number of permits",
			semaphore{linearizability.NewChecker(linearizability.Options{Own: newSemaphore()})}},
	}
}
