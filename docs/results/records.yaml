# Figures that `make sample` does not write: held-out tests, and runs whose findings had to be read.
# `make results` writes each table into the block of that name in docs/RESULTS.md. The first record
# of the blocks `night` and `false-alarms` is also a headline figure of the README.
#
#   what       what was measured
#   commit     the version of raftcheck; "up to" means several versions
#   count, of  the figure, which the second column of head names
#   note       what else a reader must know

- block: night
  head: [mutants, found]
  records:
    - what: series W, in one hour on Docker, without traces
      commit: c4094e1
      count: 10
      of: 20
      note: W01, W02, W04, W07, W08, W09, W10, W12, W18 and W19, as 15 failures in 296 runs

- block: mutants
  head: [mutants and search, found]
  records:
    - what: series W, based on bug reports; `--runtime docker --budget 3m`, without traces
      commit: b96c3f1
      count: 7
      of: 20
      note: five more were triggered without a finding, and eight were never triggered
    - what: bugs in persistence, which are not in the repository; `--runtime local --budget 1m`
      commit: 221f402
      count: 9
      of: 10
      note: the other bug needs a torn write that keeps a later sector and loses an earlier sector, which crashfs does not model
    - what: the same bugs and seeds, with `--crash-states none`
      commit: 221f402
      count: 5
      of: 10
      note: four bugs need a crash between two particular calls

- block: liveness
  head: [mutants, INVALID]
  records:
    - what: series X
      commit: before 76f796b
      count: 7
      of: 12
      note: X03 was not triggered; X04, X06, X07 and X12 were missed

- block: false-alarms
  head: [store and flags, runs with a false alarm]
  records:
    - what: raftnode, `--runtime local --nodes 3 --seed 7 --budget 9m`, without traces
      commit: 35718fd
      count: 0
      of: 123
      note: all runs were VALID
    - what: raftnode on Docker, without traces; a build of raftcheck that focused 98 of the runs
      commit: up to 2b77d2f
      count: 0
      of: 201
      note: one run on a busy machine was UNKNOWN
    - what: raftnode on Docker, with traces
      commit: up to 2db6a6f
      count: 1
      of: 116
      note: the false alarm came from a trace rule for leases
    - what: etcd 3.7.4, `--system etcd --runtime local --seed 1 --budget 8m --replays 0`
      commit: 35718fd
      count: 0
      of: 33
      note: >-
        etcd itself crashed in the 4 INVALID runs: with etcd #21966 (3; in one of them another member dereferenced a nil pointer
        too), and after a torn first write of the database (1). Three persistent errors were listed
    - what: "`--system examples/zookeeper.yaml --runtime local --nodes 3 --crash-states none --seed 1`"
      commit: up to c95536b
      count: 0
      of: 23
      note: >-
        in the INVALID runs a node lacked its snapshot or its epoch after a power failure (4), replicas diverged (1), or the
        election backed off for 25 s after a long partition (1). One persistent error was listed
    - what: "`--system examples/patroni.yaml --crash-states none`, partly on a busy machine"
      commit: 512a7e0
      count: 0
      of: 20
      note: >-
        in the 3 INVALID runs a paused primary took the leader lock back, and in one of them a standby was then stuck. In the
        UNKNOWN run, the primary did not start again after a power failure of all nodes
    - what: "`--system examples/ovsdb.yaml --runtime local --nodes 3 --crash-states all`"
      commit: 70e74a5
      count: 0
      of: 27
      note: the INVALID runs show problems of OVSDB that are listed above
    - what: "`--system examples/dragonboat-shards.yaml --runtime local --budget 20m --replays 0`, on an overloaded machine"
      commit: 67d7e5d
      count: 0
      of: 16
      note: >-
        one run was UNKNOWN. In one INVALID run, a replica of one Raft group never caught up. In the other, a node sent 2 GB
        and grew to 3 GB without clients, which fits the bug "dragonboat copies"
    - what: NATS always-2.15.3, `--system-option buckets=3 --reads eventual`, with the other flags and the machine of the row above
      commit: 67d7e5d
      count: 0
      of: 13
      note: the 2 INVALID runs show the bug "nats refusal"
    - what: "`--system examples/jobboard.yaml --runtime local --replays 0`, with the seeds 1 to 3"
      commit: up to 078096b
      count: 0
      of: 204
      note: >-
        the 3 INVALID runs show the candidate of hashicorp/raft that is listed above, a stuck replica that fits raft #612, and a
        torn first write of BoltDB
    - what: "`--system examples/etcd-api.yaml --runtime local --seed 1 --budget 9m --replays 0`, etcd 3.7.4"
      commit: 078096b
      count: 0
      of: 85
      note: in the INVALID run, etcd crashed after a torn first write of the database

- block: setups
  head: [held-out test, result]
  records:
    - what: public Compose files for which `raftcheck init` wrote a correct draft
      commit: up to 59f840a
      count: 12
      of: 15
      note: the drafts for Nebula, Neo4j and MongoDB were wrong
    - what: untried public stores that a reader of the manual took to a true verdict in at most five commands
      commit: 56e7bb5
      count: 5
      of: 5
      note: >-
        at the first try, model-labelled; HTTP, RESP, gRPC and PostgreSQL. One run of `doctor` was a false INVALID,
        since the reader's `get` kept a final line break. The split brain of repmgr is a limit that it documents
    - what: bugs in one of three Raft groups that a default `raftcheck test` found, and named by their group
      commit: ee38e38
      count: 2
      of: 3
      note: at the first try, on a busy machine; a search found the third, a stale leader, in its first run
    - what: uses of the README that a reader of the guide carried out on a store with a planted bug
      commit: 305bcd8
      count: 3
      of: 3
      note: model-labelled; the reader needed the reference once
    - what: deliberately weakened setups that `raftcheck controls` exposed
      commit: before 335e9a4
      count: 4
      of: 10
    - what: bugs whose cause a reader named, given only `report.md` and the store's source
      commit: up to a081bef
      count: 8
      of: 8
    - what: histories of other tools for which `raftcheck check` gave the right verdict
      commit: before 46cbec8
      count: 15
      of: 16
      note: at the first try
    - what: Kafka histories for which `raftcheck check` gave the right verdict
      commit: b225416
      count: 16
      of: 17
      note: at the first try; model-written and model-labelled. The miss was a false VALID, from a cause that no longer exists
    - what: small brokers, six of them with a bug, for which the workload `log` gave the right verdict
      commit: b225416
      count: 9
      of: 9
      note: at the first try; model-written and model-labelled. Two findings had a misleading name
    - what: obstacles to starting an application that raftcheck overcame or explained
      commit: b225416
      count: 9
      of: 11
      note: at the first try; model-written and model-labelled. `doctor` and `init` each let a wrong kind of node serve
    - what: logs in several languages, half of them harmless, that got the right verdict and name
      commit: up to 8ce566a
      count: 16
      of: 20
      note: >-
        at the first try; model-written and model-labelled. No harmless log raised an alarm. One crash was missed, and three got
        a poor name
