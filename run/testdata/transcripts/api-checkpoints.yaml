steps:
  - {at: 1s, for: 1s, fault: partition-majority, target: follower, scenario: pasts, checkpoint: after}
  - {at: 3s, for: 1s, fault: pause, target: leader, scenario: pasts, checkpoint: around}
  - {at: 5s, for: 100ms, fault: kill-all, scenario: ending, checkpoint: around}
