# The store of dragonboat.yaml with three shards. Each shard is a Raft group on all nodes.
#   examples/build.sh dragonboat 4.0.0-20221229082114-168790480b9e
#   raftcheck test --system examples/dragonboat-shards.yaml --nodes 3
name: dragonboat-shards
values: text
binary: ../bin/dragonboat-4.0.0-20221229082114-168790480b9e
options:
  read: index # local: what this node has, which may be old
  election_timeout: 300ms
  snapshot_entries: [1000, 1000, 1000, 100, 100000]
quick:
  election_timeout: 100ms
  snapshot_entries: "50"
node:
  args:
    - --id={{.Node.ID}}
    - --cluster={{nodes "ID=ADDR" "," .Nodes}}
    - --shards=3
    - --data=/data
    - --election-timeout={{.Options.election_timeout}}
    - --snapshot-entries={{.Options.snapshot_entries}}
  data: /data
groups:
  names: [1, 2, 3]
port: 7100
election_timeout: 600ms
events:
  patterns:
    become_leader: ' became leader'
    become_candidate: ' became candidate'
    snapshot_sent: ' is sending snapshot \('
get:
  path: /{{.Group}}/kv/{{path .Key}}?read={{.Options.read}}
  answers:
    - {status: [200], is: ok}
    - {status: [404], is: absent}
put:
  method: PUT
  path: /{{.Group}}/kv/{{path .Key}}
  body: "{{.Value}}"
  answers:
    - {status: [200], is: ok}
cas:
  method: POST
  path: /{{.Group}}/cas/{{path .Key}}
  body: '{"old":{{json .Old}},"new":{{json .New}}}'
  answers:
    - {status: [200], is: ok}
    - {status: [409], is: other}
transfer:
  method: POST
  path: /{{.Group}}/transfer?to={{.To.ID}}
  answers:
    - {status: [200], is: ok}
errors:
  - {status: [421], is: fail} # before anything was proposed
status:
  path: /{{.Group}}/status
  answers:
    - {status: [200], is: ok}
  leader: "{{.JSON.leader}}"
  term: "{{.JSON.term}}"
  digest: "{{.JSON.digest}}"
  applied: "{{.JSON.applied}}"
  members: "{{.JSON.members}}"
