# Consul, with the usual durability. Clients ask for consistent reads; its compare-and-set goes by
# index and not by value, so that the workload does without.
#
# Bring your own binary for Linux: examples/build.sh does not build Consul, since it needs modules
# without an open-source licence. Put it at bin/consul-1.22.2, or name it with --binary.
#   raftcheck test --system examples/consul.yaml --nodes 3
name: consul
restart_after_disk_error: true # the store is not known to promise more
values: text
binary: ../bin/consul-1.22.2
options:
  # It does not sync the file with its ID, and does not start when a power failure has emptied it.
  # With "flag" it needs no such file.
  id: [file, flag, flag]
  snapshot_entries: [16384, 50, 1000]
  snapshot_interval: [30s, 1s, 1s] # how often a node looks whether a snapshot is due
  trailing_logs: [10240, 100, 100] # a follower that has missed more gets a snapshot
node:
  data: /data
  args:
    - agent
    - -server
    - -node={{.Node.ID}}
    - '{{if eq .Options.id "flag"}}-node-id={{printf "00000000-0000-0000-0000-%012d" .Node.Number}}{{end}}'
    - -bind={{.Node.Addr}}
    - -client={{.Node.Addr}}
    - -data-dir=/data/consul
    - -bootstrap-expect={{len .Nodes}}
    - '-hcl=retry_join = [{{nodes "\"ADDR\"" "," .Nodes}}]'
    - -retry-interval=1s
    - -hcl=performance { raft_multiplier = 1 }
    - -hcl=raft_snapshot_threshold = {{.Options.snapshot_entries}}
    - -hcl=raft_snapshot_interval = "{{.Options.snapshot_interval}}"
    - -hcl=raft_trailing_logs = {{.Options.trailing_logs}}
    - -hcl=disable_update_check = true
    - -hcl=connect { enabled = false }
    # Otherwise a node that was away has no vote until it has been back for ten seconds, and the two
    # others are no majority without each other.
    - -hcl=autopilot { cleanup_dead_servers = false }
election_timeout: 3s
events: {library: hashicorp/raft}
port: 8500
get:
  path: /v1/kv/{{path .Key}}?consistent&raw
  answers:
    - {status: [404], is: absent}
    - {status: [200], is: ok}
put:
  method: PUT
  path: /v1/kv/{{path .Key}}
  body: "{{.Value}}"
  answers:
    - {status: [200], when: '{{eq .Body "true"}}', is: ok}
status:
  path: /v1/agent/self
  answers: [{status: [200], is: ok}]
  leader: '{{range .Nodes}}{{if eq $.JSON.Stats.consul.leader_addr (print .Addr ":8300")}}{{.ID}}{{end}}{{end}}'
  term: "{{.JSON.Stats.raft.term}}"
  commit: "{{.JSON.Stats.raft.commit_index}}"
  applied: "{{.JSON.Stats.raft.applied_index}}"
