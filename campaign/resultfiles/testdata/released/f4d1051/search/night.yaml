runtime: fake
budget: 40s
systems: [{name: store, system: raftkv}]
search: {workload: register, time_limit: 2s, rate: 50, faults: [partition-halves, kill], load: {keys: 2},
  nodes: 3, concurrency: 6}
