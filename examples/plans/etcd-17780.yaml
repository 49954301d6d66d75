# etcd-io/etcd#17780: 3.5.13 loses its last revision if that is a delete, and it crashes while it
# compacts it. The fault is in examples/etcd-grpc.yaml.
steps:
  - {at: 1s, for: 2s, fault: crash-in-compaction, target: n1}
  - {at: 6s, for: 2s, fault: crash-in-compaction, target: n2}
  - {at: 11s, for: 2s, fault: crash-in-compaction, target: n3}
