# rqlite, a SQL store: keys are the rows of one table, and a transaction is a list of statements.
# Bring your own image from rqlite's Dockerfile, or your own static rqlited:
#   raftcheck test --system examples/rqlite.yaml --image my-rqlite
#   raftcheck test --system examples/rqlite.yaml --binary rqlited --system-option data=/rqlite/file
name: rqlite
values: text
options:
  data: "" # the data directory, for rqlited without the entry point of its image
compose:
  file: rqlite/compose.yaml
  nodes: [rqlite1, rqlite2, rqlite3]
  env: {DATA_ARGUMENT: "{{.Options.data}}"}
election_timeout: 2s
events: {library: hashicorp/raft}
port: 4001
headers: {Content-Type: application/json}
init:
  method: POST
  path: /db/execute
  body: '["CREATE TABLE IF NOT EXISTS kv (k TEXT PRIMARY KEY, v TEXT)"]'
  answers: &done # errors come with the status 200, for the request or for a statement
    - {status: [200], when: '{{not (contains .Body `"error":`)}}', is: ok}
get:
  method: POST
  path: /db/query?level=linearizable
  body: '[["SELECT v FROM kv WHERE k = ?", {{json .Key}}]]'
  answers:
    - {status: [200], when: '{{contains .Body `"error":`}}', is: unknown}
    - {status: [200], when: "{{(index .JSON.results 0).values}}", is: ok}
    - {status: [200], is: absent}
  value: "{{index (index .JSON.results 0).values 0 0}}"
put:
  method: POST
  path: /db/execute
  body: '[["REPLACE INTO kv VALUES (?, ?)", {{json .Key}}, {{json .Value}}]]'
  answers: *done
cas:
  method: POST
  path: /db/execute
  body: '[["UPDATE kv SET v = ? WHERE k = ? AND v = ?", {{json .New}}, {{json .Key}}, {{json .Old}}]]'
  answers:
    - {status: [200], when: '{{contains .Body `"error":`}}', is: unknown}
    - {status: [200], when: "{{(index .JSON.results 0).rows_affected}}", is: ok}
    - {status: [200], is: other}
operations:
  plain_txn:
    method: POST
    path: /db/request?transaction&level=linearizable
    body: >-
      [{{range $i, $s := .Steps}}{{if $i}},{{end}}
      {{if eq .Op "get"}}["SELECT v FROM kv WHERE k = ?", {{json .Key}}]
      {{else}}["INSERT INTO kv VALUES (?, ?) ON CONFLICT DO UPDATE SET v =
      {{if eq .Op "append"}}v || {{end}}excluded.v", {{json .Key}}, {{json .Value}}]
      {{end}}{{end}}]
    answers: *done
    items: "{{json .JSON.results}}"
    item: {found: "{{if .Item.values}}true{{else}}false{{end}}", value: "{{index .Item.values 0 0}}"}
status:
  path: /status?key=store
  answers: [{status: [200], is: ok}]
  leader: "{{.JSON.leader.node_id}}"
  term: "{{.JSON.raft.term}}"
  commit: "{{.JSON.raft.commit_index}}"
  applied: "{{.JSON.raft.applied_index}}"
members:
  wipe: true
  list:
    path: /status?key=store
    answers: [{status: [200], is: ok}]
    voters: "{{range .JSON.nodes}}{{.id}} {{end}}"
  add: # a new node asks to join by itself, so this only looks whether it has
    method: GET
    path: /status?key=store
    answers:
      - {status: [200], when: "{{range .JSON.nodes}}{{eq .id $.Member.Name}} {{end}}", is: ok}
  remove:
    method: DELETE
    path: /remove
    body: '{"id":{{json .Member.Name}}}'
    answers: [{status: [200], is: ok}]
