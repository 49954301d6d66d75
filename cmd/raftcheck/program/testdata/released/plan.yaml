# A plan as the released raftcheck took it.
keep_majority: true
steps:
  - {at: 100ms, for: 200ms, fault: partition-leader}
  - {at: 400ms, for: 100ms, fault: pause, target: n2+n3}
  - {at: 600ms, for: 100ms, fault: kill, target: follower, on: become_leader, within: 300ms}
