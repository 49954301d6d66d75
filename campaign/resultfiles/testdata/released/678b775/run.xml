<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck.register" tests="30" failures="3" errors="0" skipped="21" time="1.028" timestamp="2026-12-30T22:12:00">
    <properties>
      <property name="seed" value="1"></property>
      <property name="run" value="20261230T221200Z-register-0000000000000001"></property>
      <property name="system" value="fake"></property>
      <property name="faults" value="partition-leader"></property>
      <property name="repeat" value="raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s"></property>
    </properties>
    <testcase classname="raftcheck.register" name="linearizable reads and writes" time="0.000">
      <failure message="2 of 2 keys are not linearizable; stale read of k0" type="invalid">2 of 2 keys are not linearizable; stale read of k0&#xA;stale read of k0 on n2: The write of 1 by process 0 at n1 was acknowledged (from 0.001052 to 0.001108 s). Process 7 at n2 read absent from 0.031500 to 0.031530 s. 1 had been written at 0.00 s; process 7 read absent all the same at 0.03 s.&#xA;stale read of k1 on n1: The write of 26 by process 5 at n2 was acknowledged (from 0.364246 to 0.364253 s). The cas from 26 to 27 by process 4 at n2 was acknowledged (from 0.366856 to 0.366873 s). Process 0 at n1 read 26 from 0.374157 to 0.374170 s. A partition-leader on n1 was in force from 0.132271 s and was healed at 0.291329 s. 27 had replaced 26 at 0.367 s; process 0 read 26 all the same at 0.374 s.&#xA;</failure>
      <system-out>94 operations on 2 keys; zones 2</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="versions count up with each write of a key" time="0.000">
      <failure message="version went back: 30" type="invalid">version went back: 30&#xA;k0 on n3: version went back: Of k0, process 0 on n1 writes 8 in version 3 (from 0.078231 to 0.078245 s), and process 8 on n3 reads 1 in version 1 (from 0.090362 to 0.090398 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 3 on n2 writes 20 in version 6 (from 0.223251 to 0.223259 s), and process 2 on n3 reads 14 in version 5 (from 0.232432 to 0.232448 s): the second began when the first had ended.&#xA;k0 on n1: version went back: Of k0, process 3 on n2 writes 20 in version 6 (from 0.223251 to 0.223259 s), and process 0 on n1 reads 14 in version 5 (from 0.274563 to 0.274568 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 3 on n2 writes 20 in version 6 (from 0.223251 to 0.223259 s), and process 2 on n3 reads 14 in version 5 (from 0.316889 to 0.316901 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 3 on n2 writes 20 in version 6 (from 0.223251 to 0.223259 s), and process 8 on n3 reads 14 in version 5 (from 0.328206 to 0.328252 s): the second began when the first had ended.&#xA;</failure>
      <system-out>91 versions told in answers about 2 keys</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="the run tested what it set out to test" time="0.000">
      <system-out>93 operations succeeded, 2 faults were in force</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="at most one leader per term" time="0.000">
      <system-out>3 terms with a leader seen</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="replicas that applied the same have the same state" time="0.000">
      <system-out>6 comparisons of digests, 3 nodes at the end</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="no node died by itself, panicked or raced" time="0.000">
      <system-out>0 exits, 3 logs read</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="available while a majority can talk" time="0.000">
      <system-out>the longest time without success was 0.039 s, at 0.178 s</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="back to work after heal" time="0.000">
      <system-out>2 keys and 3 nodes; the last answered 0.000 s after the heal</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="changes of members come about, and are in force when reported done" time="0.000">
      <skipped message="no change of members was reported done" type="not observable">no change of members was reported done&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a slow minority costs nothing" time="0.000">
      <skipped message="it takes 200 operations in quiet times, and as many while nothing but a minority of followers was slow, paused or gone; there were 0 and 0" type="not observable">it takes 200 operations in quiet times, and as many while nothing but a minority of followers was slow, paused or gone; there were 0 and 0&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a write takes one round trip to a majority" time="0.000">
      <skipped message="no plan delayed every link by a known time (network-slow on all nodes, with a delay and no jitter) while enough was written at the leader" type="not observable">no plan delayed every link by a known time (network-slow on all nodes, with a delay and no jitter) while enough was written at the leader&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="one leader and one vote of each node in a term" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a leader is elected by a majority, of nodes whose logs are no longer" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="the same entry has the same past in all logs" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a leader commits what a majority has on its disk" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a committed entry stays, and is the same on every node" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a follower commits what its leader has, and not before" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a new leader has all that was committed" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a leader only appends, and commits by entries of its own term" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="what a node acknowledges is on its disk, and stays there" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="members change step by step, and majorities overlap" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a snapshot stands for committed entries" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="replicas apply the same entries, to the same states" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a read asks a majority, or rests on a lease" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a leader that is heard is left alone" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="election timeouts are drawn at random" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a leader steps down when no majority answers, and not before" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a request of a session is carried out once" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="the log, executed again, gives every client&#39;s answer" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable">the nodes tell no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="verdict" time="0.000">
      <failure message="linearizability: 2 of 2 keys are not linearizable; stale read of k0; versions: version went back: 30" type="invalid">linearizability: 2 of 2 keys are not linearizable; stale read of k0; versions: version went back: 30</failure>
      <system-out>raftcheck test --seed 1 --nodes 3 --workload register --faults partition-leader --time-limit 1s --rate 100 --load keys=2,readers=each --concurrency 2n --fault-interval 250ms --fault-duration 200ms --system raftkv --max-concurrent-faults 1 --on-events 0 --runtime fake --quiet-time 1.5s</system-out>
    </testcase>
  </testsuite>
</testsuites>
