# A small store on the library hashicorp/raft: examples/hashicorp, not a product of HashiCorp.
#   examples/build.sh hashicorp 1.7.3
name: hashicorp
values: text
options:
  # local: read from this node. leader: read from the leader, without confirming its leadership.
  # verify: confirm leadership, but without waiting to apply every entry. log: read through the log.
  read: log
  snapshot_entries: ["", "", 50, 500] # by default, the first snapshot comes after minutes
node:
  env: {SNAPSHOT_ENTRIES: "{{.Options.snapshot_entries}}"}
  args:
    - --id={{.Node.ID}}
    - --addr={{.Node.Addr}}
    - --cluster={{nodes "ID=ADDR" "," .Nodes}}
    - --data=/data
  data: /data
port: 7100
election_timeout: 600ms
events: {library: hashicorp/raft}
get:
  path: /kv/{{path .Key}}?read={{.Options.read}}
  answers:
    - {status: [200], is: ok}
    - {status: [404], is: absent}
put:
  method: PUT
  path: /kv/{{path .Key}}
  body: "{{.Value}}"
  answers:
    - {status: [200], is: ok}
cas:
  method: POST
  path: /cas/{{path .Key}}
  body: '{"old":{{json .Old}},"new":{{json .New}}}'
  answers:
    - {status: [200], is: ok}
    - {status: [409], is: other}
transfer:
  method: POST
  path: /transfer?to={{.To.ID}}
  answers:
    - {status: [200], is: ok}
errors:
  - {status: [421], is: fail} # not the leader, before anything was proposed
status:
  path: /status
  answers:
    - {status: [200], is: ok}
  leader: "{{.JSON.leader}}"
  term: "{{.JSON.term}}"
  role: "{{.JSON.role}}"
  commit: "{{.JSON.commit}}"
  applied: "{{.JSON.applied}}"
