# etcd under systemd on three Debian hosts, with ssh commands as faults. See docs/reference/RUNTIMES.md#running-clusters.
# Fill in your endpoints and names. The hosts need nftables, chrony, and sudo without a password,
# and their keys must be in your known_hosts. Run raftcheck on a fourth machine.
#   raftcheck doctor --system examples/attach-ssh.yaml
#   raftcheck test --system examples/attach-ssh.yaml
name: etcd-ssh
attach:
  endpoints: ["etcd1.test:2379", "etcd2.test:2379", "etcd3.test:2379"]
  names: [etcd1, etcd2, etcd3] # of the members
  # The second command of each pair must succeed even if there is nothing to undo.
  # The stop keeps the node down. With a short RestartSec, systemd may restart it briefly first.
  kill: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}",
    "sudo sh -c 'systemctl kill -s KILL etcd; systemctl stop etcd'"]
  # reset-failed resets systemd's limit on starts. Without --no-block, a start waits for a quorum.
  start: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}",
    "sudo systemctl reset-failed etcd; sudo systemctl start --no-block etcd"]
  pause: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}", "sudo systemctl kill -s STOP etcd"]
  resume: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}", "sudo systemctl kill -s CONT etcd"]
  # Each link has its own table, so the host's other rules stay as they are.
  cut_link: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}",
    "sudo nft 'table ip raftcheck_{{.Peer.ID}} {
    chain cut { type filter hook input priority 0; ip saddr {{.Peer.Addr}} drop; }; }'"]
  restore_link: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}",
    "sudo nft 'add table ip raftcheck_{{.Peer.ID}}; delete table ip raftcheck_{{.Peer.ID}}'"]
  # This shifts the clock of the whole host: remove the pair if the host runs anything else. The
  # undo asks a time server, since subtracting the offset would be wrong the second time.
  shift_clock: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}",
    "sudo systemctl stop chrony && sudo date -s '{{.Offset}} seconds'"]
  restore_clock: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}",
    "sudo systemctl stop chrony && sudo chronyd -q -t 30; code=$?;
    sudo systemctl start chrony && exit $code"]
  log: [ssh, -F, attach/ssh_config, "{{.Node.Addr}}",
    "sudo journalctl -f -n all -o cat -u etcd --since @$(date -d {{.Since}} +%s.%6N)"]
election_timeout: 2s # etcd waits up to twice its --election-timeout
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
