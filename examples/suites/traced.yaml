# A suite of the two stores with a trace: make traced-examples.
systems:
  - {name: etcdraft, system: ../etcdraft.yaml}
  - {name: hashicorp-traced, system: ../hashicorp-traced.yaml}
workloads: [register]
faults:
  - [partition, kill, pause]
new_seeds: 200
nodes: 3
rate: 100
time_limit: 8s
fault_interval: 2s
fault_duration: 1200ms
