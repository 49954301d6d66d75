# etcd over its JSON gateway, without a line of Go. docs/reference/SYSTEM_FILES.md explains the fields.
#   examples/build.sh etcd 3.6.16
#   raftcheck test --system examples/etcd-json.yaml
name: etcd-json
values: text
binary: ../bin/etcd-3.6.16
options:
  serializable: "false" # --system-option serializable=true reads what the node has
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
port: 2379
get:
  method: POST
  path: /v3/kv/range
  body: '{"key":"{{b64 .Key}}","serializable":{{.Options.serializable}}}'
  answers:
    - {status: [200], when: "{{not .JSON.kvs}}", is: absent}
    - {status: [200], is: ok}
  value: "{{range .JSON.kvs}}{{unb64 .value}}{{end}}"
put:
  method: POST
  path: /v3/kv/put
  body: '{"key":"{{b64 .Key}}","value":"{{b64 .Value}}"}'
  answers: [{status: [200], is: ok}]
cas:
  method: POST
  path: /v3/kv/txn
  body: >-
    {"compare":[{"key":"{{b64 .Key}}","target":"VALUE","value":"{{b64 .Old}}"}],
    "success":[{"request_put":{"key":"{{b64 .Key}}","value":"{{b64 .New}}"}}]}
  answers:
    - {status: [200], when: "{{.JSON.succeeded}}", is: ok}
    - {status: [200], is: other}
errors:
  - {status: [400], is: fail} # a request that etcd refuses; all else may have happened
