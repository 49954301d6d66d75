# etcd over its JSON gateway, with membership changes. docs/SYSTEM_FILES.md explains the fields.
#   examples/build.sh etcd 3.6.16
#   raftcheck test --system examples/etcd-members.yaml --faults membership
name: etcd-members
values: text
binary: ../bin/etcd-3.6.16
options: {serializable: "false"} # --system-option serializable=true reads what the node has
node:
  data: /data
  args:
    - --name={{.Node.ID}}
    - --data-dir=/data/etcd
    - --listen-peer-urls=http://{{.Node.Addr}}:2380
    - --initial-advertise-peer-urls=http://{{.Node.Addr}}:2380
    - --listen-client-urls=http://{{.Node.Addr}}:2379
    - --advertise-client-urls=http://{{.Node.Addr}}:2379
    - >-
      --initial-cluster={{nodes "ID=http://ADDR:2380" "," .Members}}
      {{- if .Joining}},{{.Node.ID}}=http://{{.Node.Addr}}:2380{{end}}
    - "{{if .Joining}}--initial-cluster-state=existing{{end}}"
    - --heartbeat-interval=50
    - --election-timeout=500
election_timeout: 1s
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
status: # etcd names the leader by an ID of its own, so a node reports only its role
  method: POST
  path: /v3/maintenance/status
  body: "{}"
  answers: [{status: [200], is: ok}]
  role: >-
    {{if not .JSON.leader}}candidate
    {{- else if eq .JSON.leader .JSON.header.member_id}}leader{{else}}follower{{end}}
transfer:
  method: POST
  path: /v3/maintenance/transfer-leadership
  body: '{"targetID":"{{.MemberID}}"}'
  answers: [{status: [200], is: ok}]
members:
  add_first: true # a new node asks the members for its identity
  wipe: true # a member that rejoins gets a new identity, which does not match its old disk
  list: # a member that has not started yet has an address, but no name
    method: POST
    path: /v3/cluster/member/list
    body: "{}"
    answers: [{status: [200], is: ok}]
    voters: "{{range .JSON.members}}{{if not .isLearner}}{{index .peerURLs 0}}={{.ID}} {{end}}{{end}}"
    learners: "{{range .JSON.members}}{{if .isLearner}}{{index .peerURLs 0}}={{.ID}} {{end}}{{end}}"
  add:
    method: POST
    path: /v3/cluster/member/add
    body: '{"peerURLs":["http://{{.Member.Addr}}:2380"]}'
    answers: &checked # etcd checks the health of the cluster before it proposes a change
      - {status: [200], is: ok}
      - {when: '{{contains .Body "etcdserver: unhealthy cluster"}}', is: fail}
  add_learner:
    method: POST
    path: /v3/cluster/member/add
    body: '{"peerURLs":["http://{{.Member.Addr}}:2380"],"isLearner":true}'
    answers: *checked
  promote:
    method: POST
    path: /v3/cluster/member/promote
    body: '{"ID":"{{.MemberID}}"}'
    answers:
      - {status: [200], is: ok}
      - {is: unknown} # a follower repeats the request, so a refusal may follow a promotion
  remove:
    method: POST
    path: /v3/cluster/member/remove
    body: '{"ID":"{{.MemberID}}"}'
    answers: *checked
