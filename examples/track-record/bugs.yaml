# Bugs of real stores that raftcheck finds again: `make track-record` runs them all. BUGS='20418|13766'
# selects some by their names, and RUNS=1 makes fewer runs of each.
#
#   bug       its name, which is that of the report if there is one
#   about     what goes wrong
#   cause     why, and what the runs showed besides
#   finds     a regular expression: a finding of the bug, written as "class: text"
#   besides   the same for findings of other known bugs in these versions, which do not count
#   test      the command. VERSION stands for a version from the lists below. A missing bin/NAME-VERSION
#             is built by examples/build.sh NAME VERSION
#   bring     true if examples/build.sh does not build the program: the bug is skipped unless you bring
#             your own bin/NAME-VERSION. Consul needs modules without an open-source licence, and rqlite
#             needs Docker and a static build of the commit that its version names
#   affected  versions that have the bug, and how many runs showed it
#   control   the baseline: versions that must not show the bug with the same command; but: replaces
#             parts of the command
#   search    begins with "found" if `raftcheck explore` found the bug without a hint:
#             `make track-record-search`
#   searcher  the version of raftcheck that searched
#
# The rates were measured with various versions of raftcheck. `make results` writes this list
# into docs/RESULTS.md.

- bug: etcd-io/etcd#20418
  about: a leader that was paused serves linearizable reads from an old state
  cause: >-
    A leader asks a quorum before it answers a read, but a follower that waited too long asks
    again under the same name, so answers to the first question count for later reads. The
    plan delays what followers send to the leader by up to 2.1 s (`way: hear`), so that old
    answers arrive when it wakes after a pause of 1.3 s. The bug was in 3.5.0 to 3.5.27 and
    3.6.0 to 3.6.8. In one of five runs only the versions show it, since the read value came
    from operations without an answer.
  finds: stale read|version went back
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --rate 300 --concurrency 100n
    --load keys=4 --time-limit 55s --plan examples/plans/etcd-20418.yaml
  affected: {3.6.8: 5 of 6}
  control: {3.6.16: 0 of 5}
  search: missed
  searcher: up to 28754d0

- bug: etcd-io/etcd#21966
  about: a removed member crashes (open)
  cause: >-
    A removed member ends with exit code 0. If a monitor asks for its status at that moment
    (`Maintenance/Status`), it panics. No data is in danger.
  finds: failed to find local ID in cluster members
  test: >-
    raftcheck test --system etcd --system-option members=change --binary bin/etcd-VERSION --nodes 3
    --workload register --faults membership-remove --fault-interval 2s --fault-duration 500ms
    --time-limit 20s
  affected: {3.7.4: 5 of 6, 3.6.16: 4 of 4}
  search: found in 3.5.16
  searcher: up to 28754d0

- bug: etcd-io/etcd#13766
  about: writes are permanently missing on one member
  cause: >-
    etcd noted that an entry was applied before the change was on disk; a member that is
    killed in between skips it for ever.
  finds: "lost|replicas differ"
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --workload set --rate 400
    --concurrency 20n --time-limit 50s --plan examples/plans/etcd-13766.yaml
  affected: {3.5.0: 3 of 3}
  control: {3.5.5: 0 of 3}
  search: found
  searcher: up to 28754d0

- bug: etcd-io/etcd#14370
  about: a single-node cluster loses acknowledged writes when the power fails
  cause: >-
    A single member commits an entry as soon as it has it, and answered before its log was on
    disk. Only a power failure during that `fsync` shows it.
  finds: lost
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 1 --workload set --rate 300
    --faults disk-power --fault-interval 1500ms --fault-duration 500ms --time-limit 15s
  affected: {3.5.0: 3 of 3}
  control: {3.5.5: 0 of 3}
  search: found by a second search
  searcher: up to 28754d0

- bug: etcd-io/etcd#15068
  about: a member does not start after a power failure
  cause: >-
    The power fails in the middle of a write to the log. At its next start the member takes
    the torn record for one that is too large.
  finds: max entry size limit exceeded
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --workload register --rate 300
    --faults disk-torn,disk-power --fault-interval 1500ms --fault-duration 500ms --time-limit 25s
  affected: {3.5.5: 3 of 3}
  control: {3.5.7: 0 of 3}
  search: found by a full disk
  searcher: up to 28754d0

