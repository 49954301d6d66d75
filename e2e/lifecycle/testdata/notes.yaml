# The notes of the store "groups". Each setup adds the keys that say how the node starts.
name: store
election_timeout: 300ms
max_nodes: 3
port: 8080
node:
  args: ["--id={{.Node.ID}}", '--hosts={{nodes "ADDR" "," .Nodes}}', --groups=1]
  data: /data
errors: [{status: [421], is: fail}]
status:
  path: /status/red
  answers: [{status: [200], is: ok}]
  leader: "{{.JSON.leader}}"
  term: "{{.JSON.term}}"
  commit: "{{.JSON.commit}}"
  applied: "{{.JSON.applied}}"
api:
  pools: {name: [a, b]}
  writes:
    edit: {method: PUT, path: /notes/text-$name, query: {value: $unique}}
    like: {method: POST, path: /notes/likes-$name, weight: 4, always: 'length > 0'}
    edit-v2: {method: PUT, path: /v2/notes/text-$name, query: {value: $unique}} # only in the fix
  reads:
    notes: {path: /notes}
    notes-v2: {path: /v2/notes}
