# A small store of ours on the library go.etcd.io/raft (examples/etcdraft), with a trace.
#   examples/build.sh etcdraft 3.7.0
#   raftcheck test --system examples/etcdraft.yaml --nodes 3
name: etcdraft
values: text
binary: ../bin/etcdraft-3.7.0
options:
  send_before_sync: "false" # true: a mistake that the trace shows without any fault
node:
  args:
    - --id={{.Node.ID}}
    - --cluster={{nodes "ID=ADDR" "," .Nodes}}
    - --data=/data
    - --send-before-sync={{.Options.send_before_sync}}
  data: /data
port: 7100
election_timeout: 600ms
events: # this store takes no snapshots
  patterns:
    become_leader: ' became leader at term'
    become_candidate: ' became candidate at term'
    truncate: 'found conflict at index'
get:
  path: /kv/{{path .Key}}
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
  - {status: [421], is: fail} # no leader, before anything was proposed
status:
  path: /status
  answers:
    - {status: [200], is: ok}
  leader: "{{.JSON.leader}}"
  term: "{{.JSON.term}}"
