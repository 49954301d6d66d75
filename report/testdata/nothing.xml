<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raftcheck.run" tests="1" failures="0" errors="1" skipped="0" time="0.000">
    <properties>
      <property name="seed" value="0"></property>
    </properties>
    <testcase classname="raftcheck.run" name="verdict" time="0.000">
      <error message="unknown" type="unknown">unknown</error>
    </testcase>
  </testsuite>
</testsuites>
