# Known issues as the released raftcheck took them.
known:
  - name: "#1: writes are lost when the leader is cut off"
    property: linearizable reads and writes
    workload: register
    evidence: '^lost write of k[01]'
    until: 2999-12-31
  - name: "#3: a node that is cut off answers reads"
    property: linearizability
    system: fake
    evidence: 'stale read of k2 '
    until: 2999-12-31
  - name: "#2: versions go back"
    property: versions count up with each write of a key
    evidence: 'version went back'
    until: 2999-12-31
