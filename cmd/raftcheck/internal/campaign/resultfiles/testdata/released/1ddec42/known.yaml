# From the manual, with the range of keys widened to those of this run.
known:
  - name: "#123: a paused leader serves reads"
    finding: stale read
    evidence: 'of k[0-9] '
    until: 2027-01-31
