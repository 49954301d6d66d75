<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck.register.raftkv" tests="5" failures="2" errors="0" skipped="1" time="2.001" timestamp="2026-11-21T07:15:00">
    <properties>
      <property name="seed" value="1234"></property>
      <property name="run" value="20261121T071500Z-register-00000000000004d2"></property>
      <property name="system" value="raftkv"></property>
      <property name="faults" value="partition-leader,kill,pause"></property>
      <property name="image" value="raftcheck-node:0123456789ab"></property>
      <property name="repeat" value="raftcheck test --seed 1234 --faults partition-leader,kill,pause"></property>
    </properties>
    <testcase classname="raftcheck.register.raftkv" name="linearizable reads and writes" time="0.000">
      <failure message="Stale read on n1. A read of k3 returned 77001, although n2 had acknowledged the newer value 77002." type="invalid">Stale read on n1. A read of k3 returned 77001, although n2 had acknowledged the newer value 77002.&#xA;Stale read on n1. A read of k3 returned 77001, although n2 had acknowledged the newer value 77002.&#xA;A read that begins after a write has ended must see it, or a later one.&#xA;</failure>
      <system-out>203 operations on 5 keys; porcupine</system-out>
    </testcase>
    <testcase classname="raftcheck.register.raftkv" name="back to work after heal" time="0.000">
      <system-out>0.21 s at the most, 10 s allowed</system-out>
    </testcase>
    <testcase classname="raftcheck.register.raftkv" name="the run tested what it set out to" time="0.000">
      <system-out>2 functions, 2 faults</system-out>
    </testcase>
    <testcase classname="raftcheck.register.raftkv" name="at most one leader per term" time="0.000">
      <skipped message="the system offers no trace" type="not observable">the system offers no trace&#xA;</skipped>
    </testcase>
    <testcase classname="raftcheck.register.raftkv" name="verdict" time="0.000">
      <failure message="Stale read on n1. A read of k3 returned 77001, although n2 had acknowledged the newer value 77002." type="invalid">Stale read on n1. A read of k3 returned 77001, although n2 had acknowledged the newer value 77002.</failure>
      <system-out>raftcheck test --seed 1234 --faults partition-leader,kill,pause</system-out>
    </testcase>
  </testsuite>
</testsuites>
