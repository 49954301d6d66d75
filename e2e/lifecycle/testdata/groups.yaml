# Each setup adds the keys that say how the node starts.
name: store
election_timeout: 300ms
serves: leader
groups: {names: [red, green, blue]}
port: 8080
node:
  args: ["--id={{.Node.ID}}", '--hosts={{nodes "ADDR" "," .Nodes}}']
  data: /data
get:
  path: /kv/{{.Group}}/{{path .Key}}
  answers: [{status: [200], is: ok}, {status: [404], is: absent}]
put:
  method: PUT
  path: /kv/{{.Group}}/{{path .Key}}?value={{urlquery .Value}}
  answers: [{status: [200], is: ok}]
transfer:
  method: POST
  path: /transfer/{{.Group}}?to={{.To.ID}}
  answers: [{status: [200], is: ok}]
errors: [{status: [421], is: fail}]
status:
  path: /status/{{.Group}}
  answers: [{status: [200], is: ok}]
  leader: "{{.JSON.leader}}"
  term: "{{.JSON.term}}"
  commit: "{{.JSON.commit}}"
  applied: "{{.JSON.applied}}"
  members: "{{.JSON.members}}"
