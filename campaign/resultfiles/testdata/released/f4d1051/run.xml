<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck.register.fake.23bd7aec" tests="34" failures="3" errors="0" skipped="21" time="1.838" timestamp="2027-01-03T01:13:32">
    <properties>
      <property name="seed" value="1"></property>
      <property name="run" value="20270103T011332Z-register-0000000000000001"></property>
      <property name="system" value="fake"></property>
      <property name="faults" value="partition-leader"></property>
      <property name="repeat" value="raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s"></property>
    </properties>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="linearizable reads and writes" time="0.000">
      <failure message="Stale read on n2. A read of k0 returned no value, although n1 had acknowledged the value 1 before the read began." type="invalid">Stale read on n2. A read of k0 returned no value, although n1 had acknowledged the value 1 before the read began.&#xA;Stale read on n2. A read of k0 returned no value, although n1 had acknowledged the value 1 before the read began.&#xA;The write of 1 ended at 0.014 s, and the read that missed it began at 0.030 s.&#xA;Later: A compare-and-set on n1 from 1 to 5 succeeded (0.041 s to 0.046 s).&#xA;Stale read on n1. A read of k4 returned no value, although n2 had acknowledged the value 21 before the read began.&#xA;The write of 21 ended at 0.272 s, and the read that missed it began at 0.339 s.&#xA;Later: A read on n3 returned 21 (1.791 s to 1.793 s).&#xA;The partition-leader fault on n1 was active from 0.140 s to 0.303 s.&#xA;Stale read on n2. A read of k1 returned 23, although n1 had acknowledged the newer value 35 before the read began.&#xA;The compare-and-set from 23 to 35 ended at 0.593 s, and the read that missed it began at 0.646 s.&#xA;Later: A read on n3 returned 35 (0.657 s to 0.664 s).&#xA;The partition-leader fault on n1 was active from 0.140 s to 0.303 s.&#xA;The partition-leader fault on n2 was active from 0.387 s to 0.657 s.&#xA;</failure>
      <system-out>247 operations on 19 keys; zones 19</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="versions count up with each write of a key" time="0.000">
      <failure message="Stale read on n2. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began." type="invalid">Stale read on n2. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began.&#xA;Stale read on n2. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began.&#xA;At 0.046 s, n1 acknowledged 5 as version 2.&#xA;In a read that began at 0.048 s, n2 returned 1 as version 1.&#xA;Stale read on n3. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began.&#xA;At 0.046 s, n1 acknowledged 5 as version 2.&#xA;In a read that began at 0.089 s, n3 returned 1 as version 1.&#xA;Stale read on n2. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began.&#xA;At 0.046 s, n1 acknowledged 5 as version 2.&#xA;In a read that began at 0.108 s, n2 returned 1 as version 1.&#xA;Stale read on n1. A read of k0 returned 5, although n2 had acknowledged the newer value 15 before the read began.&#xA;At 0.196 s, n2 acknowledged 15 as version 5.&#xA;In a read that began at 0.210 s, n1 returned 5 as version 2.&#xA;Stale read on n3. A read of k0 returned 5, although n2 had acknowledged the newer value 15 before the read began.&#xA;At 0.196 s, n2 acknowledged 15 as version 5.&#xA;In a read that began at 0.250 s, n3 returned 5 as version 2.&#xA;</failure>
      <system-out>checked 213 version numbers of 19 keys</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="the run tested what it set out to test" time="0.000">
      <system-out>247 operations succeeded, 2 faults injected</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="at most one leader per term" time="0.000">
      <system-out>3 terms with an observed leader</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="the term of a node never decreases" time="0.000"></testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="replicas that applied the same have the same state" time="0.000">
      <system-out>4 comparisons of state digests; 3 nodes reported a final digest</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="no node died by itself, panicked or raced" time="0.000">
      <system-out>0 exits, 3 logs read</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="available while a majority can talk" time="0.000">
      <system-out>checked for 100 % of the time, with a limit of 10.0 s</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="back to work after heal" time="0.000">
      <system-out>checked 19 keys and 3 nodes after the heal; the slowest responded in 0.785 s</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="as fast and reliable after heal as before" time="0.000">
      <system-out>compared 92 requests after heals</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="elections stop when faults do" time="0.000">
      <system-out>0 elections with no fault active</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="members change as requested, and only then" time="0.000">
      <system-out>0 changes, final membership checked on 3 nodes</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="nodes stop working when clients do" time="0.000">
      <skipped message="resource usage was not measured while the clients were idle" type="not observable">resource usage was not measured while the clients were idle&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a slow minority costs nothing" time="0.000">
      <skipped message="the check needs 200 successful operations without faults, but the run had 0" type="not observable">the check needs 200 successful operations without faults, but the run had 0&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a write takes one round trip to a majority" time="0.000">
      <skipped message="the number of network round trips per write was not measured; to measure it, inject network-slow on all nodes without jitter, and let the leader receive more writes" type="not observable">the number of network round trips per write was not measured; to measure it, inject network-slow on all nodes without jitter, and let the leader receive more writes&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="one leader and one vote of each node in a term" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a leader is elected by a majority, of nodes whose logs are no longer" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="the same entry has the same past in all logs" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a leader commits what a majority has on its disk" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a committed entry stays, and is the same on every node" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a follower commits what its leader has, and not before" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a new leader has all that was committed" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a leader only appends, and commits by entries of its own term" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="what a node acknowledges is on its disk, and stays there" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="members change step by step, and majorities overlap" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a snapshot stands for committed entries" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="replicas apply the same entries, to the same states" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a read asks a majority, or rests on a lease" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a leader that is heard is left alone" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="election timeouts are drawn at random" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a leader steps down when no majority answers, and not before" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a request of a session is carried out once" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="the log, executed again, gives every client&#39;s answer" time="0.000">
      <skipped message="the nodes print no trace" type="not observable">the nodes print no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="verdict" time="0.000">
      <failure message="Stale read on n2. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began." type="invalid">Stale read on n2. A read of k0 returned 1, although n1 had acknowledged the newer value 5 before the read began.</failure>
      <system-out>raftcheck replay store/20270103T011332Z-register-0000000000000001</system-out>
    </testcase>
  </testsuite>
</testsuites>
