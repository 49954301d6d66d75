# From the manual, with the range of keys widened to those of this run.
known:
  - name: "#123: a paused leader serves reads"
    promise: linearizability      # the promise or the checker; default: any
    workload: register            # default: any; the key system works in the same way
    finding: stale read           # the name of a failure or of a class of findings
    evidence: 'of k[0-9] '        # a pattern for the text of each finding; default: any
    until: 2027-01-31             # the last day on which the entry applies
  - {name: "#124", failure: node crashed, until: 2027-01-31}
