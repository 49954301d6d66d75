# Apache ZooKeeper as Debian packages it (zookeeper, python3-kazoo), with a client in Python. Both are
# programs of this machine, so that it needs the local runtime.
#   raftcheck test --system examples/zookeeper.yaml --runtime local --nodes 3
name: zookeeper
restart_after_disk_error: true # the store is not known to promise more
values: text
options:
  reads: sync # local: what the node has, which may be old
  # It does not sync the snapshots that it begins with. A node that has lost them with the power
  # starts again from its log alone; with "false" it never does.
  trust_empty: [true, true, false]
  snap_count: [100000, 100000, 100, 1000] # about so many entries from one snapshot to the next
  force_snapshot: [false, false, true] # true: a follower always catches up by a snapshot
binary: /bin/sh
node:
  data: /data
  args:
    - -c
    - |
      echo {{.Node.Number}} > /data/myid
      cat > /data/zoo.cfg <<END
      dataDir=/data
      clientPort=2181
      tickTime=500
      initLimit=10
      syncLimit=4
      snapCount={{.Options.snap_count}}
      forceSnapshotSync={{.Options.force_snapshot}}
      maxClientCnxns=0
      admin.enableServer=false
      4lw.commands.whitelist=srvr
      {{range .Nodes}}server.{{.Number}}={{.Addr}}:2888:3888
      {{end}}
      END
      exec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
        -Dzookeeper.snapshot.trust.empty={{.Options.trust_empty}} \
        -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-jdk14.jar \
        org.apache.zookeeper.server.quorum.QuorumPeerMain /data/zoo.cfg
election_timeout: 4s
events:
  patterns:
    become_leader: 'LEADING - LEADER ELECTION TOOK'
    become_candidate: 'New election\. My id'
    truncate: 'Truncating log to get in sync'
    snapshot: 'Snapshot taken in'
    snapshot_sent: 'Sending snapshot last zxid'
    installing: 'Getting a snapshot from leader'
program:
  binary: zookeeper-client.py
  command: ["{{.Program}}", "{{.Node.Addr}}:2181", "{{.Options.reads}}"]
