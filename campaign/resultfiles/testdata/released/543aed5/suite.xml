<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck suite" tests="2" failures="2" errors="0" skipped="0" time="1.583" timestamp="2026-12-30T22:12:00">
    <properties>
      <property name="file" value="night.yaml"></property>
      <property name="seed" value="847202988"></property>
    </properties>
    <testcase classname="raftcheck.night" name="store register leader cut off" time="1.551">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <failure message="linearizability: 2 of 2 keys are not linearizable; stale read of k0; monotonic versions: version went back: 30" type="INVALID">linearizability: 2 of 2 keys are not linearizable; stale read of k0; monotonic versions: version went back: 30&#xA;first anomaly: stale read of k0 on n2 at 0.027 s&#xA;repeat: raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s&#xA;directory: store/20261230T221200Z-register-0000000000000001</failure>
      <system-out>store/20261230T221200Z-register-0000000000000001&#xA;raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.night.failures" name="store: stale read" time="0.000">
      <failure message="1 of 1 run, since 2026-12-30&#xA;stale read of k0 on n2 at 0.027 s&#xA;repeat: raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s" type="INVALID">1 of 1 run, since 2026-12-30&#xA;stale read of k0 on n2 at 0.027 s&#xA;repeat: raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</failure>
    </testcase>
  </testsuite>
</testsuites>
