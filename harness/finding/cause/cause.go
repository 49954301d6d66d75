// Package cause groups findings that are symptoms of the same failure, regardless of checker,
// workload or key, and ranks them by their distance from the root cause.
//
// A bug in a store has many symptoms: a leader that commits too early loses entries, then replicas
// differ, and clients read old values. The first symptom names the failure, since it occurs in
// every run, while the later symptoms depend on chance. A store may also have several bugs, so one
// failure follows from another only on evidence; see [Links].
package cause

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// symptomGroup is a failure with the classes of findings that are its symptoms. If failure is
// empty, each class is a failure of its own.
type symptomGroup struct {
	stage   stage
	failure string
	classes []class.Class
}

// symptomGroups are ordered by their distance from the root cause, the nearest first. The index of
// a group is its rank. A failure may have two groups: classes that other bugs can also produce rank
// after the classes that are specific to a failure.
var symptomGroups = []symptomGroup{
	// A node broke a rule of Raft.
	{brokenRule, "", []class.Class{class.VotedBeforeItWasSaved, class.AcknowledgedBeforeItWasSaved,
		class.TermForgotten, class.AcknowledgedEntriesLost, class.SavedEntriesLost,
		class.EntriesBehindSnapshotLost, class.MembershipForgottenByRestart,
		class.MembershipNotTakenFromSnapshot}},
	{brokenRule, "", []class.Class{class.TwoVotesInTerm, class.VoteThatWasNotCast,
		class.VoteForShorterLog, class.ChangeBeforeLastWasCommitted, class.DiscardedMembershipInForce,
		class.MajoritiesWithoutCommonNode, class.VoterThatHasNothing, class.OldTermCommitted,
		class.CommittedWithoutMajority, class.ElectedWithoutMajority, class.CommittedBeforeItsLeader,
		class.CommittedWhatItsLeaderDoesNotHave, class.LeaderDiscardedEntries,
		class.SnapshotOfUncommittedEntries, class.SnapshotWentBack}},
	{brokenReadRule, "", []class.Class{class.LeaseKeptDuringTransfer, class.ReadBeforeEntryOfTerm}},
	{brokenReadRule, string(class.ReadWithoutMajority), []class.Class{class.ReadWithoutMajority,
		class.ReadAfterItsLease}},
	{damagedState, "", []class.Class{class.RequestCarriedOutTwice, class.EntryAppliedTwice}},
	{brokenTimingRule, "", []class.Class{class.WritesTakenDuringTransfer, class.TransferNeverGivenUp,
		class.LeadsWithoutMajority, class.LeadsWithoutVote, class.WorkingLeaderSteppedDown,
		class.OrderOfAnotherTermObeyed, class.StoodWithoutAsking, class.VoteAgainstLeaderThatIsHeard,
		class.OldLeaderNotTold, class.EqualElectionTimeouts, class.TimeoutsGoByWallClock}},
	// Logs or states differ.
	{damagedLog, "", []class.Class{class.TwoLeadersInTerm, class.TermWentBack,
		class.EntryThatNoLeaderMade, class.HoleInLog, class.LogsDifferBeforeSameEntry,
		class.CommittedEntryDiscarded, class.CommittedEntryMissing, class.TwoEntriesCommitted,
		class.SnapshotOfAnotherLog}},
	{damagedLog, string(class.TwoLeadersInTerm), []class.Class{class.TwoLeaders}},
	{damagedLog, string(class.ReplicasDiffer), []class.Class{class.TwoEntriesApplied}},
	{damagedState, string(class.ReplicasDiffer), []class.Class{class.ReplicasDiffer}},
	{damagedState, string(class.ResponsesDiffer), []class.Class{class.ResponsesDiffer,
		class.StateChanged}},
	// A process ended by itself.
	{alarm, "", []class.Class{class.DataRace}},
	{fatalError, "", []class.Class{class.MemoryError, class.UndefinedBehaviour,
		class.AssertionFailed}},
	{crash, string(class.NodeCrashed), []class.Class{class.NodePanicked, class.NodeCrashed,
		class.UncaughtException, class.NodeDied}},
	{brokenTimingRule, "", []class.Class{class.VoteRefusedWithoutReason}},
	// Clients saw an anomaly.
	{wrongWrite, string(class.RefusedButDone), []class.Class{class.RefusedButDone,
		class.FailedButInLog}},
	{wrongWrite, string(class.AppliedTwice), []class.Class{class.AppliedTwice,
		class.AppliedTwiceOrFromNowhere, class.ExecutedTwice, class.AnsweredTwice, class.WrittenTwice,
		class.DequeuedTwice, class.DuplicateDequeue, class.Duplicated, class.Duplicate,
		class.ToldTwice}},
	{wrongWrite, tornTransaction, []class.Class{class.Internal, class.WrongSum, class.GSingle,
		class.GNonadjacent, class.G2Item, class.G2, class.G1b, class.DoneInPart, class.LongFork}},
	{wrongWrite, string(class.LostUpdate), []class.Class{class.LostUpdate, class.ConflictingCAS,
		class.IncompatibleOrder, class.OneVersionForTwoValues, class.OneTokenForTwo, class.TwoVersions,
		class.TwoChanges, class.VersionDidNotGrow, class.SwappedBeforeItWasWritten, class.AppliedOver,
		class.G0, class.G1c, class.AcknowledgedButNotInLog}},
	{wrongRead, string(class.StaleRead), []class.Class{class.StaleRead, class.NonMonotonicRead,
		class.VersionWentBack, class.AgainstRealTime, class.GSingleRealtime, class.G2ItemRealtime,
		class.G2Realtime, class.G1cRealtime, class.G0Realtime, class.LostOnNode, class.NotGone,
		class.TooOld, class.WrongOldVersion, class.GSingleProcess, class.GNonadjacentProcess,
		class.G2ItemProcess, class.G1cProcess, class.G0Process}},
	{wrongWrite, string(class.LostUpdate), []class.Class{class.LostWrite, class.LostElement,
		class.MissingElement, class.Lost, class.Gap, class.LostMessage, class.InconsistentOffsets}},
	{wrongRead, string(class.StaleRead), []class.Class{class.OutOfOrder, class.VersionsOutOfOrder,
		class.Empty, class.WrongCount}},
	{wrongRead, tornTransaction, []class.Class{class.TornRead}},
	{wrongWrite, string(class.RefusedButDone), []class.Class{class.AbortedRead, class.G1a}},
	// A compare-and-set that took effect looks like this if no read saw its value.
	{wrongRead, "", []class.Class{class.SpuriousCASFailure, class.SkippedMessage,
		class.ReaderWentBack, class.OffsetsOutOfOrder}},
	{wrongWrite, string(class.PhantomValue), []class.Class{class.PhantomValue, class.Phantom,
		class.PhantomElement, class.Garbage}},
	{wrongRead, "", []class.Class{class.AnotherAnswerThanLog, class.NotLinearizable}},
	{wrongWrite, "", []class.Class{class.NotUnique, class.DidNotIncrease, class.ConditionBroken,
		class.UnlikeReference}},
	// The store never works.
	{outage, "", []class.Class{class.DoesNotStart, class.NoWriteAccepted}},
	// A node never finishes its recovery.
	{outage, "", []class.Class{class.NodeHung}},
	// The store is correct but too slow. A follower that is stuck says more than the outage that it
	// causes.
	{outage, string(class.Unavailable), []class.Class{class.NoProgress}},
	{outage, string(class.Unavailable), []class.Class{class.Never, class.Stuck, class.Unavailable,
		class.Slow}},
	{outage, "", []class.Class{class.RepeatedElections, class.LowSuccessRate, class.HighLatency}},
	// Only some of the store's own requests fail.
	{outage, "", []class.Class{class.RequestStoppedWorking, class.RefusedByFollowers}},
	// The store serves, but will run out of a resource. Open files hold disk space and memory.
	{leak, "", []class.Class{class.DescriptorLeak, class.DiskLeak, class.MemoryLeak}},
}

