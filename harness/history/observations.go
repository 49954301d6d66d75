package history

// HelperLost is the [Op.F] of the observation that one of raftcheck's own processes ended: the
// agent of a node, or the client driver.
const HelperLost = "helper_lost"

// LastWords is the [Op.F] of the observation that holds the last lines of a node's log, after the
// node exited by itself.
const LastWords = "last_words"

// FinalMembers is the [Op.F] of the observation that holds the voters which a node lists at the end
// of a run.
const FinalMembers = "final_members"

// Voters is the [Op.F] of the observation that the leader lists other voters than before, or lists
// them for the first time.
const Voters = "voters"

// Starved is the [Op.F] of the observation that a node spent most of a sampling interval (about a
// second) waiting for a CPU, or for the file system that injects disk faults.
const Starved = "starved"
