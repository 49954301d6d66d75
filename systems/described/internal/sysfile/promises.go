package sysfile

import (
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// promiseSpec holds the keys of a system file that state the store's guarantees; see
// [sut.Promises].
type promiseSpec struct {
	Reads       tmpl.Text `json:"reads"`
	Consistency tmpl.Text `json:"consistency"`
	Failover    tmpl.Text `json:"failover"`
	Waive       []string  `json:"waive"`

	RestartAfterDiskError bool `json:"restart_after_disk_error"`
}

// FailoverToStandby is the value of the key "failover" for [sut.Promises.NeedsStandby].
const FailoverToStandby = "standby"

func (s *Spec) validatePromises(errs *Errors) {
	s.validateTemplates(errs, tmpl.OptionData{}, s.Reads, s.Consistency, s.Failover)
	// validateTemplates reports errors
	failover, _ := s.Failover.Render(tmpl.OptionData{Options: s.Options})
	errs.AddIf(failover != "" && failover != "majority" && failover != FailoverToStandby,
		s.From.At("failover"), "%q: want majority or standby", failover)
	reads, _ := s.Reads.Render(tmpl.OptionData{Options: s.Options})
	if err := sut.Reads(reads).Validate(); err != nil {
		errs.AddIf(true, s.From.At("reads"), "%w", err)
	}
}