- bug: etcd-io/etcd#14685
  about: a member that is killed after it defragmented reapplies entries
  cause: >-
    A defragmentation commits data without the index that belongs to it. A member that is
    killed before its next commit carries entries out a second time.
  finds: replicas differ|twice|version
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --time-limit 30s
    --system-option args=--backend-batch-interval=2s --plan examples/plans/etcd-14685.yaml
  affected: {3.5.5: 3 of 3}
  control: {3.5.6: 0 of 3}
  search: found
  searcher: up to 28754d0

- bug: dragonboat clock
  about: correcting a wrong clock cuts off a follower
  cause: >-
    The leader's clock is two minutes ahead when a follower dies, and is set right before it
    is back. Then the follower hears nothing for two minutes, and one more failure costs the
    cluster its majority. Each connection has a circuit breaker
    (`netutil/rubyist/circuitbreaker` in lni/goutils) that keeps the time of its last failure
    as nanoseconds since 1970, which now lies in the future. We found no report of it.
  finds: request dropped as the shard is not ready
  test: >-
    raftcheck test --system examples/dragonboat.yaml --binary bin/dragonboat-VERSION --nodes 3
    --workload register --time-limit 10s --plan examples/plans/dragonboat-clock.yaml
  search: found
  searcher: up to 28754d0
  affected: {4.0.0-20221229082114-168790480b9e: 3 of 3}
  control: {4.0.0-20221229082114-168790480b9e: 0 of 3}
  but: {--plan examples/plans/dragonboat-clock.yaml: "--faults kill:target=follower"}

- bug: dragonboat copies
  about: a leader floods a restarted follower with copies of its log over a slow link
  cause: >-
    Until a follower has confirmed where its log ends, each answer to a heartbeat makes the leader
    send all that it lacks, up to 64 MiB (`handleLeaderHeartbeatResp`), and each read causes a
    heartbeat. With answers that take 500 ms the follower gets 1 to 2 GB and does not serve, and
    the leader takes gigabytes of memory. If the library is changed to send a single entry in that
    state, the follower gets 50 MB and the run is valid. We found no report of it.
  finds: never rests|stuck|unavailable
  test: >-
    raftcheck test --system examples/dragonboat.yaml --binary bin/dragonboat-VERSION --nodes 3
    --workload register --rate 300 --concurrency 10n --load value-bytes=65536 --time-limit 8s
    --plan examples/plans/dragonboat-copies.yaml
  affected: {4.0.0-20221229082114-168790480b9e: 3 of 3}
  control: {4.0.0-20221229082114-168790480b9e: 0 of 3}
  but: {--plan examples/plans/dragonboat-copies.yaml: "--faults kill:target=n3:for=2s"}
  search: found
  searcher: up to 28754d0

- bug: nats-io/nats-server#7564
  about: acknowledged writes are lost when the power fails
  cause: >-
    NATS acknowledges at once and syncs every two minutes. On etcd 3.6.16 and 3.7.3 the same
    plan found nothing in 3 runs each.
  finds: lost|stale read|never
  test: >-
    raftcheck test --system nats --binary bin/nats-VERSION --nodes 3 --time-limit 40s
    --plan examples/plans/power-failure.yaml
  affected: {2.12.1: 3 of 3, 2.15.2: 3 of 3}
  control: {always-2.15.2: 0 of 3}
  search: found
  searcher: up to 28754d0

- bug: nats-io/nats-server#6888
  about: the whole stream is gone after kills
  cause: >-
    After all servers were killed, the leader answers that there is no such stream. In another
    run a write was carried out twice.
  finds: lost|stale read|never|written twice
  test: >-
    raftcheck test --system nats --binary bin/nats-VERSION --nodes 3 --time-limit 45s
    --plan examples/plans/nats-6888.yaml
  affected: {2.10.22: 4 of 6}
  control: {2.10.23: 0 of 1}
  search: found by a second search
  searcher: up to 28754d0

- bug: nats refusal
  about: a conditional write is stored although it was refused, while the leader's disk hangs
  cause: >-
    A leader whose disk hangs does not notice that another one was elected, and both get each
    message. The old one refuses it at once ("wrong last sequence", 10164), since it still holds an
    unfinished write of that key; the new one stores it. The client takes the first answer. Searches
    also show it just after a partition of the leader is healed. We found no report of it. In the
    baseline the disk of a follower hangs.
  finds: aborted read
  besides: stale read|version went back|non-monotonic read
  test: >-
    raftcheck test --system nats --binary bin/nats-VERSION --nodes 3 --workload register
    --concurrency 5n --faults disk-stall:target=leader:for=12s --fault-interval 14s --time-limit 35s
  affected: {always-2.15.3: 3 of 3}
  control: {always-2.15.3: 0 of 3}
  but: {target=leader: target=follower}
  search: found
  searcher: up to 28754d0

