<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck suite" tests="1" failures="1" errors="0" skipped="0" time="1.220" timestamp="2026-12-30T22:12:00">
    <properties>
      <property name="file" value="night.yaml"></property>
      <property name="seed" value="4013068692"></property>
    </properties>
    <testcase classname="raftcheck.suite" name="store register leader cut off" time="1.218">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <failure message="linearizability: 2 of 2 keys are not linearizable; stale read of k0; monotonic versions: version went back: 30" type="INVALID">linearizability: 2 of 2 keys are not linearizable; stale read of k0; monotonic versions: version went back: 30&#xA;first anomaly: stale read of k0 on n2 at 0.032 s&#xA;repeat: raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s&#xA;kept in: store/20261230T221200Z-register-0000000000000001</failure>
      <system-out>store/20261230T221200Z-register-0000000000000001&#xA;raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
  </testsuite>
</testsuites>
