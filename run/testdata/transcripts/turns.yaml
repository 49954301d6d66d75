steps:
  - {at: 1s, for: 1s, fault: kill-all, params: {when: last}}
  - {at: 1s, for: 2s, fault: pause, target: follower, params: {when: in-turn}}
  - {at: 1500ms, for: 2s, fault: kill, target: leader, params: {when: in-turn}}
  - {at: 2s, for: 1s, fault: kill, target: majority, keep_majority: true}