- bug: nats former leader
  about: a stream has no quorum for minutes while a former leader drops its entries one by one
  cause: >-
    A follower whose last entry conflicts with the leader's log removes only that entry, ends its
    catch-up, and waits for the leader's next message (`processAppendEntry`). If the leader needs
    this follower for its quorum, only heartbeats come: 50 entries took 97 s. We found no report
    of it. In the baseline the second leader stays.
  finds: unavailable
  besides: stale read|version went back|non-monotonic read|lost write|lost update|aborted read
  test: >-
    raftcheck test --system nats --binary bin/nats-VERSION --nodes 3 --workload register --rate 100
    --concurrency 5n --load reads=0.2 --op-timeout 1s --time-limit 75s
    --plan examples/plans/nats-former-leader.yaml
  affected: {always-2.15.3: 3 of 3}
  control: {always-2.15.3: 0 of 3}
  but: {--plan examples/plans/nats-former-leader.yaml: "--faults partition-leader:for=23s --fault-interval 60s"}
  search: found
  searcher: up to 28754d0

- bug: hashicorp/consul#3489
  about: a node does not start after a power failure (open)
  cause: >-
    Consul does not sync the file `node-id`, and refuses to start when it is empty. The baseline
    gives each node its ID by a flag.
  finds: uuid string is wrong length
  test: raftcheck test --system examples/consul.yaml --binary bin/consul-VERSION --nodes 3
  bring: true
  affected: {1.22.2: 3 of 3}
  control: {1.22.2: 0 of 10}
  but: {--nodes 3: --nodes 3 --system-option id=flag}
  search: not searched

- bug: etcd-io/etcd#14382
  about: members of a cluster that only serves health checks do not start again
  cause: >-
    Each health check adds an entry to the log that changes no data. After enough of them the
    log is cut, and the database still has the index of the last change.
  finds: failed to recover v3 backend from snapshot
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --time-limit 15s --workload register
    --load reads=0.95 --system-option args=--snapshot-count=2 --plan examples/plans/etcd-14382.yaml
  affected: {3.5.4: 3 of 3}
  control: {3.5.5: 0 of 3}
  search: found after 270 s
  searcher: before 32ee2e6

- bug: etcd-io/etcd#18089
  about: a watcher misses the event of a key's deletion
  cause: >-
    A compaction removes deletes too early, so that a watcher that has not caught up misses
    them.
  finds: gap
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --time-limit 15s --workload watch
    --faults maintenance:work=compact:for=10s
  affected: {3.5.5: 2 of 3}
  control: {3.5.16: 0 of 3}
  search: found
  searcher: up to 28754d0

- bug: etcd-io/etcd#18667
  about: members differ after a transaction with a read that fails
  cause: >-
    The member that is asked refuses a transaction with a read that fails; the others carry
    out its writes.
  finds: replicas differ|G1a|different states
  test: >-
    raftcheck test --system etcd --system-option txns=fail --binary bin/etcd-VERSION --nodes 3
    --faults none --time-limit 15s
  affected: {3.6.14: 3 of 3}
  control: {3.7.4: 0 of 3}
  search: found in 3.5.5
  searcher: up to 28754d0

- bug: etcd-io/etcd#20221
  about: a watcher that asked for later revisions gets old revisions after a snapshot
  cause: >-
    A member that installs a snapshot sends old events to watchers of later revisions.
  finds: too old
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --workload watch --time-limit 35s
    --concurrency 10n --op-timeout 10s --plan examples/plans/cut-off-until-snapshot.yaml --system-option
    "args=--snapshot-count=10 --experimental-snapshot-catchup-entries=10"
  affected: {3.5.16: 2 of 3}
  control: {3.5.24: 0 of 3}
  search: found after 46 s, with seed 12
  searcher: before 32ee2e6

