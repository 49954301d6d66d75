package class

// The constants are named after their stored texts, which cannot change. display.go has the names
// that reports show, where those differ.

// Violations of linearizability. Other checkers use these classes for the same anomalies.
const (
	// AbortedRead: the value that was found is from a write that was reported as failed.
	AbortedRead Class = "aborted read"
	// ConflictingCAS: two cas replaced the same value, which can happen with two leaders.
	ConflictingCAS    Class = "conflicting cas"
	DequeueOutOfOrder Class = "dequeue out of order"
	DoubleAcquire     Class = "double acquire"
	DuplicateDequeue  Class = "duplicate dequeue"
	LostElement       Class = "lost element"
	// LostUpdate: a cas replaced the old value and overwrote the newer one, as if that had never
	// existed.
	LostUpdate Class = "lost update"
	// LostWrite: the newer value never showed up, although the cluster had time to converge.
	LostWrite      Class = "lost write"
	MissingElement Class = "missing element"
	// NonMonotonicRead: an earlier read had returned a newer value, whose write was not acknowledged.
	NonMonotonicRead Class = "non-monotonic read"
	// NotLinearizable: it takes several operations to show the violation, and no other class fits.
	NotLinearizable Class = "not linearizable"
	PhantomElement  Class = "phantom element"
	// PhantomValue: the value that was found had not been written yet.
	PhantomValue Class = "phantom value"
	// SpuriousCASFailure: a cas failed although the key held the expected value all the time.
	SpuriousCASFailure Class = "spurious cas failure"
	// StaleRead: an old value was found, although other clients could, or might, see the newer one.
	StaleRead  Class = "stale read"
	WrongCount Class = "wrong count"
)

// Anomalies of transactions. The names with a G are from Adya, Weak Consistency (1999).
const (
	Duplicate         Class = "duplicate"
	FutureRead        Class = "future read"
	G0                Class = "G0"
	G0Realtime        Class = "G0-realtime"
	G1a               Class = "G1a"
	G1b               Class = "G1b"
	G1c               Class = "G1c"
	G1cRealtime       Class = "G1c-realtime"
	G2Item            Class = "G2-item"
	G2ItemRealtime    Class = "G2-item-realtime"
	GNonadjacent      Class = "G-nonadjacent"
	GSingle           Class = "G-single"
	GSingleRealtime   Class = "G-single-realtime"
	ImpossibleCommit  Class = "impossible commit"
	IncompatibleOrder Class = "incompatible order"
	Internal          Class = "internal"
	NotSerializable   Class = "not serializable"
	Phantom           Class = "phantom"
)

// MissedOwnWrite means that a read in a committed transaction did not show an earlier write of that
// transaction. The client itself observes it.
const MissedOwnWrite Class = "missed own write"

// Cycles of transactions that include the order of a session. The names are Elle's.
const (
	G0Process           Class = "G0-process"
	G1cProcess          Class = "G1c-process"
	G2ItemProcess       Class = "G2-item-process"
	GNonadjacentProcess Class = "G-nonadjacent-process"
	GSingleProcess      Class = "G-single-process"
)

// Violations of the promises of other workloads and models.
const (
	AnswerFromFuture          Class = "answer from the future"
	AppliedOver               Class = "applied over"
	AppliedTwice              Class = "applied twice"
	AppliedTwiceOrFromNowhere Class = "applied twice or from nowhere"
	DequeuedTwice             Class = "dequeued twice"
	DuplicateID               Class = "duplicate id"
	Duplicated                Class = "duplicated"
	Empty                     Class = "empty"
	Gap                       Class = "gap"
	Garbage                   Class = "garbage"
	ImpossibleCount           Class = "impossible count"
	LeaseCameBack             Class = "lease came back"
	LeaseEndedEarly           Class = "lease ended early"
	LongFork                  Class = "long fork"
	LostOnNode                Class = "lost on a node"
	NotGone                   Class = "not gone"
	OldTokenAccepted          Class = "old token accepted"
	OneRevisionForTwoChanges  Class = "one revision for two changes"
	OneTokenForTwo            Class = "one token for two"
	OneVersionForTwoValues    Class = "one version for two values"
	OutOfOrder                Class = "out of order"
	Overdrawn                 Class = "overdrawn"
	RefusedButDone            Class = "refused but done"
	RevisionWentBack          Class = "revision went back"
	SkippedRevision           Class = "skipped revision"
	SwappedBeforeItWasWritten Class = "swapped before it was written"
	ToldTwice                 Class = "told twice"
	TooOld                    Class = "too old"
	TornRead                  Class = "torn read"
	TwoChanges                Class = "two changes"
	TwoVersions               Class = "two versions"
	VersionDidNotGrow         Class = "version did not grow"
	VersionWentBack           Class = "version went back"
	VersionsOutOfOrder        Class = "versions out of order"
	WrittenTwice              Class = "written twice"
	WrongAnswer               Class = "wrong answer"
	WrongCompaction           Class = "wrong compaction"
	WrongEvent                Class = "wrong event"
	WrongOldVersion           Class = "wrong old version"
	WrongRevision             Class = "wrong revision"
	WrongSum                  Class = "wrong sum"
)

