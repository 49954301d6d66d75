# yaml-language-server: $schema=https://raw.githubusercontent.com/raftcheck/raftcheck/HEAD/schemas/settings.json
# Settings for raftcheck test --config FILE, with their default values. Lines that begin with "#name:"
# are examples of settings without a default. Flags take precedence over this file.

# The system under test: a name from `raftcheck list`, or a YAML file that describes it.
system: raftkv
#system_options: {reads: serializable} # `raftcheck list` shows the options of each system
nodes: 5
# The build, at most one of these. Default: that of the system, or one built from the checkout.
#image: registry.example/store:nightly
#binary: bin/store # a static Linux executable
#dockerfile: store/Dockerfile
#upgrade_to: bin/store-next # upgrade all nodes to this executable or image while clients work
#runtime: docker # or local, with namespaces instead of containers. Default: docker, if it answers

# What the store promises. Default: what the system file says, or else everything.
#reads: eventual # or sequential, or linearizable
#consistency: snapshot-isolation # the isolation of transactions
#waive: [conduct] # checkers, or the kinds safety, liveness and conduct; they are still shown

# What clients do.
workload: mixed
time_limit: 30s # how long they work
rate: 200 # operations a second, of all clients together
concurrency: 2n # number of clients; 2n means two for each node
#load: # shape of the load; the defaults depend on the workload
#  keys: 10 # objects in use at once
#  skew: 1.2 # some keys are hot: Zipf's exponent
#  reads: 0.5 # share of operations that read
#  value_bytes: 100 # size of the largest value
#  volume: 1000000 # bytes in large values, after which values are short
#  burst: 5 # how many times the rate is higher in the last fifth of every burst_every
#  burst_every: 5s
#  lull: 2s # periods of this length without writes alternate with ordinary work
#  parts: all # mixed also has watches and leases, as in a search; or basic
#  clients: half # which clients change nodes: half of them, all (roaming) or none (pinned)
#seed: 7 # for operations and faults. Default: random

# Which faults: names and families from `raftcheck list`, default, all or none.
# A fault can have parameters:
#   - {fault: network-slow, target: leader, params: {delay: 200ms, jitter: 50ms}}
faults: [default] # on the fake runtime, a run without this setting has the group standard
#plan: plan.yaml # the faults and their times, instead of faults; see docs/FAULTS.md
fault_interval: 5s # time between the starts of two faults
fault_duration: 3s # how long each lasts, plus or minus a quarter
long_fault: 0s # how long the first one lasts, while the others come and go; 0s for the same
max_concurrent_faults: 1 # number of faults that may be in force at once
keep_majority: false # skip faults that would leave no working majority
on_events: 0 # share of the faults that wait for an event, such as an election, and hit its node
#event: disk_sync # the event that they wait for; otherwise each draws one
#crash_states: all # start each node alone on what crashes could have left: all, kill or none
#crash_points: ["rename snap/*.tmp"] # the points of the disk whose crash states come first
quiet_time: 1500ms # time without faults at the beginning and at the end

# Time limits.
op_timeout: 3s # how long a client waits for an answer
boot_limit: 5m # until every node knows a leader
recovery_limit: auto # from the last heal until everything works; auto follows the store's pace
availability_limit: auto # without a success while a majority can communicate; likewise; 0s for no limit
check_limit: 1m # for checking the history; what is not checked in time is unknown

# What is kept.
runs_dir: store # the directory of all runs
node_log_limit: 100 # size of the beginning and end of each node's log, in MiB; 0 keeps everything
keep: false # leave the cluster running; raftcheck cleanup --all removes it
