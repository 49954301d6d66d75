steps:
  - {at: 1s, for: 3s, fault: partition-leader}
  - {at: 1s, for: 1s, fault: kill, on: leader_changed, within: 3s}
  - {at: 6s, for: 1s, fault: pause, on: leader_changed, within: 1s}
  - {at: 8s, for: 1s, fault: kill, target: follower, scenario: catch-up}
  - {at: 8500ms, for: 2s, fault: pause, during: catch-up, within: 2s, scenario: catch-up}
