# Settings as the released raftcheck took them.
nodes: 3
runtime: fake
workload: register
faults:
  - {fault: pause, target: leader, params: {for: 80ms}}
  - network
time_limit: 3s
rate: 300
load: {keys: 4, reads: 0.4, value_bytes: 9}
concurrency: 2n
seed: 7
fault_interval: 300ms
fault_duration: 100ms
overlap: 2
keep_majority: true
quiet_time: 100ms
op_timeout: 2s
availability_limit: 9s
