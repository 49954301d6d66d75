<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck suite" tests="15" failures="8" errors="0" skipped="0" time="1560.000" timestamp="2026-12-18T01:30:00">
    <properties>
      <property name="file" value="nightly.yaml"></property>
      <property name="seed" value="4"></property>
    </properties>
    <testcase classname="raftcheck.nightly" name="store 2.1 register leader cut off" time="7.657">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <failure message="linearizability: 9 of 20 keys are not linearizable; stale read of k12; monotonic versions: lost update: 6, version went back: 23" type="INVALID">linearizability: 9 of 20 keys are not linearizable; stale read of k12; monotonic versions: lost update: 6, version went back: 23&#xA;first anomaly: stale read of k12 on n2 at 0.401 s&#xA;rerun: raftcheck test --seed 1 --nodes 5 --workload register --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s&#xA;directory: store/20261219T195951Z-register-0000000000000001</failure>
      <system-out>store/20261219T195951Z-register-0000000000000001&#xA;raftcheck test --seed 1 --nodes 5 --workload register --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 counter kills" time="2.524">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <system-out>store/20261219T195918Z-counter-0000000000000001&#xA;raftcheck test --seed 1 --nodes 5 --workload counter --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 bank leader cut off" time="3.590">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <failure message="transfers keep the sum of all accounts: wrong sum: 257; strict serializability: found G-single" type="INVALID">transfers keep the sum of all accounts: wrong sum: 257; strict serializability: found G-single&#xA;first anomaly: wrong sum on n1 at 0.203 s&#xA;rerun: raftcheck test --seed 1 --nodes 5 --workload bank --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s&#xA;directory: store/20261219T200006Z-bank-0000000000000001-2</failure>
      <system-out>store/20261219T200006Z-bank-0000000000000001-2&#xA;raftcheck test --seed 1 --nodes 5 --workload bank --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 register kills" time="3.822">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <system-out>store/20261219T195921Z-register-0000000000000001&#xA;raftcheck test --seed 1 --nodes 5 --workload register --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 counter leader cut off" time="4.301">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <system-out>store/20261219T195925Z-counter-0000000000000001&#xA;raftcheck test --seed 1 --nodes 5 --workload counter --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 bank kills" time="3.097">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <failure message="transfers keep the sum of all accounts: wrong sum: 291; strict serializability: found G-single" type="INVALID">transfers keep the sum of all accounts: wrong sum: 291; strict serializability: found G-single&#xA;first anomaly: wrong sum on n1 at 0.149 s&#xA;rerun: raftcheck test --seed 1 --nodes 5 --workload bank --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s&#xA;directory: store/20261219T200006Z-bank-0000000000000001</failure>
      <system-out>store/20261219T200006Z-bank-0000000000000001&#xA;raftcheck test --seed 1 --nodes 5 --workload bank --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 register leader cut off, run 2" time="7.653">
      <properties>
        <property name="seed" value="1849948409"></property>
      </properties>
      <failure message="linearizability: 5 of 20 keys are not linearizable; lost update of k9; monotonic versions: lost update: 3, version went back: 7" type="INVALID">linearizability: 5 of 20 keys are not linearizable; lost update of k9; monotonic versions: lost update: 3, version went back: 7&#xA;first anomaly: lost update of k9 on n2 at 0.385 s&#xA;rerun: raftcheck test --seed 1849948409 --nodes 5 --workload register --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s&#xA;directory: store/20261219T195951Z-register-000000006e43f8f9</failure>
      <system-out>store/20261219T195951Z-register-000000006e43f8f9&#xA;raftcheck test --seed 1849948409 --nodes 5 --workload register --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 counter kills, run 2" time="3.915">
      <properties>
        <property name="seed" value="1849948409"></property>
      </properties>
      <system-out>store/20261219T195930Z-counter-000000006e43f8f9&#xA;raftcheck test --seed 1849948409 --nodes 5 --workload counter --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 bank leader cut off, run 2" time="9.526">
      <properties>
        <property name="seed" value="1849948409"></property>
      </properties>
      <failure message="transfers keep the sum of all accounts: wrong sum: 230; strict serializability: found G-single" type="INVALID">transfers keep the sum of all accounts: wrong sum: 230; strict serializability: found G-single&#xA;first anomaly: wrong sum on n1 at 0.105 s&#xA;rerun: raftcheck test --seed 1849948409 --nodes 5 --workload bank --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s&#xA;directory: store/20261219T200010Z-bank-000000006e43f8f9</failure>
      <system-out>store/20261219T200010Z-bank-000000006e43f8f9&#xA;raftcheck test --seed 1849948409 --nodes 5 --workload bank --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 register kills, run 2" time="4.036">
      <properties>
        <property name="seed" value="1849948409"></property>
      </properties>
      <system-out>store/20261219T195934Z-register-000000006e43f8f9&#xA;raftcheck test --seed 1849948409 --nodes 5 --workload register --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 counter leader cut off, run 2" time="4.073">
      <properties>
        <property name="seed" value="1849948409"></property>
      </properties>
      <system-out>store/20261219T195939Z-counter-000000006e43f8f9&#xA;raftcheck test --seed 1849948409 --nodes 5 --workload counter --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly" name="store 2.1 bank kills, run 2" time="9.172">
      <properties>
        <property name="seed" value="1849948409"></property>
      </properties>
      <failure message="transfers keep the sum of all accounts: wrong sum: 250; strict serializability: found G-single" type="INVALID">transfers keep the sum of all accounts: wrong sum: 250; strict serializability: found G-single&#xA;first anomaly: wrong sum on n1 at 0.021 s&#xA;rerun: raftcheck test --seed 1849948409 --nodes 5 --workload bank --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s&#xA;directory: store/20261219T200010Z-bank-000000006e43f8f9-2</failure>
      <system-out>store/20261219T200010Z-bank-000000006e43f8f9-2&#xA;raftcheck test --seed 1849948409 --nodes 5 --workload bank --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
    <testcase classname="raftcheck.nightly.failures" name="store 2.1: torn transaction" time="0.000">
      <failure message="seen in 4 of 4 runs of the affected combinations; first seen on 2026-12-16&#xA;wrong sum on n1 at 0.021 s&#xA;rerun: raftcheck test --seed 1849948409 --nodes 5 --workload bank --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s" type="INVALID">seen in 4 of 4 runs of the affected combinations; first seen on 2026-12-16&#xA;wrong sum on n1 at 0.021 s&#xA;rerun: raftcheck test --seed 1849948409 --nodes 5 --workload bank --faults kill,partition-halves --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</failure>
    </testcase>
    <testcase classname="raftcheck.nightly.failures" name="store 2.1: lost update" time="0.000">
      <failure message="seen in 2 of 2 runs of the affected combinations; first seen on 2026-12-14&#xA;conflicting cas of k0 on n2 at 0.401 s&#xA;rerun: raftcheck test --seed 1 --nodes 5 --workload register --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s" type="INVALID">seen in 2 of 2 runs of the affected combinations; first seen on 2026-12-14&#xA;conflicting cas of k0 on n2 at 0.401 s&#xA;rerun: raftcheck test --seed 1 --nodes 5 --workload register --faults partition-leader,pause --time-limit 2s --rate 1000 --load readers=each --concurrency 2n --fault-interval 500ms --fault-duration 250ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</failure>
    </testcase>
    <testcase classname="raftcheck.nightly.failures" name="store 2.1: stale read" time="0.000">
      <system-out>absent from 2 runs; last seen on 2026-12-16&#xA;stale read of k12 on n2 at 0.401 s</system-out>
    </testcase>
  </testsuite>
</testsuites>
