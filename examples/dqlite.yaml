# dqlite, SQLite replicated by Raft: the demo that Debian packages with it (go-dqlite), a table of
# keys and values. It is a program of this machine, so that it needs the local runtime.
#   raftcheck test --system examples/dqlite.yaml --runtime local --nodes 3
name: dqlite
restart_after_disk_error: true # the store is not known to promise more
max_nodes: 3 # further ones have no vote
binary: /usr/bin/dqlite-demo
node:
  data: /data
  args:
    - --api={{.Node.Addr}}:8001
    - --db={{.Node.Addr}}:9001
    - --dir=/data
    - "{{if gt .Node.Number 1}}--join={{(index .Nodes 0).Addr}}:9001{{end}}"
election_timeout: 3s
port: 8001
get:
  path: /{{.Key}}
  answers:
    - {when: '{{contains .Body "no rows in result set"}}', is: absent}
    - {when: '{{not (hasPrefix .Body "Error")}}', is: ok}
  value: "{{.JSON}}"
put:
  method: PUT
  path: /{{.Key}}
  body: "{{.Value}}"
  answers:
    - {when: '{{eq .Body "done\n"}}', is: ok}