// unlistedRank is the rank of a class that is in no group, such as a class of a user's checker. It
// equals the rank of the first anomalies that clients see.
var unlistedRank = slices.IndexFunc(symptomGroups,
	func(s symptomGroup) bool { return s.failure == string(class.RefusedButDone) })

// Explains reports whether failure is assumed to cause effect, which is farther from the root
// cause. It is for the results of earlier releases, which recorded no evidence. It is true with
// three exceptions. Two failures of the same kind with different messages are two bugs. A stale
// read is unrelated to a phantom value. A crash causes no wrong responses.
func Explains(failure, effect ID) bool {
	crashAndAnomaly := stageOf(failure.Kind) == crash && stageOf(effect.Kind)&anomaly != 0
	return failure.Kind != effect.Kind && !crashAndAnomaly &&
		!isPair(failure.Kind, effect.Kind, class.StaleRead, class.PhantomValue)
}

// Confusable reports whether either of two failures [MayAppearAs] the other, so that one bug may be
// reported under both names.
func Confusable(a, b ID) bool { return MayAppearAs(a, b) || MayAppearAs(b, a) }

// MayAppearAs reports whether a run with the failure actual may report only the failure apparent,
// depending on the workload and on chance. There is one such pair: a lost write looks like a stale
// read, unless the run also proves that the write never comes back.
func MayAppearAs(actual, apparent ID) bool {
	return actual.Kind == string(class.LostUpdate) && apparent.Kind == string(class.StaleRead)
}

// isPair reports whether a and b are x and y, in any order.
func isPair(a, b string, x, y class.Class) bool {
	return a == string(x) && b == string(y) || a == string(y) && b == string(x)
}

// tornTransaction is the failure of a store whose transactions are not atomic or not isolated.
const tornTransaction = "torn transaction"

// Of returns the name of the failure that a class of findings shows, and its distance from the
// cause: of two findings in a run, the finding with the smaller distance names the failure. The
// class is given by its name, since it may come from a stored file or from a user's checker.
func Of(name string) (failure string, distance int) {
	for i, group := range symptomGroups {
		if index := slices.Index(group.classes, class.Class(name)); index >= 0 {
			if group.failure == "" {
				return name, i*groupStride + index
			}
			return group.failure, i * groupStride
		}
	}
	return name, unlistedRank * groupStride
}

// Classes returns the classes of all findings that show a kind of failure.
func Classes(failure string) (all []string) {
	for _, group := range symptomGroups {
		if group.failure == failure {
			all = append(all, class.Names(group.classes...)...)
		}
	}
	// The name of every other failure is also a class.
	if failure != tornTransaction && !slices.Contains(all, failure) {
		all = append(all, failure)
	}
	return all
}

// IsOutage reports whether the findings of the named class or failure show that the store was
// unavailable.
func IsOutage(name string) bool {
	failure, _ := Of(name)
	return failure == string(class.Unavailable)
}

// groupStride is the distance between two successive groups. It exceeds the size of every group, so
// rank*groupStride plus the index within the group orders all classes.
const groupStride = 100
