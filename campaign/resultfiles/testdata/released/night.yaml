runtime: fake
time_limit: 1s
rate: 100
load: {keys: 2}
systems: [{name: store, system: raftkv, nodes: 3}]
workloads: [register]
faults: [{name: leader cut off, faults: [partition-leader], fault_interval: 250ms, fault_duration: 200ms}]
seeds: [1]
new_seeds: 0
