steps:
  - {at: 1s, for: 2s, fault: kill, target: n3, checkpoint: around}
  - {at: 4s, for: 1s, fault: pause, target: leader}
client_steps:
  - {at: 1s, send: add, as: id1}
  - {at: 2s, send: touch, with: {id: $id1}}
  - {at: 2s, compare: true}
  - {at: 3s, send: add, to: follower}
  - {at: 3500ms, compare: true}
  - {at: 6s, send: add, times: 2}
