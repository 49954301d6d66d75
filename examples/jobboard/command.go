package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
)

// command is a validated write, as it is stored in the log.
type command struct {
	Route  string    // a key of operations
	ID     string    // from the path
	Force  bool      // from the query
	Time   time.Time // from the leader's clock
	Fields fields

	// Only bugs set these.
	Key     string `json:",omitempty"` // identifies the proposal
	Number  int    `json:",omitempty"` // of the new queue
	Checked bool   `json:",omitempty"` // the leader found the worker's name free
}

// fields holds the body of any write. A nil pointer means that the field is absent.
type fields struct {
	Name            *string           `json:"name,omitempty"`
	Capacity        *int              `json:"capacity,omitempty"`
	Paused          *bool             `json:"paused,omitempty"`
	Title           *string           `json:"title,omitempty"`
	Priority        *int              `json:"priority,omitempty"`
	Labels          map[string]string `json:"labels,omitempty"`
	Queue           string            `json:"queue,omitempty"`
	Error           string            `json:"error,omitempty"`
	DefaultPriority *int              `json:"default_priority,omitempty"`
	MaxAttempts     *int              `json:"max_attempts,omitempty"`
	MaxClaims       *int              `json:"max_claims,omitempty"`
	KeepFinished    *int              `json:"keep_finished,omitempty"`
}

// operation is a kind of write.
type operation struct {
	apply              func(*state, command) response
	required, optional names
}

// names lists fields by their names in JSON.
type names []string

// operations maps each route that writes to its operation.
var operations = map[string]operation{
	"POST /queues":             {(*state).createQueue, names{"name"}, names{"capacity"}},
	"PATCH /queues/{id}":       {(*state).updateQueue, nil, names{"name", "capacity", "paused"}},
	"DELETE /queues/{id}":      {(*state).deleteQueue, nil, nil},
	"POST /queues/{id}/jobs":   {(*state).submitJob, names{"title"}, names{"priority", "labels"}},
	"PATCH /jobs/{id}":         {(*state).updateJob, nil, names{"title", "priority", "labels"}},
	"DELETE /jobs/{id}":        {(*state).deleteJob, nil, nil},
	"POST /jobs/{id}/finish":   {(*state).finishJob, nil, names{"error"}},
	"POST /workers":            {(*state).createWorker, names{"name"}, nil},
	"DELETE /workers/{id}":     {(*state).deleteWorker, nil, nil},
	"POST /workers/{id}/claim": {(*state).claimJob, nil, names{"queue"}},
	"PATCH /settings": {(*state).updateSettings, nil,
		names{"default_priority", "max_attempts", "max_claims", "keep_finished"}},
}

// parse decodes and validates the body of a request.
func (op operation) parse(body []byte) (fields, error) {
	if len(bytes.TrimSpace(body)) == 0 {
		body = []byte("{}")
	}
	var f fields
	var present object
	if err := cmp.Or(json.Unmarshal(body, &present), json.Unmarshal(body, &f)); err != nil {
		return f, fmt.Errorf("decode body: %w", err)
	}
	known := slices.Concat(op.required, op.optional)
	for _, name := range slices.Sorted(maps.Keys(present)) {
		if !slices.Contains(known, name) {
			return f, fmt.Errorf("unknown field %q", name)
		}
	}
	for _, name := range op.required {
		if present[name] == nil {
			return f, fmt.Errorf("%s is required", name)
		}
	}
	return f, f.validate()
}

// validate returns an error for the first field that is out of range.
func (f fields) validate() error {
	errs := []error{
		checkText("name", f.Name),
		checkText("title", f.Title),
		checkRange("capacity", f.Capacity, 0, 1000),
		checkRange("priority", f.Priority, 0, 9),
		checkRange("default_priority", f.DefaultPriority, 0, 9),
		checkRange("max_attempts", f.MaxAttempts, 1, 100),
		checkRange("max_claims", f.MaxClaims, 1, 100),
	}
	if !bug("bad-setting") {
		errs = append(errs, checkRange("keep_finished", f.KeepFinished, 0, 1000))
	}
	for key := range f.Labels {
		errs = append(errs, checkText("a label key", &key))
	}
	return cmp.Or(errs...)
}

func checkText(name string, text *string) error {
	if text != nil && (*text == "" || len(*text) > 100) {
		return fmt.Errorf("%s must have 1 to 100 bytes", name)
	}
	return nil
}

func checkRange(name string, value *int, low, high int) error {
	if value != nil && (*value < low || *value > high) {
		return fmt.Errorf("%s must be between %d and %d", name, low, high)
	}
	return nil
}

// assign copies an optional field if it is present.
func assign[T any](to, from *T) {
	if from != nil {
		*to = *from
	}
}