- bug: ZOOKEEPER-4712
  about: acknowledged writes are lost after a change of the leader, if the disk is slow
  cause: >-
    A follower that lost its leader goes on writing the old leader's entries while it already
    follows the next one. Its log then has entries out of order (`Current zxid … is <= …`),
    and loses some at the next start. It takes a slow disk or a busy machine.
  finds: lost write|lost update|stale read
  test: raftcheck test --system examples/zookeeper.yaml --nodes 3
  affected: {3.8.0: 1 of 3}
  search: missed in 3 min
  searcher: before 32ee2e6

- bug: go-dqlite
  about: while a node hangs, no client finds the new leader for 15 s
  cause: >-
    Clients look for the leader at one node after the other, and wait 15 s for each
    (`AttemptTimeout`). The others had elected a leader long before. In one of seven such runs
    a write was also carried out twice: the driver reports a lost connection as `ErrBadConn`,
    and `database/sql` sends the statement again. In the baseline the node is dead, and refuses
    connections.
  finds: unavailable
  test: >-
    raftcheck test --system examples/dqlite.yaml --nodes 3
    --faults pause:target=n1:for=20s --fault-interval 25s
  affected: {1.11.5: 3 of 3}
  control: {1.11.5: 0 of 3}
  but: {"pause:": "kill:"}
  search: found after 88 s
  searcher: before 32ee2e6

- bug: etcd-io/etcd#19557
  about: members that joined as learners do not start after an upgrade from 3.5 to 3.6
  cause: >-
    Up to 3.5.19 a promoted learner stays one in a part of the store that only 3.6 reads.
  finds: too many learner members in cluster
  besides: _Maintenance_Status_Handler|failed to find local ID in cluster members
  test: >-
    raftcheck test --system etcd --system-option members=change --binary bin/etcd-VERSION
    --upgrade-to bin/etcd-3.6.14 --nodes 3 --time-limit 28s --workload register
    --plan examples/plans/etcd-19557.yaml
  affected: {3.5.16: 3 of 3}
  control: {3.5.24: 0 of 3}
  search: found after 210 s
  searcher: before 32ee2e6

- bug: etcd-io/etcd#20693
  about: watchers miss events because another client watches from revision -1
  finds: gap
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --workload watch --faults none
    --rate 400 --concurrency 10n --time-limit 30s
  affected: {3.5.16: 1 of 3}
  control: {3.5.24: 0 of 3}
  search: found in 3.5.0
  searcher: up to 28754d0

- bug: etcd-io/etcd#21640
  about: nobody can add a member while one of five is down
  finds: change never done
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 5 --time-limit 15s --workload register
    --system-option members=change --faults membership-beside-dead
  affected: {3.6.8: 3 of 3}
  control: {3.6.14: 0 of 1}
  search: found in 3.5.16
  searcher: up to 28754d0

- bug: etcd-io/etcd#20340
  about: members do not start again after a promoted learner has left
  cause: >-
    A member that starts carries out its log again. It skips the promotion of a learner that has
    left since, counts it as a learner still, and so refuses the next one. Then it finds only half
    of that member's entry, and panics.
  finds: failed to nodeToMember
  besides: _Maintenance_Status_Handler|failed to find local ID in cluster members
  test: >-
    raftcheck test --system etcd --system-option members=change --binary bin/etcd-VERSION --nodes 3
    --workload register --time-limit 22s --plan examples/plans/etcd-20340.yaml
  affected: {3.6.3: 3 of 3}
  control: {3.6.4: 0 of 1}
  search: missed in 3 min
  searcher: 2e4f02e

- bug: etcd-io/etcd#14110
  about: a member panics when a client gives up during a read-only transaction
  cause: >-
    Many clients give up while a member is paused, and it carries out what they had asked. A read
    that is cancelled was not expected within a transaction.
  finds: unexpected error during txn
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --workload append --rate 900
    --concurrency 40n --load reads=0.8 --op-timeout 600ms --faults pause --fault-interval 2500ms
    --fault-duration 1200ms --time-limit 30s
  affected: {3.5.4: 3 of 3}
  control: {3.5.13: 0 of 1}
  search: found
  searcher: up to 28754d0

