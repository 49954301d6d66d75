# PySyncObj, a Raft library for Python, as Debian packages it (python3-pysyncobj), under the small
# store in pysyncobj-node.py. Both need the interpreter of this machine, and so the local runtime.
#   raftcheck test --system examples/pysyncobj.yaml --runtime local --nodes 3
name: pysyncobj
restart_after_disk_error: true # the store is not known to promise more
values: text
binary: pysyncobj-node.py
options:
  snapshot_entries: [5000, 50, 500]
node:
  env: {SNAPSHOT_ENTRIES: "{{.Options.snapshot_entries}}"}
  data: /data
  args:
    - /data
    - "{{.Node.Addr}}"
    - '{{nodes "ADDR" "," .Nodes}}'
election_timeout: 3s
events: # the library does not log snapshots
  patterns:
    become_leader: 'state 2, was'
    become_candidate: 'state 1, was'
    stepped_down: 'state 0, was 2'
port: 8080
get:
  path: /{{path .Key}}
  answers:
    - {status: [404], is: absent}
    - {status: [200], is: ok}
put:
  method: PUT
  path: /{{path .Key}}
  body: "{{.Value}}"
  answers: [{status: [200], is: ok}]
cas:
  method: PUT
  path: /{{path .Key}}?old={{path .Old}}
  body: "{{.New}}"
  answers:
    - {status: [200], when: "{{eq .Body .Old}}", is: ok}
    - {status: [200, 404], is: other}
status:
  path: /
  answers: [{status: [200], is: ok}]
  leader: '{{range .Nodes}}{{if eq $.JSON.leader .Addr}}{{.ID}}{{end}}{{end}}'
  term: "{{.JSON.term}}"
  commit: "{{.JSON.commit}}"
  applied: "{{.JSON.applied}}"
