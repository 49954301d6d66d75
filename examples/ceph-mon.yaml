# Ceph's monitors, which agree by Paxos, as Debian packages them (ceph-mon, ceph-common, python3-rados):
# their store of keys, with a client in Python. It has no compare-and-set. Both are programs of this
# machine, so that it needs the local runtime.
#   raftcheck test --system examples/ceph-mon.yaml --runtime local --nodes 3
name: ceph-mon
restart_after_disk_error: true # the store is not known to promise more
values: text
binary: /bin/sh
options:
  join_drift: [10, 100] # a monitor that has missed more commits synchronizes its store first
node:
  data: /data
  args:
    - -c
    - |
      id=3f1c7c1e-6d1b-4b5e-9d53-6c8d2a1f0e77
      cat > /data/ceph.conf <<END
      [global]
      fsid = $id
      mon host = {{nodes "ADDR" "," .Nodes}}
      auth cluster required = none
      auth service required = none
      auth client required = none
      mon data = /data/mon
      mon data avail crit = 0
      paxos max join drift = {{.Options.join_drift}}
      run dir = /tmp
      log to stderr = true
      log to file = false
      END
      if [ ! -e /data/made ]; then
        rm -rf /data/mon /data/map
        monmaptool --create --fsid $id {{nodes "--add ID ADDR" " " .Nodes}} /data/map
        ceph-mon --mkfs -c /data/ceph.conf -i {{.Node.ID}} --monmap /data/map
        touch /data/made && sync /data/made /data
      fi
      exec ceph-mon -f -c /data/ceph.conf -i {{.Node.ID}} --public-addr {{.Node.Addr}}
election_timeout: 10s
events:
  patterns:
    become_leader: 'is new leader, mons'
    become_candidate: 'calling monitor election'
program:
  binary: ceph-mon-client.py
  command: ["{{.Program}}", "{{.Node.Addr}}"]
  lacks: [cas]
