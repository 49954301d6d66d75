# etcd's keys, transactions, leases and users, tested with its own requests over the JSON gateway.
#   examples/build.sh etcd 3.7.4
#   raftcheck explore --system examples/etcd-api.yaml
name: etcd-api
binary: ../bin/etcd-3.7.4
node:
  data: /data
  env: {ETCD_SNAPSHOT_COUNT: "20", ETCD_SNAPSHOT_CATCHUP_ENTRIES: "10"} # so that nodes need snapshots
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
events: {library: go.etcd.io/raft}
port: 2379
status:
  method: POST
  path: /v3/maintenance/status
  answers: [{status: [200], is: ok}]
  role: "{{if eq .JSON.leader .JSON.header.member_id}}leader{{else if .JSON.leader}}follower{{else}}candidate{{end}}"
  commit: "{{.JSON.raftIndex}}"
  applied: "{{.JSON.raftAppliedIndex}}"

api:
  pools: # keys and values are Base64, like any four letters
    key: [keya, keyb, keyc, keyd]
    value: [valx, valy]
    revision: [1, 5, 100000]
    lease: [7, 8, 9]
    name: [ann, bob]
    flag: [true, false]
  ignore: [header.member_id, header.raft_term]
  writes:
    put: {method: POST, path: /v3/kv/put, json: {key: $key, value: $value, lease: $lease?}, capture: {revision: header.revision}}
    delete: {method: POST, path: /v3/kv/deleterange, json: {key: $key, range_end: $key2?}}
    txn:
      {method: POST, path: /v3/kv/txn, weight: 3,
       json: {compare: [{key: $key, target: VALUE, value: $value}],
              success: [{request_delete_range: {key: $key2}}],
              failure: [{request_put: {key: $key2, value: $value}}, {request_range: {key: $key, revision: $revision?}}]}}
    compact: {method: POST, path: /v3/kv/compaction, json: {revision: $revision, physical: $flag?}}
    grant: {method: POST, path: /v3/lease/grant, json: {ID: $lease, TTL: 3600}}
    revoke: {method: POST, path: /v3/lease/revoke, json: {ID: $lease}}
    add-role: {method: POST, path: /v3/auth/role/add, json: {name: $name}}
    delete-role: {method: POST, path: /v3/auth/role/delete, json: {role: $name}}
    permit: {method: POST, path: /v3/auth/role/grant, json: {name: $name, perm: {permType: WRITE, key: $key}}}
  reads:
    keys: {method: POST, path: /v3/kv/range, json: {key: AA==, range_end: AA==, serializable: true, revision: $revision?}}
    leases: {method: POST, path: /v3/lease/leases, json: {}, unordered: [leases]}
    lease: {method: POST, path: /v3/lease/timetolive, json: {ID: $lease, keys: true}, ignore: [TTL], unordered: [keys], leader: true}
    role: {method: POST, path: /v3/auth/role/get, json: {role: $name}, leader: true}
