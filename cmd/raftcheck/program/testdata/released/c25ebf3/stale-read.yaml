# yaml-language-server: $schema=https://raw.githubusercontent.com/raftcheck/raftcheck/HEAD/schemas/regression.json
# raftcheck replay store/suite/plans/stale-read-22792b.yaml --binary FILE
# The failure rate was measured with --runtime fake.
failure: stale read
failure_rate: 2 of 2
runs: 7
nodes: 5
workload: register
time_limit: 2s
rate: 100
load: keys=3,readers=each,parts=all
concurrency: 2n
seed: 818053468
system: raftkv
runtime: fake
steps:
  - {at: 250ms, for: 750ms, fault: partition-halves, target: minority, seed: 158820194478683996}
  - {at: 950ms, for: 233ms, fault: partition-halves, target: others, seed: 8140570739032038751, scenario: ending}
  - {at: 1.203s, for: 110ms, fault: partition-halves, target: leader, seed: 5474318150243997870, scenario: ending}
  - {at: 1.333s, for: 116ms, fault: partition-halves, target: leader, seed: 4578751737270157624, scenario: ending}
