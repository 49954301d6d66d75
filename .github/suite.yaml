# What our own node must bear each night: raftcheck suite .github/suite.yaml
workloads: [register, append, set, lock, queue, membership]
faults:
  - standard
  - [partition, kill]
  - {name: two at once, faults: [network, process], max_concurrent_faults: 2, time_limit: 1m}
new_seeds: 2
time_limit: 30s
search: true