// Anomalies of append-only logs.
const (
	InconsistentOffsets Class = "inconsistent offsets"
	LostMessage         Class = "lost message"
	OffsetsOutOfOrder   Class = "offsets out of order"
	ReaderWentBack      Class = "reader went back"
	SkippedMessage      Class = "skipped message"
)

// Responses that contradict the log in the traces.
const (
	AcknowledgedButNotInLog Class = "acknowledged but not in the log"
	AgainstRealTime         Class = "against real time"
	AnotherAnswerThanLog    Class = "another answer than the log's"
	AnsweredTwice           Class = "answered twice"
	DoneInPart              Class = "done in part"
	ExecutedTwice           Class = "executed twice"
	FailedButInLog          Class = "failed but in the log"
)

// Gaps in what a run tested or observed.
const (
	CheckerPanicked   Class = "checker panicked"
	FaultNotHealed    Class = "fault not healed"
	FaultNotTested    Class = "fault not tested"
	FunctionNotTested Class = "function not tested"
	HistoryCutShort   Class = "history cut short"
	LastStateNotRead  Class = "last state not read"
	LogMissing        Class = "log missing"
	NoLeaderChange    Class = "no leader change"
	NoRestart         Class = "no restart"
	TooFewOperations  Class = "too few operations"
	TraceDropped      Class = "trace dropped"
	UnreadableAnswer  Class = "unreadable answer"
)

// Violations of Raft's rules, as the nodes' traces show them.
const (
	AcknowledgedBeforeItWasSaved      Class = "acknowledged before it was saved"
	AcknowledgedEntriesLost           Class = "acknowledged entries lost"
	ChangeBeforeLastWasCommitted      Class = "change before the last was committed"
	ChangeOfMembersNeverEnds          Class = "change of members never ends"
	CommittedBeforeItsLeader          Class = "committed before its leader"
	CommittedEntryDiscarded           Class = "committed entry discarded"
	CommittedEntryMissing             Class = "committed entry missing"
	CommittedWhatItsLeaderDoesNotHave Class = "committed what its leader does not have"
	CommittedWithoutMajority          Class = "committed without a majority"
	DiscardedMembershipInForce        Class = "discarded membership in force"
	ElectedWithoutMajority            Class = "elected without a majority"
	EntriesBehindSnapshotLost         Class = "entries behind a snapshot lost"
	EntryAppliedTwice                 Class = "entry applied twice"
	EntryThatNoLeaderMade             Class = "entry that no leader made"
	EqualElectionTimeouts             Class = "equal election timeouts"
	HoleInLog                         Class = "hole in a log"
	LeaderDiscardedEntries            Class = "leader discarded entries"
	LeadsWithoutMajority              Class = "leads without a majority"
	LeadsWithoutVote                  Class = "leads without a vote"
	LeaseKeptDuringTransfer           Class = "lease kept during a transfer"
	LogsDifferBeforeSameEntry         Class = "logs differ before the same entry"
	MajoritiesWithoutCommonNode       Class = "majorities without a common node"
	MembershipForgottenByRestart      Class = "membership forgotten by a restart"
	MembershipNotTakenFromSnapshot    Class = "membership not taken from a snapshot"
	NoProgress                        Class = "no progress"
	OldLeaderNotTold                  Class = "old leader not told"
	OldTermCommitted                  Class = "old term committed"
	OrderOfAnotherTermObeyed          Class = "order of another term obeyed"
	ReadAfterItsLease                 Class = "read after its lease"
	ReadBeforeEntryOfTerm             Class = "read before an entry of the term"
	ReadWithoutMajority               Class = "read without a majority"
	ReplicasDiffer                    Class = "replicas differ"
	RequestCarriedOutTwice            Class = "request carried out twice"
	SavedEntriesLost                  Class = "saved entries lost"
	SnapshotOfAnotherLog              Class = "snapshot of another log"
	SnapshotOfUncommittedEntries      Class = "snapshot of uncommitted entries"
	SnapshotWentBack                  Class = "snapshot went back"
	StoodWithoutAsking                Class = "stood without asking"
	TermForgotten                     Class = "term forgotten"
	TermWentBack                      Class = "term went back"
	TimeoutsGoByWallClock             Class = "timeouts go by the wall clock"
	TransferNeverGivenUp              Class = "transfer never given up"
	TwoEntriesApplied                 Class = "two entries applied"
	TwoEntriesCommitted               Class = "two entries committed"
	TwoLeadersInTerm                  Class = "two leaders in a term"
	TwoVotesInTerm                    Class = "two votes in a term"
	VoteAgainstLeaderThatIsHeard      Class = "vote against a leader that is heard"
	VoteForShorterLog                 Class = "vote for a shorter log"
	VoteRefusedWithoutReason          Class = "vote refused without a reason"
	VoteThatWasNotCast                Class = "vote that was not cast"
	VotedBeforeItWasSaved             Class = "voted before it was saved"
	VoterThatHasNothing               Class = "voter that has nothing"
	WorkingLeaderSteppedDown          Class = "working leader stepped down"
	WritesTakenDuringTransfer         Class = "writes taken during a transfer"
)

