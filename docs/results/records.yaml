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
      commit: a3582fb9
      count: 9
      of: 20
      note: W01, W02, W04, W07, W08, W09, W10, W12 and W18, as 14 failures under 13 headings

- block: mutants
  head: [mutants and search, found]
  records:
    - what: series W, before any tuning on it; `--runtime docker --budget 3m`, without traces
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
    - what: series X, which stops or degrades service; one run
      commit: before 76f796b
      count: 7
      of: 12
      note: one was not triggered
    - what: series Y, which damages a node while clients are served correctly; one run
      commit: up to f4d1051
      count: 1
      of: 10
      note: most of them only waste resources, or need a second fault

- block: application
  head: [search, bugs found]
  records:
    - what: each of the first twelve bugs alone; a held-out test
      commit: up to 1ae4462
      count: 10
      of: 12
      note: "`old-plan` was missed, and so was `lost-query`, which today's checks find. The others took at most 136 s"
    - what: each of the eight bugs on which all replicas agree; a held-out test
      commit: before 6e6dbd9
      count: 5
      of: 8
      note: >-
        `cold-start` and `quick-word` were missed, and so was `extra-mile`, which today's faults find. The others took at most
        87 s
    - what: the first twelve at once, in a night of 30 minutes with `--seed 5`; not held out
      commit: "36844049"
      count: 8
      of: 12
      note: >-
        a bug counts only if a shrunk plan clearly shows it, so `late-snapshot`, `map-order`, `old-plan` and `partial-plan` do not. The night
        listed 18 failures under 16 headings, of which `lost-counter` has four

- block: reproduction
  head: [failures, with a shrunk plan that fails again]
  records:
    - what: of the job board's night; not held out
      commit: "36844049"
      count: 14
      of: 18
      note: the plans failed in 84 of 87 replays; six were only partly shrunk
    - what: of the night of series W; not held out
      commit: a3582fb9
      count: 4
      of: 14
      note: >-
        the plans failed in 7 of 8 replays. Two more failures returned with their whole plans, and five had no replay with a result
    - what: rare failures of mutants, each given to `shrink` as one failed run; a held-out test
      commit: up to f4d1051
      count: 3
      of: 6
      note: these plans failed in more than half of their runs; the failures had shown in 1 to 8 % of a search's runs

- block: false-alarms
  head: [store and command, runs with a false alarm]
  records:
    - what: raftnode on Docker, in the searches and upgrades of [a release gate](RELEASE_GATE.md#a-candidate-that-may-ship)
      commit: f828782
      count: 0
      of: 807
      note: not held out
    - what: raftnode on Docker, in the two searches of [the probe benchmark](#in-raft)
      commit: 9639b417
      count: 0
      of: 174
      note: all runs were VALID
    - what: the job board, in a night of seven minutes with `--runtime local --seed 3`, on a busy machine
      commit: 89ab8e73
      count: 0
      of: 33
      note: all runs were VALID
    - what: etcd 3.7.4, `explore --system etcd --runtime local --seed 1 --budget 8m --replays 0`
      commit: 049cf0b
      count: 0
      of: 33
      note: >-
        the 6 INVALID runs show etcd #21966, a crash after a torn first write of the database, and a lease that expired early
    - what: the job board, `test --system examples/jobboard.yaml --nodes 3 --runtime local` with seeds from 1, on a busy machine
      commit: 0bf06f66
      count: 0
      of: 100
      note: all runs were VALID, and had a reference run
    - what: etcd 3.7.4, the same with `examples/etcd-api.yaml`
      commit: 0bf06f66
      count: 0
      of: 30
      note: all runs were VALID, and had a reference run
    - what: NATS 2.15.3, the same with `examples/nats-api.yaml`
      commit: 59359b13
      count: 1
      of: 30
      note: >-
        a response to `create` had old state, which NATS allows and the file now ignores. Of the other INVALID runs, 13 fit the
        messages that return or differ after a kill, 3 show nats-server #3272, and 1 shows a wrong time
    - what: NATS always-2.15.2, `explore --system nats --runtime local --workload log --budget 20m --replays 0 --seed 1`
      commit: 2b50c4b
      count: 0
      of: 94
      note: all runs were VALID; not held out
    - what: raftnode, `test --runtime sim --nodes 3 --rate 30 --time-limit 10s` with seeds from 1
      commit: 3352b155
      count: 0
      of: 500
      note: all runs were VALID
    - what: etcd 3.7.4, the same with `--system etcd`
      commit: 3352b155
      count: 0
      of: 150
      note: all runs were VALID
    - what: the job board, the same with `--system examples/jobboard.yaml` and no time limit
      commit: 3352b155
      count: 0
      of: 150
      note: all runs were VALID

- block: public-inputs
  head: [new public inputs, handled correctly]
  records:
    - what: inputs that raftcheck had not seen
      commit: 1c8ea1f7
      count: 6
      of: 12
      note: model-labelled
    - what: API descriptions from which `raftcheck init` drafted requests
      commit: 1c8ea1f7
      count: 0
      of: 4
      note: model-labelled; no draft was correct

- block: setups
  head: [cases that we chose, result]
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
        HTTP, RESP, gRPC and PostgreSQL. One run of `doctor` was a false INVALID, since the reader's `get` kept a final line break
    - what: public API descriptions whose draft loaded
      commit: up to ed09364
      count: 12
      of: 12
      note: the largest, Kubernetes with 1,111 operations in 4 MB, took 1.3 s and 126 MB. One draft lacked its bodies
    - what: checks of `init` and `doctor --write` on four small stores with odd APIs
      commit: up to ed09364
      count: 34
      of: 37
      note: the misses came from values that `init` took for hosts
    - what: applications that `doctor --write` took from a description to a verdict without an edit
      commit: up to ed09364
      count: 0
      of: 1
      note: etcd accepted all 6 writes, but a list whose order varies only on followers made the run UNKNOWN. That is fixed
    - what: small stores with their own API, ten wrong and five odd but correct, that got neither a false VALID nor a false INVALID
      commit: f0023bd
      count: 11
      of: 15
      note: two of each kind were misjudged. A follower that only sometimes forwards a read passes
    - what: bugs whose cause a reader named, given only `report.md` and the store's source
      commit: up to a081bef
      count: 8
      of: 8
    - what: histories of other tools for which `raftcheck check` gave the right verdict
      commit: before 46cbec8
      count: 15
      of: 16
    - what: small brokers, six of them with a bug, for which the workload `log` gave the right verdict
      commit: b225416
      count: 9
      of: 9
      note: two findings had a misleading name
    - what: Kafka histories for which `raftcheck check` gave the right verdict
      commit: b225416
      count: 16
      of: 17
      note: the miss was a false VALID
    - what: obstacles to starting an application that raftcheck overcame or explained
      commit: b225416
      count: 9
      of: 11
      note: "`doctor` and `init` each let a wrong kind of node serve"
    - what: node logs in several languages, half of them harmless, that got the right verdict and name
      commit: up to 8ce566a
      count: 16
      of: 20
      note: one crash was missed, and three got a poor name
    - what: leaks, strangers' files, private logs and bad input that the defaults handled correctly
      commit: 472dfba
      count: 20
      of: 21
      note: the miss was a crash of Erlang after an exempt report
