# Messages come twice while the leader is left with a minority. Whoever then stands for election in the
# minority gets each of its few votes twice, and must not count them twice.
#
#   raftcheck test --plan examples/plans/doubled-votes.yaml --time-limit 30s
#   raftcheck test --plan examples/plans/doubled-votes.yaml --time-limit 30s \
#     --image $(go run ./dev mutants build A06)
steps:
  - at: 1s
    for: 27s
    fault: messages-duplicate
    target: all
    params: {duplicate: 0.9, delay: 20ms}
  - {at: 3s, for: 5s, fault: partition-minority}
  - {at: 11s, for: 5s, fault: partition-minority}
  - {at: 19s, for: 5s, fault: partition-minority}
