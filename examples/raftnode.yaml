# raftnode, described by a file in place of its adapter. docs/SYSTEMS.md explains the fields.
#   CGO_ENABLED=0 go build -o bin/raftnode ./cmd/raftnode
#   raftcheck test --system examples/raftnode.yaml --faults membership
name: raftnode
binary: ../bin/raftnode
values: text
# With few entries between snapshots, a node that misses a second of a run needs a snapshot.
options: {heartbeat: "", election: "", snapshot: "100", tail: "10"}
quick: {heartbeat: 10ms, election: 50ms, snapshot: "20", tail: "5"}
node:
  args:
    - --id={{.Node.ID}}
    - --peers={{nodes "ID=ADDR" "," .Nodes}}
    - --data=/data
    - --trace-entries
    - --snapshot-entries={{.Options.snapshot}}
    - --keep-tail={{.Options.tail}}
    - "{{with .Options.heartbeat}}--heartbeat={{.}}{{end}}"
    - "{{with .Options.election}}--election-timeout={{.}}{{end}}"
    - '{{if .Joining}}--voters={{nodes "ID" "," .Members}}{{end}}'
  env: {RAFTNODE_SEGMENT_BYTES: "4096"} # a second of work fills several log files
  data: /data
election_timeout: 600ms
trace: true
port: 7000
get:
  method: POST
  path: /v1/get
  type: application/json
  body: '{"key":{{json .Key}}}'
  answers:
    - {status: [200], when: "{{not .JSON.found}}", is: absent}
    - {status: [200], is: ok}
  value: "{{.JSON.value}}"
put:
  method: POST
  path: /v1/put
  type: application/json
  body: '{"key":{{json .Key}},"value":{{json .Value}}}'
  answers: [{status: [200], is: ok}]
cas:
  method: POST
  path: /v1/cas
  type: application/json
  body: '{"key":{{json .Key}},"old":{{json .Old}},"new":{{json .New}}}'
  answers:
    - {status: [200], when: "{{.JSON.swapped}}", is: ok}
    - {status: [200], is: other}
errors:
  - {when: "{{and .JSON .JSON.definite}}", is: fail}
status:
  path: /v1/status
  answers: [{status: [200], is: ok}]
  leader: "{{.JSON.leader}}"
  term: "{{.JSON.term}}"
  role: "{{.JSON.role}}"
  commit: "{{.JSON.commit}}"
  applied: "{{.JSON.applied}}"
  digest: "{{.JSON.digest}}"
maintenance:
  snapshot:
    method: POST
    path: /v1/admin/snapshot
    type: application/json
    body: "{}"
    answers: [{status: [200], is: ok}]
transfer:
  method: POST
  path: /v1/admin/transfer
  type: application/json
  body: '{"to":{{json .To.ID}},"wait":true}'
  answers: [{status: [200], is: ok}]
members:
  learners: true
  list:
    path: /v1/status
    answers: [{status: [200], is: ok}]
    voters: "{{range .JSON.voters}}{{.}} {{end}}{{range .JSON.old_voters}}{{.}} {{end}}"
  set:
    method: POST
    path: /v1/admin/members
    type: application/json
    body: >-
      {"voters":[{{nodes `"ID"` "," .Voters}}],"learners":[{{nodes `"ID"` "," .Learners}}],
      "wait":true}
    answers: [{status: [200], is: ok}]
framing: # package node/peer describes the hello and the frames
  port: 7100
  opening: "RAFTPEER\x01\x01"
  opening_size: 42
  opening_texts: 2
  header_size: 8
  length_size: 4
