# Old messages meet new leaders: for most of a run of 30 s some messages come twice, or seconds late,
# and leaders are killed and cut off, so that what arrives is about an election that is over.
#
#   raftcheck test --plan examples/plans/old-messages.yaml
#   raftcheck test --plan examples/plans/old-messages.yaml --image $(go run ./dev mutants build A06)
steps:
  - {at: 1s, for: 27s, fault: messages-duplicate, target: all, params: {duplicate: 0.5, delay: 2s}}
  - {at: 1s, for: 27s, fault: messages-late, target: all, params: {late: 0.1, delay: 1s}}
  - {at: 3s, for: 2s, fault: pause, target: leader}
  - {at: 7s, for: 2s, fault: partition-leader}
  - {at: 11s, for: 2s, fault: kill, target: leader}
  - {at: 15s, for: 2s, fault: partition-minority}
  - {at: 19s, for: 2s, fault: pause, target: leader}
  - {at: 23s, for: 2s, fault: partition-leader}
