<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck.register.fake.23bd7aec" tests="31" failures="3" errors="0" skipped="21" time="1.094" timestamp="2026-12-31T03:21:54">
    <properties>
      <property name="seed" value="1"></property>
      <property name="run" value="20261231T032154Z-register-0000000000000001"></property>
      <property name="system" value="fake"></property>
      <property name="faults" value="partition-leader"></property>
      <property name="repeat" value="raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s"></property>
    </properties>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="linearizable reads and writes" time="0.000">
      <failure message="3 of 10 keys are not linearizable; stale read of k0" type="invalid">3 of 10 keys are not linearizable; stale read of k0&#xA;stale read of k0 on n2: The write of 1 by process 0 at n1 was acknowledged (from 0.008878 to 0.009104 s). Process 7 at n2 read absent from 0.030339 to 0.030996 s. 1 had been written at 0.01 s, yet process 7 read absent at 0.03 s.&#xA;stale read of k1 on n3: The write of 8 by process 0 at n1 was acknowledged (from 0.078694 to 0.080127 s). Process 8 at n3 read absent from 0.089099 to 0.090259 s. 8 had been written at 0.08 s, yet process 8 read absent at 0.09 s.&#xA;stale read of k4 on n1: The write of 22 by process 1 at n2 was acknowledged (from 0.268780 to 0.270968 s). Process 6 at n1 read absent from 0.333491 to 0.334794 s. A partition-leader on n1 was in force from 0.136460 s and was healed at 0.298497 s. 22 had been written at 0.27 s, yet process 6 read absent at 0.33 s.&#xA;</failure>
      <system-out>141 operations on 10 keys; zones 10</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="versions count up with each write of a key" time="0.000">
      <failure message="version went back: 27" type="invalid">version went back: 27&#xA;k0 on n2: version went back: Of k0, process 3 on n1 writes 5 in version 2 (from 0.040601 to 0.041954 s), and process 1 on n2 reads 1 in version 1 (from 0.050929 to 0.053143 s): the second began when the first had ended.&#xA;k0 on n1: version went back: Of k0, process 1 on n2 writes 12 in version 5 (from 0.157802 to 0.160052 s), and process 0 on n1 reads 5 in version 2 (from 0.167265 to 0.169476 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 1 on n2 writes 12 in version 5 (from 0.157802 to 0.160052 s), and process 8 on n3 reads 5 in version 2 (from 0.170598 to 0.172809 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 1 on n2 writes 12 in version 5 (from 0.157802 to 0.160052 s), and process 2 on n3 reads 5 in version 2 (from 0.176167 to 0.178385 s): the second began when the first had ended.&#xA;k0 on n1: version went back: Of k0, process 1 on n2 writes 12 in version 5 (from 0.157802 to 0.160052 s), and process 6 on n1 reads 5 in version 2 (from 0.204699 to 0.205881 s): the second began when the first had ended.&#xA;</failure>
      <system-out>checked 127 version numbers of 10 keys</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="the run tested what it set out to test" time="0.000">
      <system-out>141 operations succeeded, 2 faults injected</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="at most one leader per term" time="0.000">
      <system-out>3 terms with an observed leader</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="replicas that applied the same have the same state" time="0.000">
      <system-out>5 comparisons of state digests; 3 nodes reported a final digest</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="no node died by itself, panicked or raced" time="0.000">
      <system-out>0 exits, 3 logs read</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="available while a majority can talk" time="0.000">
      <system-out>longest outage: 0.022 s, at 0.223 s</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="back to work after heal" time="0.000">
      <system-out>checked 10 keys and 3 nodes after the heal; the slowest responded in 0.051 s</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="members change as requested, and only then" time="0.000">
      <system-out>0 changes, final membership checked on 3 nodes</system-out>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="nodes stop working when clients do" time="0.000">
      <skipped message="no node was measured while the clients were idle" type="not observable">no node was measured while the clients were idle&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a slow minority costs nothing" time="0.000">
      <skipped message="the check needs 200 successful operations without faults, but the run had 0" type="not observable">the check needs 200 successful operations without faults, but the run had 0&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.fake.23bd7aec" name="a write takes one round trip to a majority" time="0.000">
      <skipped message="needs a plan that delays every link by a known time (network-slow on all nodes, with a delay and no jitter), and enough writes at the leader" type="not observable">needs a plan that delays every link by a known time (network-slow on all nodes, with a delay and no jitter), and enough writes at the leader&#xA;</skipped>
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
      <failure message="linearizability: 3 of 10 keys are not linearizable; stale read of k0; versions: version went back: 27" type="invalid">linearizability: 3 of 10 keys are not linearizable; stale read of k0; versions: version went back: 27</failure>
      <system-out>raftcheck replay store/20261231T032154Z-register-0000000000000001</system-out>
    </testcase>
  </testsuite>
</testsuites>
