# raftnode, raftcheck's own store. docs/reference/SYSTEM_FILES.md explains the fields.
# This file is embedded as the system raftkv. It is also examples/raftnode.yaml:
#   CGO_ENABLED=0 go build -o bin/raftnode ./cmd/raftnode
#   raftcheck test --system examples/raftnode.yaml --faults membership
name: raftnode
binary: ../bin/raftnode # relative to examples/
options:
  timeouts: normal # or short
  # A search draws a value from each list. The first value is the default.
  # With 100 entries, a node that misses a second needs a snapshot. With more, it restarts from a long log.
  snapshot_entries: [100, 100, 1000, 10000]
  keep_tail: "10"
  # A second of work fills several small log files. With large ones, a full disk hits snapshots first.
  segment_bytes: [4096, 4096, 4096, 4096, 4096, 4096, 4096, 1048576]
  lease_reads: [false, false, false, false, false, false, false, true]
quick: {timeouts: short, snapshot_entries: "20", keep_tail: "5"}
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
    - '{{if eq .Options.timeouts "short"}}--heartbeat=10ms{{end}}'
    - '{{if eq .Options.timeouts "short"}}--election-timeout=50ms{{end}}'
    - --keep-tail={{.Options.keep_tail}}
    # The drift limit is larger than real clocks need, so that nodes which ignore it are found.
    - '{{if eq .Options.lease_reads "true"}}--lease-reads{{end}}'
    - '{{if eq .Options.lease_reads "true"}}--max-drift-ppm=50000{{end}}'
    - --snapshot-entries={{.Options.snapshot_entries}}
  env: {RAFTNODE_SEGMENT_BYTES: "{{.Options.segment_bytes}}"} # older nodes would reject a flag
  data: /data
election_timeout: 600ms
trace: true
values: text
max_value_bytes: 1048576
features: [versions, atomic_range, txn_increment, txn_fail, late_retry]
port: 7000
headers: {Content-Type: application/json}
# One request in five has a short timeout, or else clients would never see the node's timeout error.
# Each rule for a success reads the body, so that a body which is not JSON is reported.
get: # one read in eleven goes through the log, like a write
  method: POST
  path: /v1/get
  body: >-
    {"key":{{json .Key}}{{if not (mod .RequestID 11)}},"mode":"log"{{end}}
    {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
  answers:
    - {status: [200], when: "{{not .JSON.found}}", is: absent}
    - {status: [200], is: ok}
  value: "{{.JSON.value}}"
put:
  method: POST
  path: /v1/put
  body: >-
    {"key":{{json .Key}},"value":{{json .Value}}
    {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}
    {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
  answers: [{status: [200], when: "{{.JSON.version}}", is: ok}]
cas:
  method: POST
  path: /v1/cas
  body: >-
    {"key":{{json .Key}},"old":{{json .Old}},"new":{{json .New}}
    {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}
    {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
  answers:
    - {status: [200], when: "{{.JSON.swapped}}", is: ok}
    - {status: [200], when: "{{not .JSON.found}}", is: absent}
    - {status: [200], is: other}
  value: "{{.JSON.value}}"
versions: {get: "{{.JSON.version}}", put: "{{.JSON.version}}", cas: "{{.JSON.version}}"}
operations:
  get_stale:
    method: POST
    path: /v1/get
    body: '{"key":{{json .Key}},"mode":"stale"}'
    answers:
      - {status: [200], when: "{{not .JSON.found}}", is: absent}
      - {status: [200], is: ok}
    value: "{{.JSON.value}}"
    version: "{{.JSON.version}}"
  delete:
    method: POST
    path: /v1/delete
    body: >-
      {"key":{{json .Key}}
      {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}
      {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
    answers:
      - {status: [200], when: "{{.JSON.deleted}}", is: ok}
      - {status: [200], is: absent}
  append:
    method: POST
    path: /v1/append
    body: >-
      {"key":{{json .Key}},"value":{{json .Value}}
      {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
    answers: [{status: [200], when: "{{.JSON.version}}", is: ok}]
  increment: # some sessions without acknowledgements count down, so that requests are out of order
    method: POST
    path: /v1/increment
    body: >-
      {"key":{{json .Key}},"delta":{{.Delta}}
      {{if .Seq}},"session":{{.Session}},"ack":{{.Ack}},
      "seq":{{if or .Ack (mod .Session 2)}}{{.Seq}}{{else}}{{sub 21 .Seq}}{{end}}{{end}}
      {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
    answers: [{status: [200], when: "{{.JSON.version}}", is: ok}]
    value: "{{.JSON.value}}"
  range:
    method: POST
    path: /v1/list
    body: >-
      {"prefix":{{json .Prefix}},"limit":10000
      {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
    answers:
      - {status: [200], when: "{{not .JSON.items}}", is: absent}
      - {status: [200], is: ok}
    items: "{{json .JSON.items}}"
    item: {key: "{{.Item.key}}", value: "{{.Item.value}}", version: "{{.Item.version}}"}
    more: "{{.JSON.more}}"
  page:
    method: POST
    path: /v1/list
    body: >-
      {"prefix":{{json .Prefix}},"start":{{json .Start}},"limit":{{.Limit}}
      {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
    answers:
      - {status: [200], when: "{{not .JSON.items}}", is: absent}
      - {status: [200], is: ok}
    items: "{{json .JSON.items}}"
    item: {key: "{{.Item.key}}", value: "{{.Item.value}}", version: "{{.Item.version}}"}
    more: "{{.JSON.more}}"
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
      {{if .Seq}},"session":{{.Session}},"seq":{{.Seq}},"ack":{{.Ack}}{{end}}
      {{if not (mod .RequestID 5)}},"timeout_ms":250{{end}}}
    answers:
      - {status: [200], when: "{{.JSON.succeeded}}", is: ok}
      - {status: [200], is: other}
    items: "{{json .JSON.results}}"
    item:
      found: "{{.Item.found}}"
      value: "{{.Item.value}}"
      version: "{{.Item.version}}"
  open_session:
    method: POST
    path: /v1/session/open
    body: "{}"
    answers: [{status: [200], when: "{{.JSON.session}}", is: ok}]
    session: "{{.JSON.session}}"
  close_session: # twice, like a client that got no response to the first request
    before:
      - &close
        method: POST
        path: /v1/session/close
        body: '{"session":{{.Session}}}'
        answers: [{status: [200], is: ok}]
    <<: *close
errors: # a body without a code is not from the node
  - {when: "{{and .JSON .JSON.code (eq .JSON.definite true)}}", is: fail}
leader_hint: "{{.JSON.leader}}"
maintenance:
  snapshot: {method: POST, path: /v1/admin/snapshot, body: "{}", answers: [{status: [200], is: ok}]}
transfer: # raftcheck waits 10 s for a transfer or a change of members
  method: POST
  path: /v1/admin/transfer
  body: '{"to":{{json .To.ID}},"wait":true,"timeout_ms":9000}'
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
      "wait":true,"timeout_ms":9000}
    answers: [{status: [200], is: ok}]
framing: # package node/peer describes the hello and the frames
  port: 7100
  opening: "RAFTPEER\x01\x01"
  opening_size: 42
  opening_texts: 2
  header_size: 8
  length_size: 4
