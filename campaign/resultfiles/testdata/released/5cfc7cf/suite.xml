<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck suite" tests="1" failures="1" errors="0" skipped="0" time="1.427" timestamp="2026-12-30T22:11:59">
    <properties>
      <property name="file" value="night.yaml"></property>
      <property name="seed" value="3831197681"></property>
    </properties>
    <testcase classname="raftcheck.suite" name="store register leader cut off seed 1" time="1.408">
      <failure message="linearizable reads and writes: 2 of 2 keys are not linearizable; stale read of k1; versions count up with each write of a key: version went back: 17" type="INVALID">stale read of k1 on n1 at 0.269 s</failure>
      <system-out>store/20261230T221159Z-register-0000000000000001&#xA;raftcheck test --seed 1 --nodes 3 --runtime fake --faults partition-leader --time-limit 1s --rate 100 --load keys=2 --fault-interval 250ms --fault-duration 200ms</system-out>
    </testcase>
  </testsuite>
</testsuites>
