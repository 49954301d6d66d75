# raftcheck suite FILE: every system with every workload, set of faults and seed.
#
# A list entry is a name, or a map of settings with a name that identifies it. A workload that a
# system does not support is skipped, with a note. Paths are relative to this file.
systems:
  - raftkv
#  - {name: etcd 3.6, system: etcd, binary: bin/etcd-3.6.16, nodes: 3}
workloads:
  - register
  - append
#  - {name: hot register, workload: register, rate: 1000, load: {keys: 2}}

# Each entry is one set: a name or a family, several in a list, default, standard, usual, all or none.
faults:
  - standard
  - [partition, kill]
#  - {name: two at once, faults: [network, process], max_concurrent_faults: 2, time_limit: 1m}
#  - {name: paused leader, plan: examples/plans/paused-leader.yaml}

# All runs of the first seed come before those of the second. New seeds are drawn each time; --seed
# draws the same again.
seeds: [1]
new_seeds: 1

# Files that `raftcheck shrink --keep-as` wrote, or their directory.
#regressions: regressions/

# Everything else that `raftcheck test --init` shows can be set for all runs.
time_limit: 30s
#runtime: docker

# Owners of failures: a pattern that matches the name of a failure or a system, and its owner.
#owners:
#  stale read|lost update: storage team
#  ^etcd: Ann
