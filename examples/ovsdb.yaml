# OVSDB, the database of Open vSwitch, as a Raft cluster, from Debian's openvswitch-common, with a
# client in Python. Both are programs of this machine, so that it needs the local runtime.
#   raftcheck test --system examples/ovsdb.yaml --runtime local --nodes 3 --rate 30 --concurrency 1n
name: ovsdb
restart_after_disk_error: true # the store is not known to promise more
values: text
binary: /bin/sh
node:
  data: /data
  env: {OVS_RUNDIR: /tmp, OVS_LOGDIR: /tmp}
  args:
    - -c
    - |
      cat > /tmp/schema <<END
      {"name": "KV", "version": "1.0.0", "tables": {
        "kv": {"isRoot": true, "indexes": [["k"]], "columns": {
          "k": {"type": "string"}, "v": {"type": "string"}}},
        "reads": {"isRoot": true, "columns": {"n": {"type": "integer"}}}}}
      END
      me=tcp:{{.Node.Addr}}:6644 first=tcp:{{(index .Nodes 0).Addr}}:6644
      if [ ! -e /data/db ]; then
        # A crash in ovsdb-tool leaves a part of a file, so the file gets its name afterwards.
        rm -f /data/.new* /data/new
        if [ $me = $first ]; then ovsdb-tool create-cluster /data/new /tmp/schema $me
        else ovsdb-tool join-cluster /data/new KV $me $first; fi
        sync /data/new && mv /data/new /data/db && sync /data
      fi
      rm -f /data/.db.~lock~
      exec ovsdb-server --remote=ptcp:6640:{{.Node.Addr}} --unixctl=/tmp/ctl /data/db
election_timeout: 2s
events:
  patterns:
    become_leader: 'elected leader by'
    become_candidate: 'starting election'
    truncate: 'truncating \d+ entries'
program:
  binary: ovsdb-client.py
  command: ["{{.Program}}", "{{.Node.Addr}}"]
