# From the manual, with the whole label as it describes it, for the keys and nodes of this run.
known:
  - name: "#123: a paused leader serves reads"
    finding: stale read
    evidence: '^stale read of k[0-9]+ on n[0-9]: '
    until: 2027-01-31
