# etcd's teaching example. It acknowledges a write before it is committed and reads locally, so it
# keeps no promise. It shows that the checkers can detect a broken store.
#   examples/build.sh raftexample 3.5.11
name: raftexample
values: text
node:
  args:
    - --id={{.Node.Number}}
    - --cluster={{nodes "http://ADDR:9021" "," .Nodes}}
    - --port=9121
  data: /data
  workdir: /data
port: 9121
election_timeout: 2s
put:
  method: PUT
  path: /{{.Key}}
  body: "{{.Value}}"
  answers:
    - {status: [204], is: ok}
get:
  path: /{{.Key}}
  answers:
    - {status: [200], is: ok}
    - {status: [404], when: '{{contains .Body "Failed to GET"}}', is: absent}
