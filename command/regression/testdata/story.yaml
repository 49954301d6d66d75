system: ../../../examples/jobboard.yaml
failure: "responses differ: jobs"
story:
  - {send: create-queue, with: {name: a}, as: queue1}
  - {fault: kill, target: follower, for: 100ms}
  - {send: submit, with: {queue: $queue1, unique: 1}, times: 30, accepted: 28}
  - {fault: pause, target: leader, for: 1s}
  - {heal: kill}
  - {send: add-worker, with: {name: b}, to: follower}
  - {heal: pause}
  - compare
  - {fault: kill-all, for: 200ms}
