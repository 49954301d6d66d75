# A suite of two stores whose reads may be stale, each under the promise of its documentation. Every
# run must be valid. See zookeeper.yaml for what ZooKeeper needs.
#   examples/build.sh etcd 3.6.14
#   raftcheck suite examples/suites/controls.yaml --runtime local
systems:
  - name: etcd
    system: etcd
    binary: ../../bin/etcd-3.6.14
    system_options: {reads: serializable}
    reads: eventual
    time_limit: 8s
    fault_interval: 2500ms
    fault_duration: 1500ms
  - name: zookeeper
    system: ../zookeeper.yaml
    system_options: {reads: local}
    reads: sequential
    time_limit: 10s
    rate: 60
    concurrency: 1n
workloads: [register]
faults:
  - [partition-leader, kill]
new_seeds: 20
nodes: 3
