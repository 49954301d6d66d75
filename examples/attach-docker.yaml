# An etcd cluster that is already running, with docker commands as faults. See docs/reference/RUNTIMES.md#running-clusters.
#   docker build -t attach-etcd examples/attach     # without a registry, see the Dockerfile
#   docker compose -f examples/attach/compose.yaml up -d
#   raftcheck test --system examples/attach-docker.yaml
#   docker compose -f examples/attach/compose.yaml down
name: etcd-docker
attach:
  endpoints: ["localhost:23791", "localhost:23792", "localhost:23793"]
  names: [etcd1, etcd2, etcd3] # of the containers, and of the members
  # The second command of each pair must succeed even if there is nothing to undo.
  kill: [docker, kill, "{{.Node.Name}}"]
  start: [docker, start, "{{.Node.Name}}"]
  pause: [docker, pause, "{{.Node.Name}}"]
  resume: [sh, -c, 'docker unpause {{.Node.Name}} ||
    docker container inspect {{.Node.Name}} | grep -q "Paused.: false"']
  cut_link: [docker, exec, "{{.Node.Name}}-net", nft, "table ip raftcheck_{{.Peer.ID}} {
    chain cut { type filter hook input priority 0; ip saddr {{.Peer.Name}}-net drop; }; }"]
  restore_link: [docker, exec, "{{.Node.Name}}-net", nft,
    "add table ip raftcheck_{{.Peer.ID}}; delete table ip raftcheck_{{.Peer.ID}}"]
  log: [docker, logs, -f, --since, "{{.Since}}", "{{.Node.Name}}"]
election_timeout: 1s
events: {library: go.etcd.io/raft}
values: text
get:
  method: POST
  path: /v3/kv/range
  body: '{"key":"{{b64 .Key}}"}'
  answers: &found
    - {status: [200], when: "{{not .JSON.kvs}}", is: absent}
    - {status: [200], is: ok}
  value: "{{range .JSON.kvs}}{{unb64 .value}}{{end}}"
put:
  method: POST
  path: /v3/kv/put
  body: '{"key":"{{b64 .Key}}","value":"{{b64 .Value}}"}'
  answers: [{status: [200], is: ok}]
cas:
  method: POST
  path: /v3/kv/txn
  body: >-
    {"compare":[{"key":"{{b64 .Key}}","target":"VALUE","value":"{{b64 .Old}}"}],
    "success":[{"request_put":{"key":"{{b64 .Key}}","value":"{{b64 .New}}"}}]}
  answers:
    - {status: [200], when: "{{.JSON.succeeded}}", is: ok}
    - {status: [200], is: other}
operations:
  delete: # also removes the keys of a run when it ends
    method: POST
    path: /v3/kv/deleterange
    body: '{"key":"{{b64 .Key}}"}'
    answers:
      - {status: [200], when: "{{not .JSON.deleted}}", is: absent}
      - {status: [200], is: ok}
  range:
    method: POST
    path: /v3/kv/range
    body: '{"key":"{{b64 .Prefix}}","range_end":"{{b64 .PrefixEnd}}"}'
    answers: *found
    items: "{{json .JSON.kvs}}"
    item: {key: "{{unb64 .Item.key}}", value: "{{unb64 .Item.value}}"}
status:
  before: # the status names the leader by a number, and the list of members has its name
    - method: POST
      path: /v3/cluster/member/list
      body: "{}"
      prepares: true
      answers: [{status: [200], is: ok}]
      keep: {names: "{{range .JSON.members}} {{.ID}}={{.name}}{{end}}"}
  method: POST
  path: /v3/maintenance/status
  body: "{}"
  answers: [{status: [200], is: ok}]
  leader: '{{with .JSON.leader}}{{find (printf ` %s=(\S*)` .) $.Kept.names}}{{end}}'
