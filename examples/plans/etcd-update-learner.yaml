# Before etcd's commit 7c528e856, updating a learner makes the members list it as a voter.
# For examples/etcd-grpc.yaml.
steps:
  - {at: 6s, for: 1s, fault: membership-step, params: {do: add-learner}}
  - {at: 9s, for: 1s, fault: update-member, target: leader}
