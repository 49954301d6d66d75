known:
  - name: "#123: a paused leader answers reads"
    promise: linearizability                  # the promise or the checker; default: any
    workload: register                        # default: any; so is system
    evidence: 'stale read of k\d+'            # a pattern for each finding, as the report words it
    until: 2027-01-31                         # the last day
  - {name: "#124", failure: node crashed, until: 2027-01-31}   # the suite's name of a failure, with all its findings
