# etcd as Debian packages it, behind its gRPC proxies: the servers vote, and only the proxies serve.
# The first command makes the image without a registry.
#   mmdebstrap --variant=extract --include=etcd-server bookworm | docker import - debian-etcd
#   raftcheck test --system examples/etcd-proxies.yaml
name: etcd-proxies
values: text
options:
  serializable: "false" # true reads from the cache of the proxy
  snapshot_count: [100000, 50, 1000] # a search draws one; the first is the default
compose:
  file: etcd-proxies/compose.yaml
  env: {SNAPSHOT_COUNT: "{{.Options.snapshot_count}}"}
kinds:
  - name: server
    services: [etcd1, etcd2, etcd3]
    votes: true
    serves: false
    node: {data: /var/lib/etcd}
  - name: proxy
    services: [proxy]
    votes: false
    serves: true
    port: 23790
election_timeout: 1s
events: {library: go.etcd.io/raft}
port: 2379
protos: [etcd-grpc.proto]
get:
  grpc: etcdserverpb.KV/Range
  body: '{"key":"{{b64 .Key}}","serializable":{{.Options.serializable}}}'
  answers:
    - {when: "{{not .JSON.kvs}}", is: absent}
    - {is: ok}
  value: "{{range .JSON.kvs}}{{unb64 .value}}{{end}}"
put:
  grpc: etcdserverpb.KV/Put
  body: '{"key":"{{b64 .Key}}","value":"{{b64 .Value}}"}'
  answers: [{is: ok}]
cas:
  grpc: etcdserverpb.KV/Txn
  body: >-
    {"compare":[{"key":"{{b64 .Key}}","target":"VALUE","value":"{{b64 .Old}}"}],
    "success":[{"request_put":{"key":"{{b64 .Key}}","value":"{{b64 .New}}"}}]}
  answers:
    - {when: "{{.JSON.succeeded}}", is: ok}
    - {is: other}
status:
  before: # the status names the leader by a number, and the list of members has its name
    - grpc: etcdserverpb.Cluster/MemberList
      prepares: true
      answers: [{is: ok}]
      keep: {names: "{{range .JSON.members}} {{.id}}={{.name}}{{end}}"}
  grpc: etcdserverpb.Maintenance/Status
  answers: [{is: ok}]
  leader: '{{find (printf ` %s=(\S*)` .JSON.leader) .Kept.names}}'
