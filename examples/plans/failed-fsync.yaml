# An fsync fails, the node is restarted and works on, and seconds later its power fails. A node that
# trusts what it reads back after the failed fsync has a hole in its log, and loses acknowledged entries.
# The values are large, so that the failed write has pages that no later write touches.
#
#   raftcheck test --system etcd --binary bin/etcd-3.7.4 --nodes 3 --workload register \
#     --load value-bytes=65536,reads=0.1 --rate 200 --time-limit 10s --plan examples/plans/failed-fsync.yaml
steps:
  - {at: 2s, for: 1s, fault: disk-eio, target: n3, chosen: {disk: {sync: true}}}
  - {at: 7s, for: 1s, fault: disk-power, target: n3}