- bug: etcd-io/etcd#14891
  about: a member crashes when it logs a slow transaction whose client gave up
  cause: >-
    Since 3.5.5 a read within a transaction fails if the client gives up, and has no result. If it
    was also slow, the member logs the size of the result. The option makes more of them slow.
  finds: nil pointer dereference
  test: >-
    raftcheck test --system etcd --system-option args=--experimental-warning-apply-duration=1ms
    --binary bin/etcd-VERSION --nodes 3 --workload append --rate 900 --concurrency 40n
    --load reads=0.8 --op-timeout 600ms --faults pause --fault-interval 2500ms
    --fault-duration 1200ms --time-limit 30s
  affected: {3.5.5: 2 of 3}
  control: {3.5.13: 0 of 1}
  search: found
  searcher: up to 28754d0

- bug: hashicorp/raft#696
  about: a node refuses all writes when it leads again after an interrupted transfer (open)
  cause: >-
    The leader is asked to hand over to a node that hangs, and loses its majority meanwhile. The
    goroutine that hands over then waits for one that has ended. When the node leads again, it
    believes that the transfer goes on. The baseline has transfers and pauses, but no partition.
  finds: leadership transfer in progress
  test: >-
    raftcheck test --system hashicorp --binary bin/hashicorp-VERSION --nodes 3 --workload register
    --time-limit 53s --plan examples/plans/hashicorp-696.yaml
  affected: {1.7.3: 3 of 3}
  control: {1.7.3: 0 of 3}
  but: {--plan examples/plans/hashicorp-696.yaml: "--faults membership-transfer,pause:target=follower"}
  search: found by a night of 25 minutes, as a variant of another outage
  searcher: "0f6d475"

- bug: etcd-io/etcd#13119
  about: members do not start again after another member has left
  cause: >-
    A member that starts carries out its log again from its last snapshot. If another member left
    after that, it is no longer in the database, and its second removal panics.
  finds: unexpected removal of unknown remote peer
  besides: _Maintenance_Status_Handler|failed to find local ID in cluster members
  test: >-
    raftcheck test --system etcd --system-option members=change --system-option args=--snapshot-count=1500
    --binary bin/etcd-VERSION --nodes 3 --workload register --rate 400 --concurrency 5n
    --load reads=0.2 --time-limit 19s --plan examples/plans/etcd-13119.yaml
  affected: {3.5.0: 3 of 3}
  control: {3.5.4: 0 of 1}
  search: found by a second search
  searcher: up to 28754d0

- bug: etcd-io/etcd#18810
  about: a member crashes after its disk was too full for a defragmentation
  cause: >-
    A defragmentation that cannot create its file returns without the transaction that it ended at
    its start. The next request that needs it crashes the member.
  finds: nil pointer dereference
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --workload register --rate 100
    --load reads=0.9,value-bytes=32768 --time-limit 14s --plan examples/plans/etcd-18810.yaml
  affected: {3.5.16: 3 of 3}
  control: {3.5.17: 0 of 1}
  search: missed in 3 min
  searcher: before 32ee2e6

- bug: etcd-io/etcd#14025
  about: a member that accepted a request of more than 10 MiB does not start again
  cause: >-
    `--max-request-bytes` allows requests that are larger than what a member reads from its log.
  finds: max entry size limit exceeded
  test: >-
    raftcheck test --system etcd --system-option args=--max-request-bytes=33554432
    --binary bin/etcd-VERSION --nodes 1 --workload register --rate 3 --concurrency 1n
    --load reads=0.5,value-bytes=16777216,keys=3,readers=none --time-limit 18s --op-timeout 10s
    --plan examples/plans/etcd-14025.yaml
  affected: {3.5.4: 3 of 3}
  control: {3.5.5: 0 of 1}
  search: missed
  searcher: up to 28754d0

- bug: etcd-io/etcd#20051
  about: members do not start again after a promoted learner has left
  cause: >-
    A member that starts carries out its log again, and promotes a member that it no longer has.
  finds: nil pointer dereference
  besides: _Maintenance_Status_Handler|failed to find local ID in cluster members
  test: >-
    raftcheck test --system etcd --system-option members=change --binary bin/etcd-VERSION --nodes 3
    --workload register --time-limit 15s --plan examples/plans/etcd-20051.yaml
  affected: {3.6.0: 3 of 3}
  control: {3.6.4: 0 of 1}
  search: found by a second search
  searcher: up to 28754d0

