<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="3" failures="0" errors="1" time="2.140">
  <testsuite name="platform" hostname="platform" timestamp="2026-07-01T09:30:00" time="2.140" tests="1" failures="0" errors="1" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
    </properties>
    <testcase classname="carbonio.run" name="run.checked" time="0.000">
      <error type="run.checked" message="nothing was checked: no Kafka on this node">nothing was checked: no Kafka on this node</error>
    </testcase>
  </testsuite>
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="2" failures="0" errors="0" skipped="2">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.kafka" name="kafka.brokers" time="0.012">
      <skipped type="kafka.brokers" message="no Kafka on this node">no Kafka on this node</skipped>
    </testcase>
    <testcase classname="carbonio.kafka" name="kafka.quorum" time="0.012">
      <skipped type="kafka.quorum" message="no Kafka on this node">no Kafka on this node</skipped>
    </testcase>
  </testsuite>
</testsuites>
