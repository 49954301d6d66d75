# Figures that `make sample` does not write: first tries, and runs whose findings had to be read.
# `make results` writes each table into the block of that name, whose page has the command.
#
#   what       what was measured
#   commit     the version of raftcheck; docs/RESULTS.md explains "before" and "up to"
#   count, of  the figure, which the second column of head names
#   note       what else a reader must know

- block: first-docker # the oldest first
  head: [search, found]
  records:
    - what: the release
      commit: 28754d0
      count: 7
      of: 20
      note: V01 51 s, V02 85 s, V03 111 s, V06 67 s, V07 54 s, V12 76 s, V13 19 s
    - what: a search that draws more kinds of run
      commit: 32ee2e6
      count: 6
      of: 20
      note: V01 69 s, V02 30 s, V03 49 s, V05 69 s, V07 84 s, V13 35 s
    - what: series W, without traces, each with its number as the seed
      commit: "b96c3f1"
      count: 7
      of: 20
      note: W01 39 s, W02 44 s, W04 92 s, W07 at the deadline, W08 111 s, W12 45 s, W18 141 s

- block: first-local
  head: [bugs, found]
  records:
    - what: series H to N, P to R, T and U
      commit: up to 543aed5
      count: 98
      of: 171
      note: >-
        100 s to five minutes each, partly on a busy machine. H 16 of 24, J 10 of 16, K 5 of 16, L 10 of 16,
        M 7 of 12, N 4 of 12, P 13 of 20, Q 4 of 12, R 7 of 11, T 7 of 12, U 15 of 20
    - what: bugs that are not in the repository
      commit: 543aed5
      count: 11
      of: 20
      note: three minutes each
    - what: the same bugs
      commit: before 28754d0
      count: 12
      of: 20
      note: likewise, with [scenarios](../../docs/SCENARIOS.md)

- block: found-again
  head: [bugs, found]
  records:
    - what: drawn by lot from the bugs that a search had found
      commit: before 32ee2e6
      count: 13
      of: 15
      note: >-
        A11, A21, B12, C16, H23, J04, K11, K14, L02, L11, N01, R01 and U03, each within 40 s. A second search,
        before 2e4f02e, found N11, and missed P06 again

- block: searches
  head: [store and flags, runs with a known false alarm]
  records:
    - what: raftnode, `--runtime local`; 15 min with seed 1, and 8.5 min with seed 2
      commit: f27b442
      count: 0
      of: 203
      note: all VALID; 4854 crash states recovered, and none failed
    - what: raftnode on Docker
      commit: up to 2db6a6f
      count: 1
      of: 116
      note: >-
        1 UNKNOWN; 400 crash states recovered, and none failed. In the false alarm, a checker of traces judged a lease
        by the time of a read's answer, and not of its arrival. That has been corrected
    - what: etcd 3.6.16, `--system etcd --runtime local`
      commit: before 32ee2e6
      count: 2
      of: 61
      note: >-
        48 VALID. In the false alarms, a member that was never started counted towards the majority. The other
        runs show etcd #21966, the symptoms of #18667, and a lease that ended early, whose cause is not known
    - what: etcd 3.7.4, `--system etcd --runtime local`
      commit: f27b442
      count: 0
      of: 62
      note: "2 UNKNOWN; 14 INVALID runs show etcd #21966, and in one a node crashed with a memory fault"
    - what: "`--system examples/ovsdb.yaml --runtime local --nodes 3 --crash-states all`"
      commit: 70e74a5
      count: 0
      of: 27
      note: 556 crash states recovered; the INVALID runs show the two problems of OVSDB that are listed above
    - what: "`--system examples/etcd-proxies.yaml --budget 10m --seed 1`"
      commit: 59f840a
      count: 0
      of: 13
      note: all VALID, on a busy machine; only 1 of 14 scenarios hit
    - what: "`--system examples/zookeeper-observers.yaml --budget 10m --seed 1`"
      commit: 59f840a
      count: 0
      of: 7
      note: >-
        on a busy machine; one INVALID run is a bug of ZooKeeper. After two changes of the leader both observers lacked
        an acknowledged write, and ZooKeeper itself logged on these two nodes that "digests are not matching"

- block: setups
  head: [what was counted, result]
  records:
    - what: spoiled nights of raftnode that `raftcheck controls` exposed, at the first try
      commit: before 335e9a4
      count: 4
      of: 10
      note: a model that knew the manual, but not the controls, spoiled them
    - what: controls that `raftcheck controls --system examples/zookeeper-observers.yaml` noticed
      commit: 59f840a
      count: 7
      of: 7
      note: on a busy machine
    - what: the same with `examples/etcd-proxies.yaml`
      commit: before 59f840a
      count: 6
      of: 7
      note: "`refused-but-done` was not possible, since the file maps no answer to a definite refusal"
    - what: public Compose files that `raftcheck init` drafted correctly, at the first try
      commit: up to 59f840a
      count: 12
      of: 15
      note: model-labelled; the drafts for Nebula, Neo4j and MongoDB were wrong
    - what: bugs whose mechanism a reader named, given only `report.md` and the store's source
      commit: up to a081bef
      count: 8
      of: 8
      note: model-labelled; the readers were models that did not know the bugs
    - what: new histories of other tools that `raftcheck check` judged correctly, at the first try
      commit: before 46cbec8
      count: 15
      of: 16
      note: model-labelled, as is the next row; the misses of both rows have been corrected
    - what: new logs with panics, or with text that looks like a panic, that were judged correctly at the first try
      commit: before a081bef
      count: 3
      of: 10

- block: regression-files
  head: [bugs, got a file]
  records:
    - what: H03, P02, P05, P13, P18 and U17, which were not known while `shrink` was tuned
      commit: up to 28754d0
      count: 5
      of: 6
      note: H03 got no file. Each file caught its bug in all three replays

- block: crash-states
  head: [bugs and search, found]
  records:
    - what: ten planted bugs in persistence, at the first try; `--budget 1m --fail-fast --replays 0`
      commit: 221f402
      count: 9
      of: 10
      note: >-
        a model that had not read raftcheck's code wrote them after public reports. The bug that was missed needs a
        torn write that keeps a later sector and loses an earlier one, which crashfs does not model
    - what: the same bugs and seeds, with `--crash-states none`
      commit: 221f402
      count: 5
      of: 10
      note: the four other bugs need a crash between two particular calls
    - what: real bugs after which a node does not start, in three minutes and without a hint
      commit: 2db6a6f
      count: 3
      of: 7
      note: "kube-ovn #1968 after 86 s, raft-wal #31 after 34 s, etcd #15068 after 83 s"
    - what: the same bugs, with the last release, which has no crash states
      commit: c25ebf3
      count: 3
      of: 7
      note: "kube-ovn #1968 after 74 s, raft-wal #31 after 24 s, ZooKeeper's snapshot after 97 s"
