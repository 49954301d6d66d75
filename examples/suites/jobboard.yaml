# A night of the job board with its first twelve bugs at once.
#   examples/build.sh jobboard 1.7.3
#   raftcheck suite examples/suites/jobboard.yaml --runtime local
systems:
  - name: jobboard
    system: ../jobboard.yaml
    system_options:
      bugs: bad-setting, early-check, idle-settings, late-snapshot, lost-counter, lost-query, map-order,
        merge-restore, no-forward, old-plan, partial-plan, thin-snapshot
budget: 30m
search: {}
