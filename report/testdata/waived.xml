<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="10" failures="0" errors="0" time="2.140">
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="10" failures="0" errors="0" skipped="4">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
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
    <testcase classname="carbonio.system" name="system.ports[25/tcp]" time="0.012">
      <system-out>warning: the waiver for this check expires on 2027-01-31
seen from: svc1.example.com
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.mtu[svc3.example.com]" time="0.012">
      <skipped type="network.mtu" message="waived until 2027-01-31: the relay moves &lt;soon&gt; | in January">waived until 2027-01-31: the relay moves &lt;soon&gt; | in January
warn: the path MTU is 1400
seen from: svc1.example.com
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[svc2.example.com]" time="0.012">
      <skipped type="network.ping" message="maintenance of svc2.example.com until 2026-07-01T22:00+02:00: security updates">maintenance of svc2.example.com until 2026-07-01T22:00+02:00: security updates
fail: svc2.example.com does not respond
seen from: svc1.example.com
blocks: kafka.brokers
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</skipped>
    </testcase>
    <testcase classname="carbonio.kafka" name="kafka.brokers[svc2.example.com]" time="0.012">
      <skipped type="kafka.brokers" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[svc2.example.com]" time="0.012">
      <skipped type="dns.forward" message="maintenance of svc2.example.com until 2026-07-01T22:00+02:00: security updates">maintenance of svc2.example.com until 2026-07-01T22:00+02:00: security updates
unknown: not checked because no answer
seen from: svc1.example.com
</skipped>
    </testcase>
  </testsuite>
</testsuites>
