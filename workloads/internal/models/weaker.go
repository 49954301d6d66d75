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
			{"semaphore", "a lock may let in several clients, as many as --initial says"}}
	case "bank":
		return []Promise{{"bank-total", "accounts may be overdrawn"}}
	case "fifo-queue":
		return []Promise{{"unordered-queue", "elements may be dequeued in another order than enqueued"}}
	case "set", "set-full":
		return []Promise{{"eventual-set", "reads may be stale until the last one"}}
	case "counter":
		return []Promise{{"eventual-counter", "reads may be stale until the last one"}}
	}
	return nil
}

// weakerModels returns the models of the promises of [Weaker].
func weakerModels() []Model {
	linearizable := func(name string) check.Checker {
		return linearizability.NewChecker(linearizability.Options{Model: name})
	}
	return []Model{
		{"bank-total", "transfers that may overdraw accounts, and reads of all: the sum is constant",
			ConstantSum(true)},
		{"eventual-counter", "add, and read of the sum: only final reads have to be right",
			eventualCounter{linearizable("counter")}},
		{"eventual-set", "add, and read of all elements: only final reads have to be right",
			eventualSet},
		{"reentrant-mutex", "acquire and release of locks that their owner may acquire again",
			reentrant{linearizability.NewChecker(linearizability.Options{Own: newReentrant()})}},
		{"semaphore", "acquire and release of as many permits as --initial says",
			semaphore{linearizability.NewChecker(linearizability.Options{Own: newSemaphore()})}},
	}
}
