# etcd over gRPC, without a line of Go. docs/reference/SYSTEM_FILES.md explains the fields.
#   examples/build.sh etcd 3.6.16
#   raftcheck test --system examples/etcd-grpc.yaml
#   raftcheck test --system examples/etcd-grpc.yaml --faults membership
#   raftcheck test --system examples/etcd-grpc.yaml --system-option tool=etcdutl --faults defrag-offline
name: etcd-grpc
values: text
binary: ../bin/etcd-3.6.16
options:
  serializable: "false" # true reads what the node has
  flag: "" # one more flag of etcd
  failpoints: "false" # true for a build with gofail, which gets the fault crash-in-compaction
  tool: "" # etcdutl, or etcdctl before 3.5, if the nodes have it; they get the fault defrag-offline
  snapshot_count: ["", 2, 50, 50, 1000, 100000] # a search draws one; the first is the default
  catchup_entries: ["", 10, 10, 100] # a follower that has missed more gets a snapshot
node:
  data: /data
  env:
    GOFAIL_HTTP: "{{.Node.Addr}}:22381"
    ETCD_SNAPSHOT_CATCHUP_ENTRIES: "{{.Options.catchup_entries}}" # etcd 3.5 ignores it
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
    - "{{with .Options.snapshot_count}}--snapshot-count={{.}}{{end}}"
    - "{{.Options.flag}}"
election_timeout: 1s
events:
  library: go.etcd.io/raft
  patterns: {snapshot_sent: '"sending database snapshot"', snapshot: '"(saved|applied) snapshot'}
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
    "success":[{"request_put":{"key":"{{b64 .Key}}","value":"{{b64 .New}}"}}],
    "failure":[{"request_range":{"key":"{{b64 .Key}}"}}]}
  answers:
    - {when: "{{.JSON.succeeded}}", is: ok}
    - {when: "{{not (index .JSON.responses 0).response_range.kvs}}", is: absent}
    - {is: other}
  value: "{{range (index .JSON.responses 0).response_range.kvs}}{{unb64 .value}}{{end}}"
features: [versions]
versions:
  get: "{{range .JSON.kvs}}{{.mod_revision}}{{end}}"
  put: "{{.JSON.header.revision}}"
  cas: >-
    {{if .JSON.succeeded}}{{.JSON.header.revision}}
    {{- else}}{{range (index .JSON.responses 0).response_range.kvs}}{{.mod_revision}}{{end}}{{end}}
status:
  before: # the status names the leader by a number, and the list of members has its name
    - grpc: etcdserverpb.Cluster/MemberList
      prepares: true
      answers: # a learner refuses to list the members, so it names no leader
        - {status: [9, 14], when: '{{contains .Body "not supported for learner"}}', is: ok}
        - {is: ok}
      keep: {names: "{{with .JSON}}{{range .members}} {{.id}}={{.name}}{{end}}{{end}}"}
  grpc: etcdserverpb.Maintenance/Status
  answers: [{is: ok}]
  leader: '{{find (printf ` %s=(\S*)` .JSON.leader) .Kept.names}}'
  version: "{{.JSON.version}}"
  # No term: etcd may report a new leader together with the term before.
transfer:
  grpc: etcdserverpb.Maintenance/MoveLeader
  body: '{"id":"{{.MemberID}}"}'
  answers: [{is: ok}]
members:
  add_first: true # a new node asks the members for its identity
  wipe: true # a member that rejoins gets a new identity, which does not match its old disk
  list: # a member that has not started yet has an address, but no name
    grpc: etcdserverpb.Cluster/MemberList
    answers: [{is: ok}]
    voters: "{{range .JSON.members}}{{if not .learner}}{{index .urls 0}}={{.id}} {{end}}{{end}}"
    learners: "{{range .JSON.members}}{{if .learner}}{{index .urls 0}}={{.id}} {{end}}{{end}}"
  add:
    grpc: etcdserverpb.Cluster/MemberAdd
    body: '{"urls":["http://{{.Member.Addr}}:2380"]}'
    answers: &checked # etcd checks the health of the cluster before it proposes a change
      - {when: '{{contains .Body "etcdserver: unhealthy cluster"}}', is: fail}
      - {is: ok}
  add_learner:
    grpc: etcdserverpb.Cluster/MemberAdd
    body: '{"urls":["http://{{.Member.Addr}}:2380"],"learner":true}'
    answers: *checked
  promote:
    grpc: etcdserverpb.Cluster/MemberPromote
    body: '{"id":"{{.MemberID}}"}'
    answers: [{is: ok}] # no fail: a follower repeats the request, so a refusal may follow a promotion
  remove:
    grpc: etcdserverpb.Cluster/MemberRemove
    body: '{"id":"{{.MemberID}}"}'
    answers: *checked
without:
  - '{{if ne .Options.failpoints "true"}}crash-in-compaction{{end}}'
  - "{{if not .Options.tool}}defrag-offline{{end}}"
faults:
  defrag-offline:
    doc: the node is stopped, its database is defragmented, and it starts with a check of its data
    harms: [ends_process]
    inject:
      - stop: TERM
      - exec: ["{{.Options.tool}}", defrag, --data-dir=/data/etcd]
      - start: {extra_args: [--experimental-initial-corrupt-check]} # a feature gate since 3.7
    undo: []
  update-member: # examples/plans/etcd-update-learner.yaml adds a learner first
    doc: the address of a learner, or else of a voter, is set to the value that it already has
    targets: [leader, follower]
    harms: []
    inject:
      before:
        - grpc: etcdserverpb.Cluster/MemberList
          prepares: true
          answers: [{is: ok}]
          keep:
            member: >-
              {{$m := index .JSON.members 0}}{{range .JSON.members}}{{if .learner}}{{$m = .}}{{end}}{{end -}}
              {"id":"{{$m.id}}","urls":["{{index $m.urls 0}}"]}
      grpc: etcdserverpb.Cluster/MemberUpdate
      body: "{{.Kept.member}}"
      answers: [{is: ok}]
    undo: []
  crash-in-compaction:
    doc: the node panics at the end of a compaction whose last revision is a delete
    harms: [ends_process]
    inject:
      before:
        - port: 22381
          method: PUT
          path: /compactBeforeSetFinishedCompact
          body: panic
          answers: [{status: [204], is: ok}]
        - {grpc: etcdserverpb.KV/Put, body: '{"key":"{{b64 "gone"}}"}', answers: [{is: ok}]}
        - grpc: etcdserverpb.KV/DeleteRange
          body: '{"key":"{{b64 "gone"}}"}'
          answers: [{is: ok}]
          keep: {revision: "{{.JSON.header.revision}}"}
      grpc: etcdserverpb.KV/Compact
      body: '{"revision":"{{.Kept.revision}}"}'
      answers: [{is: ok}]
    undo: # gofail answers 400 if the failpoint is not set
      port: 22381
      method: DELETE
      path: /compactBeforeSetFinishedCompact
      answers: [{status: [204, 400], is: ok}]
