# The cluster shrinks to two members, and then its leader is removed. The last member elects itself. Since
# the leader's links were slow, that member may not know that its last entries are committed. If it answers
# reads before it has committed an entry of its own term, they are stale. Most runs miss that moment.
#
#   raftcheck test --system etcd --binary bin/etcd-3.7.4 --system-option members=change --nodes 3 \
#     --system-option "args=--heartbeat-interval=20 --election-timeout=200" --workload register --rate 300 \
#     --concurrency 10n --load keys=3,readers=each --time-limit 12s --plan examples/plans/last-voter.yaml
steps:
  - {at: 500ms, for: 9s, fault: membership-remove, target: follower}
  - {at: 7s, for: 1500ms, fault: network-slow, target: leader, params: {delay: 30ms, jitter: 0s}}
  - {at: 7500ms, for: 2s, fault: membership-remove, target: leader}
