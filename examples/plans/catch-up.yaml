# The power of a follower fails while it catches up. When it comes back, the cluster depends on it.
#
#   raftcheck test --nodes 3 --time-limit 10s --plan examples/plans/catch-up.yaml
steps:
  # The window: a follower misses entries, and gets them over a slow link.
  - {scenario: catch-up, at: 1s, for: 1200ms, fault: network-slow, target: follower, params: {delay: 100ms, way: hear}}
  - {scenario: catch-up, at: 1100ms, for: 1s, fault: kill, target: subject}
  # The strike begins to wait when the kill is healed.
  - {scenario: catch-up, at: 2100ms, for: 1s, fault: disk-power, during: catch-up}
  # The demand.
  - {scenario: catch-up, at: 3s, for: 2s, fault: kill, target: others}
