// Package former answers one question: what did earlier releases call this finding? It knows the
// classes, headlines, names of failures and sentences that users' known issues and nights contain.
//
// These cannot be converted when a file is read, since one former name may cover several of today's
// findings.
package former

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// ofAnyFinding maps today's classes to former classes.
var ofAnyFinding = map[class.Class][]class.Class{
	class.FutureRead:     {class.Internal},
	class.MissedOwnWrite: {class.Internal},
	class.G2Item:         {class.G2},
	class.G2ItemRealtime: {class.G2Realtime},
}

// ofRegister does so for registers, where the class depended on which proof was found. A lost write
// or update never gets the name "stale read": a known issue about stale reads would then hide the
// loss of data.
var ofRegister = map[class.Class][]class.Class{
	class.SpuriousCASFailure: {class.RefusedCAS},
	class.AbortedRead:        {class.PhantomValue},
	class.ConflictingCAS:     {class.TwoLineages},
	class.NonMonotonicRead:   {class.TimeTravel},
	class.StaleRead:          {class.LostWrite, class.TimeTravel},
	class.LostWrite:          {class.TimeTravel},
	class.LostUpdate:         {class.NotLinearizable, class.LostWrite, class.TimeTravel},
}

// AddClasses sets [check.Finding.Formerly] in the results that checkers have just returned.
func AddClasses(results []check.Result) {
	for _, res := range results {
		for i, f := range res.Findings {
			res.Findings[i].Formerly = append(f.Formerly, class.Names(classesOf(f)...)...)
		}
	}
}

// classesOf returns the former classes of a finding.
func classesOf(f check.Finding) []class.Class {
	today := class.Class(f.Class)
	var byBasis []class.Class
	switch f.Basis {
	case class.ByRegister:
		byBasis = ofRegister[today]
	case class.ByMismatch:
		byBasis = []class.Class{class.SpuriousCASFailure, class.RefusedCAS, class.PhantomValue}
	case class.ByOverlappingReads:
		byBasis = []class.Class{class.NotLinearizable, class.LostWrite, class.TimeTravel}
	case class.ByObject:
		byBasis = []class.Class{class.NotLinearizable}
	case class.ByDequeue:
		byBasis = []class.Class{class.NotLinearizable, class.LostElement}
	case class.ByQueue:
		byBasis = []class.Class{class.LostElement}
	case class.ByEarlyReads:
		byBasis = []class.Class{class.LostElement, class.LostOnNode}
	case class.BySearch:
		byBasis = []class.Class{class.NotSerializable}
	}
	return slices.DeleteFunc(slices.Concat(ofAnyFinding[today], byBasis),
		func(was class.Class) bool { return was == today })
}

// Headlines returns the headlines that a finding had under its former classes.
func Headlines(f check.Finding) (all []string) {
	where := " " + f.Key
	if f.Node != "" {
		where += " on " + f.Node
	}
	for _, was := range f.Formerly {
		switch {
		case f.Key == "":
			all = append(all, was+where[1:])
		case was == string(class.NotLinearizable):
			all = append(all, "no order explains"+where)
		default:
			all = append(all, was+" of"+where)
		}
	}
	return all
}
