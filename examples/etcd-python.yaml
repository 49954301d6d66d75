# etcd again, with a client in Python: etcd-client.py, one process for each client. It needs an
# interpreter where clients run, which is this machine with --runtime local.
#   examples/build.sh etcd 3.6.16
#   raftcheck test --system examples/etcd-python.yaml --runtime local --nodes 3
name: etcd-python
values: text
binary: ../bin/etcd-3.6.16
options:
  snapshot_count: ["", 2, 50, 50, 1000, 100000] # a search draws one; the first is the default
  catchup_entries: ["", 10, 10, 100] # a follower that has missed more gets a snapshot
node:
  data: /data
  env: {ETCD_SNAPSHOT_CATCHUP_ENTRIES: "{{.Options.catchup_entries}}"} # etcd 3.5 ignores it
  args:
    - --name={{.Node.ID}}
    - --data-dir=/data/etcd
    - --listen-peer-urls=http://{{.Node.Addr}}:2380
    - --initial-advertise-peer-urls=http://{{.Node.Addr}}:2380
    - --listen-client-urls=http://{{.Node.Addr}}:2379
    - --advertise-client-urls=http://{{.Node.Addr}}:2379
    - --initial-cluster={{nodes "ID=http://ADDR:2380" "," .Nodes}}
    - --heartbeat-interval=50
    - --election-timeout=500
    - "{{with .Options.snapshot_count}}--snapshot-count={{.}}{{end}}"
election_timeout: 1s
events:
  library: go.etcd.io/raft
  patterns: {snapshot_sent: '"sending database snapshot"', snapshot: '"(saved|applied) snapshot'}
program:
  binary: etcd-client.py
  workloads: [register, append, counter, queue, set, lease]
  lacks: [status]
