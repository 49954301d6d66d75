failure: stale read
focused: true
repeat: 3
repeat_every: 2s
steps:
  - {at: 1s, for: 5500ms, fault: network-slow, target: all, seed: 1, params: {when: throughout}}
  - {at: 1s, for: 1s, fault: pause, target: leader, seed: 2, scenario: focused}
  - {at: 1200ms, for: 300ms, fault: kill, target: follower, seed: 3, scenario: focused}
