# raftnode, described by a file in place of its adapter. docs/reference/SYSTEM_FILES.md explains the fields.
#   CGO_ENABLED=0 go build -o bin/raftnode ./cmd/raftnode
#   raftcheck test --system examples/raftnode.yaml --faults membership
name: raftnode
binary: ../bin/raftnode
options:
  heartbeat: 50ms
  election_timeout: 300ms
  # A search draws a value from each list. The first value is the default.
  snapshot_entries: [100, 100, 1000, 10000]
  keep_tail: "10"
  segment_bytes: [4096, 4096, 4096, 4096, 4096, 4096, 4096, 1048576]
  lease_reads: [false, false, false, false, false, false, false, true]
quick: {heartbeat: 10ms, election_timeout: 50ms, snapshot_entries: "20", keep_tail: "5"}
without: # leases require clocks that run at the same rate
  - '{{if eq .Options.lease_reads "true"}}clock-rate{{end}}'
  - '{{if eq .Options.lease_reads "true"}}clock-rate-monotonic{{end}}'
  - '{{if eq .Options.lease_reads "true"}}clock-leap{{end}}'
  - '{{if eq .Options.lease_reads "true"}}clock-leader{{end}}'
node:
  args:
    - --id={{.Node.ID}}
    - --peers={{nodes "ID=ADDR" "," .Nodes}}
    - --data=/data
    - '{{if .Joining}}--voters={{nodes "ID" "," .Members}}{{end}}'
    - --trace-entries
    - --heartbeat={{.Options.heartbeat}}
    - --election-timeout={{.Options.election_timeout}}
    - --snapshot-entries={{.Options.snapshot_entries}}
    - --keep-tail={{.Options.keep_tail}}
    - '{{if eq .Options.lease_reads "true"}}--lease-reads{{end}}'
    - '{{if eq .Options.lease_reads "true"}}--max-drift-ppm=50000{{end}}'
  env: {RAFTNODE_SEGMENT_BYTES: "{{.Options.segment_bytes}}"}
  data: /data
election_timeout: 600ms
trace: true
values: text
max_value_bytes: 1048576
features: [versions, atomic_range, txn_increment, txn_fail, late_retry]
port: 7000
headers: {Content-Type: application/json}
get:
  method: POST
  path: /v1/get
  body: '{"key":{{json .Key}}}'
  answers:
    - {status: [200], when: "{{not .JSON.found}}", is: absent}
    - {status: [200], is: ok}
  value: '{{or .JSON.value ""}}'
put:
  method: POST
  path: /v1/put
  body: >-
    {"key":{{json .Key}},"value":{{json .Value}}
    {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}}
  answers: [{status: [200], is: ok}]
cas:
  method: POST
  path: /v1/cas
  body: >-
    {"key":{{json .Key}},"old":{{json .Old}},"new":{{json .New}}
    {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}}
  answers:
    - {status: [200], when: "{{.JSON.swapped}}", is: ok}
    - {status: [200], when: "{{not .JSON.found}}", is: absent}
    - {status: [200], is: other}
  value: '{{or .JSON.value ""}}'
versions: {get: "{{.JSON.version}}", put: "{{.JSON.version}}", cas: "{{.JSON.version}}"}
operations:
  get_stale:
    method: POST
    path: /v1/get
    body: '{"key":{{json .Key}},"mode":"stale"}'
    answers:
      - {status: [200], when: "{{not .JSON.found}}", is: absent}
      - {status: [200], is: ok}
    value: '{{or .JSON.value ""}}'
    version: "{{.JSON.version}}"
  delete:
    method: POST
    path: /v1/delete
    body: >-
      {"key":{{json .Key}}
      {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}}
    answers:
      - {status: [200], when: "{{.JSON.deleted}}", is: ok}
      - {status: [200], is: absent}
  append:
    method: POST
    path: /v1/append
    body: '{"key":{{json .Key}},"value":{{json .Value}}}'
    answers: [{status: [200], is: ok}]
  increment:
    method: POST
    path: /v1/increment
    body: >-
      {"key":{{json .Key}},"delta":{{.Delta}}
      {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}}
    answers: [{status: [200], is: ok}]
    value: '{{or .JSON.value ""}}'
  range:
    method: POST
    path: /v1/list
    body: '{"prefix":{{json .Prefix}},"limit":10000}'
    answers:
      - {status: [200], when: "{{not .JSON.items}}", is: absent}
      - {status: [200], is: ok}
    items: "{{json .JSON.items}}"
    item: {key: "{{.Item.key}}", value: "{{.Item.value}}", version: "{{.Item.version}}"}
    more: "{{or .JSON.more false}}"
  page:
    method: POST
    path: /v1/list
    body: '{"prefix":{{json .Prefix}},"start":{{json .Start}},"limit":{{.Limit}}}'
    answers:
      - {status: [200], when: "{{not .JSON.items}}", is: absent}
      - {status: [200], is: ok}
    items: "{{json .JSON.items}}"
    item: {key: "{{.Item.key}}", value: "{{.Item.value}}", version: "{{.Item.version}}"}
    more: "{{or .JSON.more false}}"
  txn: # the step fail is an increment of a value that is not a number
    method: POST
    path: /v1/txn
    body: >-
      {{define "steps"}}[{{range $i, $s := .}}{{if $i}},{{end}}
      {"op":"{{if eq .Op "fail"}}increment{{else}}{{.Op}}{{end}}","key":{{json .Key}}
      {{if .Value}},"value":{{json .Value}}{{end}}}{{end}}]{{end}}
      {"compare":[{{range $i, $c := .Txn.If}}{{if $i}},{{end}}{"key":{{json .Key}},
      {{if eq .Is "value"}}"value":{{json .Value}}
      {{else if eq .Is "version"}}"version":{{.Version}}
      {{else}}"exists":{{eq .Is "present"}}{{end}}}{{end}}],
      "then":{{template "steps" .Txn.Then}},"else":{{template "steps" .Txn.Else}}
      {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}}
    answers:
      - {status: [200], when: "{{.JSON.succeeded}}", is: ok}
      - {status: [200], is: other}
    items: "{{json .JSON.results}}"
    item:
      found: "{{or .Item.found false}}"
      value: '{{or .Item.value ""}}'
      version: "{{.Item.version}}"
  open_session:
    method: POST
    path: /v1/session/open
    body: "{}"
    answers: [{status: [200], is: ok}]
    session: "{{.JSON.session}}"
  close_session:
    method: POST
    path: /v1/session/close
    body: '{"session":{{.Session}}}'
    answers: [{status: [200], is: ok}]
errors:
  - {when: "{{and .JSON .JSON.definite}}", is: fail}
leader_hint: "{{.JSON.leader}}"
maintenance:
  snapshot: {method: POST, path: /v1/admin/snapshot, body: "{}", answers: [{status: [200], is: ok}]}
transfer:
  method: POST
  path: /v1/admin/transfer
  body: '{"to":{{json .To.ID}},"wait":true}'
  answers: [{status: [200], is: ok}]
status:
  path: /v1/status
  answers: [{status: [200], is: ok}]
  leader: "{{.JSON.leader}}"
  term: "{{.JSON.term}}"
  role: "{{.JSON.role}}"
  commit: "{{.JSON.commit}}"
  applied: "{{.JSON.applied}}"
  digest: "{{.JSON.digest}}"
members:
  learners: true
  list:
    path: /v1/status
    answers: [{status: [200], is: ok}]
    voters: "{{range .JSON.voters}}{{.}} {{end}}{{range .JSON.old_voters}}{{.}} {{end}}"
  set:
    method: POST
    path: /v1/admin/members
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
