<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck suite" tests="2" failures="2" errors="0" skipped="0" time="2.214" timestamp="2027-01-03T01:13:32">
    <properties>
      <property name="file" value="night.yaml"></property>
      <property name="seed" value="3344971177"></property>
    </properties>
    <testcase classname="raftcheck.night" name="store register leader cut off" time="2.133">
      <properties>
        <property name="seed" value="1"></property>
      </properties>
      <failure message="Stale read on n2. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began." type="INVALID">Stale read on n2. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began.&#xA;first anomaly: stale read of k0 on n2 at 0.030 s&#xA;replay: raftcheck replay store/20270103T011332Z-register-0000000000000001&#xA;directory: store/20270103T011332Z-register-0000000000000001</failure>
      <system-out>store/20270103T011332Z-register-0000000000000001&#xA;raftcheck replay store/20270103T011332Z-register-0000000000000001</system-out>
    </testcase>
    <testcase classname="raftcheck.night.failures" name="store: stale read" time="0.000">
      <failure message="seen in 1 of 1 run of the affected combinations; first seen on 2027-01-03&#xA;Stale read on n2. A read of k0 returned no value, although n1 had acknowledged the value 1 before the read began.&#xA;stale read of k0 on n2 at 0.030 s&#xA;replay: raftcheck replay store/20270103T011332Z-register-0000000000000001 --failure &#39;stale read&#39;" type="INVALID">seen in 1 of 1 run of the affected combinations; first seen on 2027-01-03&#xA;Stale read on n2. A read of k0 returned no value, although n1 had acknowledged the value 1 before the read began.&#xA;stale read of k0 on n2 at 0.030 s&#xA;replay: raftcheck replay store/20270103T011332Z-register-0000000000000001 --failure &#39;stale read&#39;</failure>
    </testcase>
  </testsuite>
</testsuites>
