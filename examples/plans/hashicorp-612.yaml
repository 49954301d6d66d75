# A follower's disk fails several times while the leader sends it entries in a pipeline. The follower
# refuses a batch, and the leader's pipeline may block for ever. Heartbeats go on, so no election
# follows, and the follower still forwards its clients' requests.
#
#   raftcheck test --system examples/rqlite.yaml --image my-rqlite --rate 300 --concurrency 10n \
#     --time-limit 12s --plan examples/plans/hashicorp-612.yaml
steps:
  - {at: 1s, for: 500ms, fault: disk-eio, target: follower, params: {fs: ext4, survivor: leave}}
  - {at: 4s, for: 500ms, fault: disk-eio, target: follower, params: {fs: ext4, survivor: leave}}
  - {at: 7s, for: 500ms, fault: disk-eio, target: follower, params: {fs: ext4, survivor: leave}}