- bug: bakwc/PySyncObj#84
  about: all acknowledged writes are lost when the power fails (open)
  cause: >-
    The log is a file in memory (`mmap`) that is never synced. The library forgets its term at
    each restart besides, so that there are often two leaders in a term. The version is that of the
    installed package.
  finds: lost|stale read
  besides: two leaders
  test: >-
    raftcheck test --system examples/pysyncobj.yaml --nodes 3 --workload register
    --load value-bytes=100 --faults disk-power:target=all --fault-interval 5s --fault-duration 1s
    --time-limit 12s
  affected: {0.3.11: 3 of 3}
  search: found after 87 s
  searcher: before 32ee2e6

- bug: bakwc/PySyncObj#196
  about: a node stops working permanently after an entry that is larger than its log
  cause: >-
    `ResizableFile.write` doubles the file of the log only once, however large the entry is. The
    thread that runs Raft ends with an exception, and the process stays. The baseline has short values.
  finds: mmap slice assignment is wrong size
  test: >-
    raftcheck test --system examples/pysyncobj.yaml --nodes 3 --workload register --rate 30
    --load value-bytes=8192 --faults none --time-limit 20s
  affected: {0.3.11: 3 of 3}
  control: {0.3.11: 0 of 3}
  but: {value-bytes=8192: value-bytes=100}
  search: found
  searcher: up to 28754d0

- bug: pysyncobj journal
  about: a node does not start after a power failure that left its new journal empty
  cause: >-
    `ResizableFile` creates the journal without a sync, and writes its header only if the file does
    not exist. If the name survives without the content, every later start fails to map the file.
    No upstream report was found; bakwc/PySyncObj#197 is about another effect of the unsynced journal.
    The baseline only kills the nodes.
  finds: cannot mmap an empty file
  besides: two leaders|lost|stale read
  test: >-
    raftcheck test --system examples/pysyncobj.yaml --nodes 3 --workload register --rate 20
    --time-limit 10s --plan examples/plans/pysyncobj-journal.yaml
  affected: {0.3.11: 3 of 3}
  control: {0.3.11: 0 of 3}
  but: {--plan examples/plans/pysyncobj-journal.yaml: "--faults kill:target=all"}
  search: found
  searcher: 84ca2f6

- bug: zookeeper snapshot
  about: a node does not start after a power failure that took its first snapshot
  cause: >-
    ZooKeeper does not sync the snapshots that it writes by itself (ZOOKEEPER-2310 asked for
    that), and by default refuses to start from its log alone. With `trust_empty` it does.
  finds: No snapshot found
  besides: accepted epoch|EOFException
  test: >-
    raftcheck test --system examples/zookeeper.yaml --nodes 3 --workload register --time-limit 30s
    --faults disk-power --system-option trust_empty=false
  affected: {3.8.0: 3 of 3}
  control: {3.8.0: 0 of 1}
  but: {trust_empty=false: trust_empty=true}
  search: found after 114 s
  searcher: before 32ee2e6

- bug: etcd-io/etcd#15247
  about: keys vanish although their leases were renewed in time, after the leader's disk hung
  cause: >-
    A leader that waits for an `fsync` does not notice that another member leads and renews the
    leases. It lets them expire by its own clock, and revokes them when its disk is back.
  finds: lease ended early
  besides: lease came back
  test: >-
    raftcheck test --system etcd --binary bin/etcd-VERSION --nodes 3 --workload lease --time-limit 20s
    --faults disk-stall:target=leader:for=4s --fault-interval 6s
  affected: {3.5.12: 3 of 3}
  control: {3.5.13: 0 of 3}
  search: found after 23 s
  searcher: 2e4f02e

- bug: hashicorp/raft-wal#31
  about: a node does not start again after it dropped entries of a former leader
  cause: >-
    raft-wal 0.4.0, which the store in examples/hashicorp uses, marks a segment as sealed when it
    cuts off its end, but writes no index. It cannot read that segment after a restart. In the
    baseline the leader stays, so no node has to drop entries.
  finds: sealed segment has no index block
  test: >-
    raftcheck test --system hashicorp --binary bin/hashicorp-VERSION --nodes 3 --workload register
    --faults partition-leader,kill-all --fault-interval 3s --fault-duration 2s --time-limit 20s
  affected: {1.7.3: 4 of 5}
  control: {1.7.3: 0 of 3}
  but: {"partition-leader,kill-all": "kill:target=follower"}
  search: found
  searcher: up to 28754d0

