<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="10" failures="4" errors="0" time="2.140">
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="10" failures="4" errors="0" skipped="1">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.network" name="network.ping[svc2.example.com]" time="0.012">
      <failure type="network.ping" message="svc2.example.com does not respond">svc2.example.com does not respond
seen from: svc1.example.com
fix: # on svc2.example.com
ip -br addr; ip route
stopped: kafka.quorum: the quorum is lost
stopped: kafka.transactions: transactions cannot be committed
blocks: kafka.brokers
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.kafka" name="kafka.quorum[kafka]" time="0.012">
      <failure type="kafka.quorum" message="the quorum is lost">the quorum is lost
seen from: svc1.example.com
cause: network.ping svc2.example.com
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.kafka" name="kafka.transactions[kafka]" time="0.012">
      <failure type="kafka.transactions" message="transactions cannot be committed">transactions cannot be committed
seen from: svc1.example.com
cause: network.ping svc2.example.com
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.mesh" name="mesh.leader[mesh]" time="0.012">
      <failure type="mesh.leader" message="the mesh has no leader">the mesh has no leader
seen from: svc1.example.com
fix: systemctl restart service-discover
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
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
    <testcase classname="carbonio.kafka" name="kafka.brokers[svc2.example.com]" time="0.012">
      <skipped type="kafka.brokers" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
  </testsuite>
</testsuites>
