known:
  - name: "#123: a paused leader answers reads"
    property: linearizability                 # as the report says, or the checker; any, if left out
    workload: register                        # any, if left out; so is system
    evidence: 'stale read of k\d+'            # a pattern for each finding, as the report words it
    until: 2027-01-31                         # the last day