- bug: kubeovn/kube-ovn#1968
  about: a server of OVSDB does not start again after its disk was full
  cause: >-
    `raft_write_entry` adds an entry to the log in memory before it writes it, and keeps it if
    that fails. The server later writes further entries, or a commit index beyond those in its
    file, and refuses that file at its next start. The source of June 2026 still keeps the entry.
    In the baseline the power fails instead.
  finds: advances commit index to|skips past expected index
  test: >-
    raftcheck test --system examples/ovsdb.yaml --nodes 3 --rate 30 --concurrency 1n
    --faults disk-full:survivor=restart --fault-interval 3s --fault-duration 2s --time-limit 15s
  affected: {3.1.0: 3 of 3}
  control: {3.1.0: 0 of 3}
  but: {"disk-full:survivor=restart": disk-power}
  search: found
  searcher: up to 28754d0

- bug: galera flush
  about: committed transactions are lost when all nodes are killed, with the setting that Galera recommends
  cause: >-
    With `innodb_flush_log_at_trx_commit=0` a node writes its log once a second, and relies on the
    others to have what it loses. Jepsen reported this for MariaDB 12.1.2. The baseline sets it to 1.
  finds: lost element
  test: >-
    raftcheck test --system examples/galera.yaml --system-option flush=0 --nodes 3 --workload set
    --rate 100 --faults kill-all --fault-interval 15s --fault-duration 1s --time-limit 75s
  affected: {10.11.19: 3 of 3}
  control: {10.11.19: 0 of 3}
  but: {flush=0: flush=1}
  search: not counted, since it showed only in a cluster of one
  searcher: before 32ee2e6

- bug: etcd-io/etcd#17780
  about: a member's revision goes back after a crash during a compaction
  cause: >-
    A compaction removes the last revision if that is a delete. A member that crashes before it has
    noted the end of the compaction starts with an older revision, and numbers later writes
    differently from the other members. The binaries need gofail and the failpoint
    compactBeforeSetFinishedCompact, which 3.5.14 has; for 3.5.13, copy that line of
    mvcc/kvstore_compaction.go from 3.5.14.
  finds: written twice|one version for two values|version did not grow
  test: >-
    raftcheck test --system examples/etcd-grpc.yaml --binary bin/etcd-failpoints-VERSION
    --system-option failpoints=true --system-option flag=--experimental-compaction-batch-limit=1
    --nodes 3 --workload register --rate 30 --load reads=0.9,keys=3 --time-limit 18s
    --plan examples/plans/etcd-17780.yaml
  bring: true
  affected: {3.5.13: 3 of 3}
  control: {3.5.14: 0 of 3}
  search: not searched

- bug: rqlite forwarded write
  about: a follower sends a forwarded write again after a broken connection, and it is applied twice
  cause: >-
    A follower passes a write on to the leader. If the connection breaks before the response has
    arrived, its client for other nodes sends the request again on a new connection, although the
    leader may have committed the first.
  finds: '^duplicate: '
  test: >-
    raftcheck test --system examples/rqlite.yaml --binary bin/rqlite-VERSION
    --system-option data=/rqlite/file --workload append --faults network-reset --concurrency 20n
    --time-limit 15s
  bring: true
  affected: {10.3.0-df4edc42: 2 of 3}
  search: not searched

- bug: rqlite reads after a membership change
  about: linearizable reads time out after a change of the members, until the next write
  cause: >-
    A read waits until the state machine has applied the commit index. The entry that changes the
    members never reaches the state machine, so its index stays behind until a client writes.
  finds: 'Writes were held back'
  test: >-
    raftcheck test --system examples/rqlite.yaml --binary bin/rqlite-VERSION
    --system-option data=/rqlite/file --faults membership-add --rate 50 --time-limit 6s
    --fault-interval 2s --fault-duration 1s
  bring: true
  affected: {10.3.0-df4edc42: 3 of 3}
  search: not searched

- bug: hashicorp/raft#612
  about: the leader of rqlite never replicates to a follower again after an error of that follower's disk (open)
  cause: >-
    The follower refuses a batch of a pipeline, and the leader sends it only heartbeats from then on.
    The logs match those of the report; the leader's goroutines were not examined.
  finds: never caught up
  besides: '^duplicate: |Failed requests'
  test: >-
    raftcheck test --system examples/rqlite.yaml --binary bin/rqlite-VERSION
    --system-option data=/rqlite/file --rate 300 --concurrency 10n --time-limit 12s
    --plan examples/plans/hashicorp-612.yaml
  bring: true
  affected: {10.3.0-df4edc42: 2 of 3}
  search: not searched
