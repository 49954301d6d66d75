# The streams of NATS JetStream, tested with its own requests. The client program needs Python.
#   examples/build.sh nats 2.15.3
#   raftcheck explore --system examples/nats-api.yaml --runtime local
name: nats-api
binary: ../bin/nats-2.15.3
node:
  data: /data
  args:
    - --name={{.Node.ID}}
    - --addr={{.Node.Addr}}
    - --http_port=8222
    - --jetstream
    - --store_dir=/data
    - --cluster_name=raftcheck
    - --cluster=nats://{{.Node.Addr}}:6222
    - --routes={{nodes "nats://ADDR:6222" "," .Nodes}}
election_timeout: 9s
max_nodes: 3 # so that each node has a replica of each stream
sharded: true # each stream has its own Raft group
restart_after_disk_error: true
without: [disk-power, disk-torn, disk-fsync, disk-point-crash] # by default, NATS syncs only every two minutes
program: {binary: nats-client.py, command: ["{{.Program}}", "{{.Node.Addr}}"], workloads: [whole-api]}

api:
  pools:
    stream: [a, b]
    subject: [x, y]
    seq: [1, 2, 3, 5, 50]
    limit: [-1, 2, 5]
    id: [m1, m2, m3, m4, m5, m6]
  ignore: [cluster, ts, "*.cluster", "*.created", "*.raft_group", "*.state.first_ts", "*.state.last_ts", "*.state.lost"]
  writes:
    create:
      ignore: [state] # if the stream exists, a node that is behind may respond
      json:
        to: $$JS.API.STREAM.CREATE.$stream
        send: {name: $stream, subjects: [$stream.*], num_replicas: 3, max_msgs: $limit?}
    update:
      json:
        to: $$JS.API.STREAM.UPDATE.$stream
        send: {name: $stream, subjects: [$stream.*], num_replicas: 3, max_msgs: $limit?}
    publish: {json: {to: $stream.$subject, send: $unique, id: $id?}, capture: {seq: seq}}
    delete-message: {json: {to: $$JS.API.STREAM.MSG.DELETE.$stream, send: {seq: $seq, no_erase: true}}}
    purge: {json: {to: $$JS.API.STREAM.PURGE.$stream, send: {seq: $seq?}}}
    purge-subject: {json: {to: $$JS.API.STREAM.PURGE.$stream, send: {filter: $stream.$subject, seq: $seq?}}}
  reads:
    streams: {json: {monitor: "jsz?streams=true&config=true"}}
    message: {json: {to: $$JS.API.STREAM.MSG.GET.$stream, send: {seq: $seq}}, leader: true}
