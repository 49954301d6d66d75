package class

import "cmp"

// DisplayName returns the name that reports show for the class. Unlike the class, it may change in
// any release.
func (c Class) DisplayName() string { return cmp.Or(displayNames[c], string(c)) }

// displayNames has the classes whose stored names are not what an engineer would call the bug.
var displayNames = map[Class]string{
	// Anomalies that clients see.
	AnswerFromFuture:   "response from the future",
	AppliedTwice:       "write applied twice",
	SpuriousCASFailure: "spurious compare-and-set failure",
	Overdrawn:          "negative balance",
	RefusedButDone:     "rejected write applied",
	WrongAnswer:        "wrong response",

	// The name of their failure (see package cause) would mislead for these classes. For example, a
	// missed watch event often has the same cause as a lost update, but no update need be lost.
	AgainstRealTime:           "real-time order violated",
	AnsweredTwice:             "write acknowledged twice",
	DequeuedTwice:             "element dequeued twice",
	DuplicateDequeue:          "element dequeued twice",
	G0:                        "dirty write",
	G0Process:                 "session order violated",
	G0Realtime:                "real-time order violated",
	G1c:                       "circular information flow",
	G1cProcess:                "session order violated",
	G1cRealtime:               "real-time order violated",
	G2Item:                    "write skew",
	G2ItemProcess:             "session order violated",
	G2ItemRealtime:            "real-time order violated",
	G2Realtime:                "real-time order violated",
	GNonadjacent:              "inconsistent snapshot",
	GNonadjacentProcess:       "session order violated",
	GSingleProcess:            "session order violated",
	Garbage:                   "malformed response",
	Gap:                       "missed watch event",
	InconsistentOffsets:       "conflicting offsets",
	LostMessage:               "message lost",
	Internal:                  "transaction contradicts itself",
	LongFork:                  "inconsistent reads",
	Never:                     "recovery not confirmed",
	NoProgress:                "replica stuck",
	OneTokenForTwo:            "duplicate fencing token",
	StateChanged:              "state changed without writes",
	SwappedBeforeItWasWritten: "inconsistent versions",
	ToldTwice:                 "duplicate watch event",
	TooOld:                    "outdated watch event",
	TornRead:                  "inconsistent snapshot",
	TwoChanges:                "duplicate version",
	TwoVersions:               "inconsistent versions",
	VersionsOutOfOrder:        "version decreased",
	WrongOldVersion:           "wrong historical read",

	// Anomalies of IDs, leases, locks and revisions.
	DuplicateID:              "duplicate ID",
	LeaseCameBack:            "ended lease reappeared",
	LeaseEndedEarly:          "lease expired early",
	OldTokenAccepted:         "stale fencing token accepted",
	OneRevisionForTwoChanges: "duplicate revision",
	WrongEvent:               "wrong watch event",

	// Raft's rules.
	AcknowledgedBeforeItWasSaved: "entries acknowledged before fsync",
	AnotherAnswerThanLog:         "response contradicts the log",
	StoodWithoutAsking:           "election without pre-vote",
	VotedBeforeItWasSaved:        "vote sent before fsync",

	// Elections and leadership.
	EqualElectionTimeouts:        "election timeouts not randomized",
	LeadsWithoutMajority:         "leader without a quorum did not step down",
	LeadsWithoutVote:             "removed leader did not step down",
	LeaseKeptDuringTransfer:      "lease read during leadership transfer",
	OldLeaderNotTold:             "stale leader ignored",
	OrderOfAnotherTermObeyed:     "stale TimeoutNow accepted",
	ReadBeforeEntryOfTerm:        "read before the leader's first commit",
	ReadWithoutMajority:          "read without quorum confirmation",
	TermForgotten:                "term lost after restart",
	TermWentBack:                 "term decreased",
	TimeoutsGoByWallClock:        "timeouts use the wall clock",
	TransferNeverGivenUp:         "leadership transfer stuck",
	VoteAgainstLeaderThatIsHeard: "pre-vote granted despite an active leader",
	VoteForShorterLog:            "vote for an out-of-date candidate",
	VoteRefusedWithoutReason:     "vote wrongly denied",
	VoteThatWasNotCast:           "unrecorded vote",
	WorkingLeaderSteppedDown:     "healthy leader stepped down",
	WritesTakenDuringTransfer:    "writes accepted during leadership transfer",

	// Logs and snapshots.
	CommittedBeforeItsLeader:          "follower committed ahead of the leader",
	CommittedWhatItsLeaderDoesNotHave: "follower committed a conflicting entry",
	EntriesBehindSnapshotLost:         "entries after a snapshot lost",
	EntryThatNoLeaderMade:             "entry that no leader created",
	HoleInLog:                         "gap in the log",
	LogsDifferBeforeSameEntry:         "log matching violated",
	OldTermCommitted:                  "unsafe commit of an earlier term's entry",
	RequestCarriedOutTwice:            "retried request applied twice",
	SavedEntriesLost:                  "synced entries lost",
	SnapshotOfAnotherLog:              "snapshot conflicts with the committed log",
	SnapshotWentBack:                  "snapshot rolled back",
	TwoEntriesCommitted:               "conflicting entries committed",

	// Membership.
	ChangeBeforeLastWasCommitted:   "overlapping membership changes",
	ChangeNeverDone:                "membership change stuck",
	ChangeNotInForce:               "membership change acknowledged but not applied",
	ChangeOfMembersNeverEnds:       "stuck in joint consensus",
	DiscardedMembershipInForce:     "truncated configuration still in use",
	MajoritiesWithoutCommonNode:    "unsafe membership change",
	MembershipForgottenByRestart:   "configuration lost after restart",
	MembershipNotTakenFromSnapshot: "snapshot's configuration ignored",
	VoterThatHasNothing:            "learner promoted too early",
	WrongMembers:                   "wrong membership",

	// Measurements.
	DigestNotSteady:   "unstable state digest",
	FunctionNotTested: "operation not tested",
	HistoryCutShort:   "incomplete run",
	LastStateNotRead:  "final state not read",
	NeverRests:        "high load without clients",
	TraceDropped:      "unusable trace",

	// Nodes, and gaps in a test.
	FaultNotHealed:   "fault not undone",
	DoesNotStart:     "cluster did not start",
	UnreadableAnswer: "unreadable response",
}
