package driver

import (
	"cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// promiseSpec holds the keys of a system file that state the store's guarantees; see
// [sut.Promises].
type promiseSpec struct {
	Reads       fileTemplate `json:"reads"`
	Consistency fileTemplate `json:"consistency"`
	Failover    fileTemplate `json:"failover"`
	Waive       []string     `json:"waive"`

	RestartAfterDiskError bool `json:"restart_after_disk_error"`
}

// failoverToStandby is the value of the key "failover" for [sut.Promises.NeedsStandby].
const failoverToStandby = "standby"

func (s *spec) validatePromises(errs *validationErrors) {
	s.validateTemplates(errs, optionData{}, s.Reads, s.Consistency, s.Failover)
	failover, _ := s.Failover.render(optionData{s.Options}) // validateTemplates reports errors
	errs.addIf(failover != "" && failover != "majority" && failover != failoverToStandby,
		s.From.At("failover"), "%q: want majority or standby", failover)
	reads, _ := s.Reads.render(optionData{s.Options})
	if err := sut.Reads(reads).Validate(); err != nil {
		errs.addIf(true, s.From.At("reads"), "%w", err)
	}
}

// Promises implements [sut.Promising].
func (s *System) Promises() sut.Promises {
	consistency := s.renderPromise(s.spec.Consistency)
	if s.spec.sql() != nil {
		consistency = cmp.Or(consistency, string(s.db.config.Promise()))
	}
	return sut.Promises{Reads: s.ReadsAt(consistency), Consistency: consistency,
		Waive: s.spec.Waive, RestartAfterDiskError: s.spec.RestartAfterDiskError,
		NeedsStandby: s.renderPromise(s.spec.Failover) == failoverToStandby}
}

// ReadsAt returns the promise about reads if transactions have the given consistency.
// In SQL a read is a transaction, so by default reads may be stale unless transactions are
// strictly serializable.
func (s *System) ReadsAt(consistency string) sut.Reads {
	reads := s.renderPromise(s.spec.Reads)
	if reads == "" && s.spec.sql() != nil && consistency != "strict-serializable" {
		return sut.Eventual
	}
	return sut.Reads(reads)
}

// renderPromise renders a template of [promiseSpec], whose names have been validated. If it fails
// all the same, the result is "", which selects the default promise.
func (s *System) renderPromise(t fileTemplate) string {
	promise, _ := t.render(optionData{s.options})
	return promise
}
