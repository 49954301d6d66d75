failure: stale read
seed: 9
repeat: 2
steps:
  - {step: 7, at: 1s, for: 1s, fault: kill, on: leader_changed, within: 2s}
  - {step: 3, at: 2s, for: 500ms, fault: kill-all, scenario: ending, params: {when: last}}
