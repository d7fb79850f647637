<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="9" failures="0" errors="4" time="2.140">
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="9" failures="0" errors="4" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.network" name="network.ping[svc1.example.com]" time="0.012">
      <error type="network.ping" message="not checked because not looked at: interrupted">not checked because not looked at: interrupted
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[svc2.example.com]" time="0.012">
      <error type="network.ping" message="not checked because not looked at: interrupted">not checked because not looked at: interrupted
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[svc3.example.com]" time="0.012">
      <error type="network.ping" message="not checked because not looked at: interrupted">not checked because not looked at: interrupted
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[mbox1.example.com]" time="0.012">
      <error type="network.ping" message="not checked because not looked at: interrupted">not checked because not looked at: interrupted
seen from: svc1.example.com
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
</testsuites>
