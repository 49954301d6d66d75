runtime: fake
time_limit: 1s
rate: 100
load: {keys: 2}
systems: [{name: store, system: raftkv, nodes: 3, binary: build}]
workloads: [register]
faults: [{name: leader cut off, faults: [partition-leader], fault_interval: 250ms, fault_duration: 200ms}]
seeds: [1, 2]
new_seeds: 0
known: known.yaml
search: {workload: register, time_limit: 2s, rate: 50, faults: [kill], nodes: 3, concurrency: 6}
