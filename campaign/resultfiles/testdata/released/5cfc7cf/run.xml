<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck.register" tests="23" failures="3" errors="0" skipped="14" time="1.034" timestamp="2026-12-30T22:11:59">
    <properties>
      <property name="seed" value="1"></property>
      <property name="run" value="20261230T221159Z-register-0000000000000001"></property>
      <property name="system" value="fake"></property>
      <property name="faults" value="partition-leader"></property>
      <property name="repeat" value="raftcheck test --seed 1 --nodes 3 --runtime fake --faults partition-leader --time-limit 1s --rate 100 --load keys=2 --fault-interval 250ms --fault-duration 200ms"></property>
    </properties>
    <testcase classname="raftcheck.register" name="linearizable reads and writes" time="0.000">
      <failure message="2 of 2 keys are not linearizable; stale read of k1" type="invalid">stale read of k1 on n1: The write of 9 by process 5 at n1 was acknowledged (from 0.106027 to 0.106046 s). The cas from 9 to 10 by process 1 at n2 was acknowledged (from 0.161342 to 0.161396 s). Process 0 at n1 read 9 from 0.268729 to 0.268742 s. What process 0 got from n1, 9, was out of date before it asked. A partition-leader on n1 was in force from 0.127303 s and was healed at 0.290436 s.&#xA;stale read of k0 on n3: The write of 38 by process 3 at n1 was acknowledged (from 0.726212 to 0.726224 s). The cas from 38 to 44 by process 0 at n1 was acknowledged (from 0.863552 to 0.863666 s). Process 2 at n3 read 38 from 0.920100 to 0.920124 s. What process 2 got from n3, 38, was out of date before it asked. A partition-leader on n1 was in force from 0.127303 s and was healed at 0.290436 s. A partition-leader on n2 was in force from 0.376707 s and was healed at 0.523234 s.&#xA;</failure>
      <system-out>71 operations on 2 keys; zones 2</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="versions count up with each write of a key" time="0.000">
      <failure message="version went back: 17" type="invalid">k1 on n1: version went back: Of k1, process 1 on n2 writes 10 in version 4 (from 0.161342 to 0.161396 s), and process 0 on n1 reads 9 in version 3 (from 0.268729 to 0.268742 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 3 on n2 writes 19 in version 6 (from 0.256260 to 0.256271 s), and process 2 on n3 reads 15 in version 5 (from 0.315682 to 0.315697 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 3 on n1 writes 38 in version 11 (from 0.726212 to 0.726224 s), and process 2 on n3 reads 23 in version 8 (from 0.745383 to 0.745408 s): the second began when the first had ended.&#xA;k0 on n2: version went back: Of k0, process 3 on n1 writes 38 in version 11 (from 0.726212 to 0.726224 s), and process 4 on n2 reads 23 in version 8 (from 0.796478 to 0.796500 s): the second began when the first had ended.&#xA;k0 on n3: version went back: Of k0, process 0 on n1 writes 44 in version 13 (from 0.863552 to 0.863666 s), and process 2 on n3 reads 38 in version 11 (from 0.920100 to 0.920124 s): the second began when the first had ended.&#xA;</failure>
      <system-out>68 versions told in answers about 2 keys</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="the run tested what it set out to test" time="0.000">
      <system-out>71 operations succeeded, 2 faults were in force</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="at most one leader per term" time="0.000">
      <system-out>3 terms with a leader seen</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="replicas that applied the same have the same state" time="0.000">
      <system-out>5 comparisons of digests, 3 nodes at the end</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="no node died by itself, panicked or raced" time="0.000">
      <system-out>0 exits, 3 logs read</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="available while a majority can talk" time="0.000">
      <system-out>the longest time without success was 0.034 s, at 0.412 s</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="back to work after heal" time="0.000">
      <system-out>2 keys and 3 nodes; the last answered 0.000 s after the heal</system-out>
    </testcase>
    <testcase classname="raftcheck.register" name="one leader and one vote of each node in a term" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a leader is elected by a majority, of nodes whose logs are no longer" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="the same entry has the same past in all logs" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a leader commits what a majority has on its disk" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a committed entry stays, and is the same on every node" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a follower commits what its leader has, and not before" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a new leader has all that was committed" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a leader only appends, and commits by entries of its own term" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="what a node acknowledges is on its disk, and stays there" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="members change step by step, and majorities overlap" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a snapshot stands for committed entries" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="replicas apply the same entries, to the same states" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="a request of a session is carried out once" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="the log, executed again, gives every client&#39;s answer" time="0.000">
      <skipped message="the nodes tell no trace" type="not observable"></skipped>
    </testcase>
    <testcase classname="raftcheck.register" name="verdict" time="0.000">
      <failure message="linearizability: 2 of 2 keys are not linearizable; stale read of k1; versions: version went back: 17" type="invalid"></failure>
      <system-out>raftcheck test --seed 1 --nodes 3 --runtime fake --faults partition-leader --time-limit 1s --rate 100 --load keys=2 --fault-interval 250ms --fault-duration 200ms</system-out>
    </testcase>
  </testsuite>
</testsuites>
