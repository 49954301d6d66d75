# dragonboat: a leader sends everything that a restarted follower lacks once more for each answer to a heartbeat,
# until the follower confirms it. Slow answers leave time for many copies.
steps:
  - {at: 1s, for: 2s, fault: kill, target: n3}
  - {at: 2500ms, for: 3s, fault: network-slow, target: n3, params: {way: speak, delay: 500ms, jitter: 0s}}
