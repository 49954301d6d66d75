# ZooKeeper as Debian packages it, with observers: they keep the data and serve, but do not vote.
# The first command makes the image of the nodes and of the client without a registry.
#   mmdebstrap --variant=essential --include=zookeeper,python3-kazoo \
#     --customize-hook='copy-in examples/zookeeper-client.py /opt' bookworm |
#     docker import - debian-zookeeper
#   raftcheck test --system examples/zookeeper-observers.yaml
name: zookeeper-observers
restart_after_disk_error: true # the store is not known to promise more
values: text
options:
  reads: sync # local: what the node has, which may be old
  snap_count: [100000, 100, 1000] # a search draws one; the first is the default
compose:
  file: zookeeper-observers/compose.yaml
  env: {SNAP_COUNT: "{{.Options.snap_count}}"}
node: {data: /data}
kinds:
  - {name: participant, services: [zoo1, zoo2, zoo3], votes: true, serves: true}
  - {name: observer, services: [observer1, observer2], votes: false, serves: true}
election_timeout: 4s
events:
  patterns:
    become_leader: 'LEADING - LEADER ELECTION TOOK'
    snapshot: 'Snapshot taken in'
    installing: 'Getting a snapshot from leader'
program:
  image: debian-zookeeper
  command: [/opt/zookeeper-client.py, "{{.Node.Addr}}:2181", "{{.Options.reads}}"]
