# etcd again, with a client in Python: etcd-client.py, one process for each client. It needs an
# interpreter where clients run, which is this machine with --runtime local.
#   examples/build.sh etcd 3.6.16
#   raftcheck test --system examples/etcd-python.yaml --runtime local --nodes 3
name: etcd-python
values: text
binary: ../bin/etcd-3.6.16
node:
  data: /data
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
election_timeout: 1s
program:
  binary: etcd-client.py
  workloads: [register, append, counter, queue, set, lease]
  lacks: [status]
