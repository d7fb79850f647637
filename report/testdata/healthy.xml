<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="142" failures="0" errors="0" time="2.140">
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="142" failures="0" errors="0" skipped="2">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 6]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 7]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 8]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.inventory" name="inventory.groups[target 9]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 6]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 7]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 8]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 9]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 10]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 11]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 12]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 13]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 14]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 15]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 16]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 17]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 18]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[target 19]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 6]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 7]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 8]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 9]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 10]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 11]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.os[target 12]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 6]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 7]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 8]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 9]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 10]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 11]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 12]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 13]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 14]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 15]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 16]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 17]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 18]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 19]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 20]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 21]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 22]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 23]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 24]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 25]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 26]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 27]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[target 28]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 6]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 7]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 8]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 9]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 10]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 11]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 12]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 13]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[target 14]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 6]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 7]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 8]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 9]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 10]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 11]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 12]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 13]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 14]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 15]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 16]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 17]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 18]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 19]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 20]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 21]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 22]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 23]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 24]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 25]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 26]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 27]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 28]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 29]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 30]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 31]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 32]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 33]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 34]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 35]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 36]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 37]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 38]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 39]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 40]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 41]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[target 42]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.offset[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.offset[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.offset[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.offset[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.offset[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.offset[target 6]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.storage" name="storage.space[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.storage" name="storage.space[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.storage" name="storage.space[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.repository" name="repository.file[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.repository" name="repository.file[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.repository" name="repository.file[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.repository" name="repository.file[target 4]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.repository" name="repository.file[target 5]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.repository" name="repository.file[target 6]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.repository" name="repository.file[target 7]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.system" name="system.rhel-repositories" time="0.012">
      <skipped type="system.rhel-repositories" message="not RHEL">not RHEL</skipped>
    </testcase>
    <testcase classname="carbonio.storage" name="storage.opt-mount" time="0.012">
      <skipped type="storage.opt-mount" message="no such component on this node">no such component on this node</skipped>
    </testcase>
  </testsuite>
</testsuites>
