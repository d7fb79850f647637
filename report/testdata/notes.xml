<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="6" failures="0" errors="1" time="2.140">
  <testsuite name="platform" hostname="platform" timestamp="2026-07-01T09:30:00" time="2.140" tests="6" failures="0" errors="1" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
    </properties>
    <testcase classname="carbonio.hosts" name="hosts.nodes" time="0.012">
      <error type="hosts.nodes" message="not checked because the observations of svc2.example.com are not whole">not checked because the observations of svc2.example.com are not whole
seen from: svc2.example.com
</error>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.syntax[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.syntax[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.syntax[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.syntax[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.syntax[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
  </testsuite>
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="svc2.example.com" hostname="svc2.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="25.9"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="svc3.example.com" hostname="svc3.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
</testsuites>
