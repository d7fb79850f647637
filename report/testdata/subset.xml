<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="2" failures="0" errors="0" time="2.140">
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="2" failures="0" errors="0" skipped="1">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.directory" name="directory.csn[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.directory" name="directory.canary" time="0.012">
      <skipped type="directory.canary" message="not configured: --canary">not configured: --canary</skipped>
    </testcase>
  </testsuite>
</testsuites>
