# raftnode as a store that nobody knows: what its adapter says in Go, said by a file.
name: raftkv-by-file
node:
  args:
    - --id={{.Node.ID}}
    - --peers={{nodes "ID=ADDR" "," .Nodes}}
    - --data=/data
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
