package workloads

import (
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/models"
)

// This file re-exports the models for histories of other tools. The internal package models
// implements them.

// Model is a specification that a history can be checked against, whatever program recorded it. Its
// Name is the argument of --model, Doc is a one-line description, and its method Checkers returns
// its checkers.
type Model = models.Model

// Models lists all models in order of their names.
func Models() []Model { return models.Models() }

// ModelNamed returns a model by its name. The error suggests names that exist. The name of a model
// for transactions may be followed by a weaker consistency: "rw-register/serializable".
func ModelNamed(name string) (Model, error) { return models.ModelNamed(name) }

// Suggest returns the name of the model that fits the functions of a history, or "".
func Suggest(h *history.History) string { return models.Suggest(h) }

// A Promise is a guarantee that is weaker than that of a model, and that some stores give for the
// same functions. Its field Model names the weaker model, and If says what that model allows.
type Promise = models.Promise

// Weaker returns the promises that are weaker than a model.
func Weaker(model string) []Promise { return models.Weaker(model) }

// WithInitial returns the history with the initial state of the objects of a model. initial is
// JSON: one value for all keys, or an object with a value for each key.
func WithInitial(h *history.History, model, initial string) (*history.History, error) {
	return models.WithInitial(h, model, initial)
}

// Initials returns the possible initial states of the objects in a history, in the form that
// [WithInitial] takes. They consist of the values that were read before any write of them began.
func Initials(h *history.History, model string) []string { return models.Initials(h, model) }

// Unwritten returns the first of [Initials], or "" if there is none.
func Unwritten(h *history.History, model string) string { return models.Unwritten(h, model) }
