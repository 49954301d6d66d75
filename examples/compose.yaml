# The three raftnodes of this repository's docker-compose.yml. docs/reference/SYSTEM_FILES.md explains the keys.
#   make node
#   raftcheck test --system examples/compose.yaml
name: raftnode-compose
compose:
  file: ../docker-compose.yml
  nodes: [n1, n2, n3]
options: {mode: ""} # stale reads what the node has
port: 7000
election_timeout: 600ms
headers: {Content-Type: application/json}
get:
  method: POST
  path: /v1/get
  body: '{"key":{{json .Key}},"mode":{{json .Options.mode}}}'
  answers:
    - {status: [200], when: "{{not .JSON.found}}", is: absent}
    - {status: [200], is: ok}
  value: "{{.JSON.value}}"
put:
  method: POST
  path: /v1/put
  body: '{"key":{{json .Key}},"value":{{json .Value}}}'
  answers: [{status: [200], is: ok}]
cas:
  method: POST
  path: /v1/cas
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
members: # a new node is a copy of n3, with its own name and these variables
  join:
    env:
      RAFTNODE_PEERS: '{{nodes "ID=ADDR" "," .Nodes}}'
      RAFTNODE_VOTERS: '{{nodes "ID" "," .Members}}'
  list:
    path: /v1/status
    answers: [{status: [200], is: ok}]
    voters: "{{range .JSON.voters}}{{.}} {{end}}{{range .JSON.old_voters}}{{.}} {{end}}"
  set:
    method: POST
    path: /v1/admin/members
    body: '{"voters":[{{nodes `"ID"` "," .Voters}}],"wait":true}'
    answers: [{status: [200], is: ok}]
