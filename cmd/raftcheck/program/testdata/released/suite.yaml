# A suite as the released raftcheck took it.
runtime: fake
time_limit: 1s
rate: 300
systems: [{name: fresh, system: raftkv, nodes: 3}]
workloads:
  - register
  - {name: small, workload: append, load: {keys: 2}}
faults:
  - none
  - {name: two at once, faults: [kill, pause], overlap: 2, fault_interval: 300ms, fault_duration: 100ms}
seeds: [1]
new_seeds: 1
