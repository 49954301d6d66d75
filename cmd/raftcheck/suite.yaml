# raftcheck suite FILE: every system with every workload, set of faults and seed.
#
# An entry of a list is a name, or settings of its own with a name to call it by. A workload that a
# system cannot carry is left out, and told.
systems:
  - raftkv
#  - {name: etcd 3.6, system: etcd, binary: bin/etcd-3.6.16, nodes: 3}
workloads:
  - register
  - append
#  - {name: hot register, workload: register, rate: 1000, load: {keys: 2}}

# Each entry is one set: a name or a family, several in a list, standard, usual, all or none.
faults:
  - standard
  - [partition, kill]
#  - {name: two at once, faults: [network, process], max_concurrent_faults: 2, time_limit: 1m}
#  - {name: paused leader, plan: examples/plans/paused-leader.yaml}

# All runs of the first seed come before those of the second. New seeds are drawn each time; --seed
# draws the same again.
seeds: [1]
new_seeds: 1

# Everything else that `raftcheck test --init` shows can be set for all runs.
time_limit: 30s
#runtime: docker

# Who looks after what fails: a pattern of a failure or a system, as reports name them, and a name.
#owners:
#  stale read|lost update: storage team
#  ^etcd: Ann
