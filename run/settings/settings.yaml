# yaml-language-server: $schema=https://raw.githubusercontent.com/raftcheck/raftcheck/HEAD/schemas/settings.json
# Settings for raftcheck test --config FILE, with their default values. Lines that begin with "#name:"
# are examples of settings without a default. Flags take precedence over this file.

# The system under test: a name from `raftcheck list`, or a YAML file that describes it.
system: raftkv
#system_options: {reads: serializable} # `raftcheck list` shows the options of each system
nodes: 5
# The build, at most one of these. Default: the system's build, or a build of the checkout.
#image: registry.example/store:nightly
#binary: bin/store # a static Linux executable
#dockerfile: store/Dockerfile
#upgrade_to: bin/store-next # upgrade all nodes to this executable or image while clients work
#runtime: docker # or local, with namespaces instead of containers. Default: docker, if it responds

# What the store promises. Default: what the system file says, or else everything.
#reads: eventual # or sequential, or linearizable
#consistency: snapshot-isolation # the isolation of transactions
#waive: [conduct] # checkers, or the categories safety, liveness and conduct; they are still shown

# What clients do.
workload: mixed
time_limit: 30s # how long they work
rate: 200 # total operations per second of all clients
concurrency: 2n # number of clients; 2n means two for each node
#load: # shape of the load; the defaults depend on the workload
#  keys: 10 # objects in use at once
#  skew: 1.2 # some keys are hot: Zipf's exponent
#  reads: 0.5 # share of operations that read
#  value_bytes: 100 # size of the largest value
#  volume: 1000000 # bytes in large values, after which values are short
#  burst: 5 # multiplies the rate in the last fifth of every burst_every
#  burst_every: 5s
#  lull: 2s # write pauses of this length alternate with normal work
#  parts: all # mixed also has watches and leases, as in a search; or basic
#  writes: some # whole-api leaves out some writes, as in a search; or all
#  clients: half # which clients change nodes: half of them, all (roaming) or none (pinned)
#seed: 7 # for operations and faults. Default: random

# Which faults: names and families from `raftcheck list`, default, all or none.
# A fault can have parameters:
#   - {fault: network-slow, target: leader, params: {delay: 200ms, jitter: 50ms}}
faults: [default] # on the fake runtime, a run without this setting has the group standard
#plan: plan.yaml # the faults and their times, instead of faults; see docs/reference/FAULTS.md
fault_interval: 5s # time between the starts of two faults
fault_duration: 3s # how long each lasts, plus or minus a quarter
long_fault: 0s # how long the first fault lasts, while others start and end; 0s for fault_duration
max_concurrent_faults: 1 # number of faults that may be active at once
keep_majority: false # skip faults that would leave no healthy quorum
on_events: 0 # share of the faults that wait for an event, such as an election, and hit its node
#event: disk_sync # the event that they wait for; by default, a random event for each fault
#crash_states: all # start each node alone on disk states that a crash could have left: all, kill or none
#crash_points: ["rename snap/*.tmp"] # the disk failpoints whose crash states are tested first
quiet_time: 1500ms # time without faults at the beginning and at the end

# Time limits.
op_timeout: 3s # how long a client waits for a response
boot_limit: 5m # until every node knows a leader
recovery_limit: auto # from the last heal until everything works; auto follows the election timeout
availability_limit: auto # longest outage while a majority can communicate; 0s for no limit
check_limit: 1m # for checking the history; a check that runs out of time is unknown

#known: known.yaml # a file of known issues, which are not failures

# What is kept.
runs_dir: store # the directory in which runs are saved
node_log_limit: 100 # size of the beginning and end of each node's log, in MiB; 0 keeps everything
keep: false # leave the cluster running; raftcheck cleanup --all removes it
