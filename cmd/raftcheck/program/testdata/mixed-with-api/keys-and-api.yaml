name: keys-and-api
binary: raftnode
node:
  data: /data
  args: ["--id={{.Node.ID}}", '--peers={{nodes "ID=ADDR" "," .Nodes}}', --data=/data]
port: 7000
headers: {Content-Type: application/json}
status: {path: /v1/status, answers: [{status: [200], is: ok}], role: "{{.JSON.role}}", applied: "{{.JSON.applied}}"}
get:
  method: POST
  path: /v1/get
  body: '{"key":{{json .Key}}}'
  answers: [{status: [200], when: "{{not .JSON.found}}", is: absent}, {status: [200], is: ok}]
  value: '{{or .JSON.value ""}}'
put: {method: POST, path: /v1/put, body: '{"key":{{json .Key}},"value":{{json .Value}}}', answers: [{status: [200], is: ok}]}
api:
  writes:
    set: {method: POST, path: /v1/put, json: {key: x, value: v$unique}}
  reads:
    status: {path: /v1/status, ignore: [peers]} # names the node, so it differs
