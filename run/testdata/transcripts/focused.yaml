steps:
  - {at: 1s, for: 800ms, fault: pause, target: leader, scenario: focused}
  - {at: 1300ms, for: 200ms, fault: kill, target: follower, scenario: focused}
  - {at: 2s, for: 300ms, fault: pause, target: leader, scenario: focused}
  - {at: 2100ms, for: 900ms, fault: kill, target: follower, scenario: focused}
