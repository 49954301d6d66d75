# raftcheck offers these known issues.
# Each night replaces this file, so copy the entries that you accept to a file of your own. Name
# your file with "known: FILE" in the suite file, or with --known FILE.
known:
  - name: 'node crashed: runtime error: index out of range [#] with length #'
    system: 'fake'
    failure: 'node crashed: runtime error: index out of range [#] with length #'
    until: 2027-02-02
  - name: 'stale read'
    system: 'fake'
    failure: 'stale read'
    until: 2027-02-02
  - name: 'unavailable: no writes in the cluster'
    system: 'fake'
    failure: 'unavailable: no writes in the cluster'
    until: 2027-02-02