// Wrong responses to the store's own requests.
const (
	ConditionBroken       Class = "condition broken"
	DidNotIncrease        Class = "did not increase"
	NotUnique             Class = "not unique"
	RefusedByFollowers    Class = "refused by followers"
	RequestStoppedWorking Class = "request stopped working"
	ResponsesDiffer       Class = "responses differ"
	StateChanged          Class = "state changed"
	UnlikeReference       Class = "unlike a calm cluster"
)

// Crashes, and alarms in the nodes' logs.
const (
	AssertionFailed    Class = "assertion failed"
	DataRace           Class = "data race"
	MemoryError        Class = "memory error"
	NodeCrashed        Class = "node crashed"
	NodeDied           Class = "node died"
	NodeHung           Class = "node hung"
	NodePanicked       Class = "node panicked"
	UncaughtException  Class = "uncaught exception"
	UndefinedBehaviour Class = "undefined behaviour"
)

// A store that never works. Only commands that make many runs, such as suites, report this as a
// failure of the store.
const (
	DoesNotStart    Class = "does not start"
	NoWriteAccepted Class = "no write accepted"
)

// Outages. BusyMachine is a slow response that the load of the machine may explain.
const (
	BusyMachine Class = "busy machine"
	Never       Class = "never"
	Slow        Class = "slow"
	Stuck       Class = "stuck"
	Unavailable Class = "unavailable"
)

// Service that stays worse than normal without a fault.
const (
	HighLatency       Class = "high latency"
	LowSuccessRate    Class = "low success rate"
	RepeatedElections Class = "repeated elections"
)

// What the nodes report about themselves, and their use of resources.
const (
	ChangeNeverDone  Class = "change never done"
	ChangeNotInForce Class = "change not in force"
	DescriptorLeak   Class = "file descriptor leak"
	DigestNotSteady  Class = "digest not steady"
	DiskLeak         Class = "disk leak"
	MemoryLeak       Class = "memory leak"
	NeverRests       Class = "never rests"
	TwoLeaders       Class = "two leaders"
	WrongMembers     Class = "wrong members"
)

// Names that earlier releases gave to findings. Stored nights and known issues still have them.
const (
	G2          Class = "G2"
	G2Realtime  Class = "G2-realtime"
	RefusedCAS  Class = "refused cas"
	TimeTravel  Class = "time travel"
	TwoLineages Class = "two lineages"
)
