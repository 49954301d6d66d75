<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck.register.fake.23bd7aec" tests="31" failures="3" errors="0" skipped="21" time="1.191" timestamp="2026-12-30T22:12:01">
    <properties>
      <property name="seed" value="1"></property>
      <property name="run" value="20261230T221200Z-register-0000000000000001"></property>
      <property name="system" value="fake"></property>
      <property name="faults" value="partition-leader"></property>
      <property name="repeat" value="raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s"></property>
    </properties>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="linearizable reads and writes" time="0.000">
      <failure message="2 of 2 keys are not linearizable; stale read of k0" type="invalid">2 of 2 keys are not linearizable; stale read of k0&#xA;stale read of k0 on n2: The write of 1 by process 0 at n1 was acknowledged (from 0.009546 to 0.009578 s). Process 7 at n2 read absent from 0.027404 to 0.027521 s. 1 had been written at 0.01 s, yet process 7 read absent at 0.03 s.&#xA;stale read of k1 on n3: The write of 4 by process 3 at n1 was acknowledged (from 0.040848 to 0.041422 s). The write of 9 by process 0 at n1 was acknowledged (from 0.083760 to 0.083771 s). Process 8 at n3 read 4 from 0.091302 to 0.091330 s. 9 had replaced 4 at 0.084 s, yet process 8 read 4 at 0.091 s.&#xA;</failure>
      <system-out>113 operations on 2 keys; zones 2</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="versions count up with each write of a key" time="0.000">
      <failure message="version went back: 30" type="invalid">version went back: 30&#xA;k0 on n3: version went back: Of k0, process 1 on n2 writes 20 in version 6 (from 0.223306 to 0.223315 s), and process 2 on n3 reads 18 in version 5 (from 0.232603 to 0.232616 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 1 on n2 writes 20 in version 6 (from 0.223306 to 0.223315 s), and process 8 on n3 reads 18 in version 5 (from 0.316651 to 0.316700 s): the second began when the first had ended.&#xA;k0 on n1: version went back: Of k0, process 1 on n2 writes 20 in version 6 (from 0.223306 to 0.223315 s), and process 0 on n1 reads 18 in version 5 (from 0.383692 to 0.383736 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 5 on n1 writes 55 in version 15 (from 1.031333 to 1.031341 s), and process 8 on n3 reads 20 in version 6 (from 1.036898 to 1.036909 s): the second began when the first had ended.&#xA;k0 on n2: version went back: Of k0, process 4 on n1 writes 62 in version 18 (from 1.167592 to 1.167645 s), and process 1 on n2 reads 60 in version 17 (from 1.167757 to 1.167759 s): the second began when the first had ended.&#xA;</failure>
      <system-out>110 versions returned for 2 keys</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="the run tested what it set out to test" time="0.000">
      <system-out>113 operations succeeded, 2 faults were in force</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="at most one leader per term" time="0.000">
      <system-out>3 terms with a leader seen</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="replicas that applied the same have the same state" time="0.000">
      <system-out>5 comparisons of digests, 3 nodes at the end</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="no node died by itself, panicked or raced" time="0.000">
      <system-out>0 exits, 3 logs read</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="available while a majority can talk" time="0.000">
      <system-out>the longest time without success was 0.063 s, at 1.063 s</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="back to work after heal" time="0.000">
      <system-out>2 keys and 3 nodes; the last answered 0.020 s after the heal</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="members change as requested, and only then" time="0.000">
      <system-out>0 changes, the voters of 3 nodes at the end</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="nodes stop working when clients do" time="0.000">
      <skipped message="no node was measured while no client worked" type="not observable">no node was measured while no client worked&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a slow minority costs nothing" time="0.000">
      <skipped message="it takes 200 operations in quiet times, and as many while nothing but a minority of followers was slow, paused or gone; there were 0 and 0" type="not observable">it takes 200 operations in quiet times, and as many while nothing but a minority of followers was slow, paused or gone; there were 0 and 0&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a write takes one round trip to a majority" time="0.000">
      <skipped message="no plan delayed every link by a known time (network-slow on all nodes, with a delay and no jitter) while enough was written at the leader" type="not observable">no plan delayed every link by a known time (network-slow on all nodes, with a delay and no jitter) while enough was written at the leader&#xA;</skipped>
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
      <failure message="linearizability: 2 of 2 keys are not linearizable; stale read of k0; versions: version went back: 30" type="invalid">linearizability: 2 of 2 keys are not linearizable; stale read of k0; versions: version went back: 30</failure>
      <system-out>raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
  </testsuite>
</testsuites>
