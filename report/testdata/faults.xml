<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="111" failures="20" errors="1" time="2.140">
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="110" failures="20" errors="1" skipped="12">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.hosts" name="hosts.syntax[/etc/hosts:4]" time="0.012">
      <failure type="hosts.syntax" message="the name stands before the address: the system skips the line">the name stands before the address: the system skips the line
seen from: svc1.example.com
seen: svc1.example.com 172.16.0.11
want: 172.16.0.11 svc1.example.com svc1
fix: sed -i &#39;4s/.*/172.16.0.11 svc1.example.com svc1/&#39; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[svc2.example.com]" time="0.012">
      <failure type="hosts.nodes" message="svc2.example.com is not in /etc/hosts">svc2.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS svc2.example.com svc2
fix: echo &#39;ADDRESS svc2.example.com svc2&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[svc3.example.com]" time="0.012">
      <failure type="hosts.nodes" message="svc3.example.com is not in /etc/hosts">svc3.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS svc3.example.com svc3
fix: echo &#39;ADDRESS svc3.example.com svc3&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[mbox1.example.com]" time="0.012">
      <failure type="hosts.nodes" message="mbox1.example.com is not in /etc/hosts">mbox1.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS mbox1.example.com mbox1
fix: echo &#39;ADDRESS mbox1.example.com mbox1&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[mbox2.example.com]" time="0.012">
      <failure type="hosts.nodes" message="mbox2.example.com is not in /etc/hosts">mbox2.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS mbox2.example.com mbox2
fix: echo &#39;ADDRESS mbox2.example.com mbox2&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[mta1.example.com]" time="0.012">
      <failure type="hosts.nodes" message="mta1.example.com is not in /etc/hosts">mta1.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS mta1.example.com mta1
fix: echo &#39;ADDRESS mta1.example.com mta1&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[mta2.example.com]" time="0.012">
      <failure type="hosts.nodes" message="mta2.example.com is not in /etc/hosts">mta2.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS mta2.example.com mta2
fix: echo &#39;ADDRESS mta2.example.com mta2&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[proxy1.example.com]" time="0.012">
      <failure type="hosts.nodes" message="proxy1.example.com is not in /etc/hosts">proxy1.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS proxy1.example.com proxy1
fix: echo &#39;ADDRESS proxy1.example.com proxy1&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[proxy2.example.com]" time="0.012">
      <failure type="hosts.nodes" message="proxy2.example.com is not in /etc/hosts">proxy2.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS proxy2.example.com proxy2
fix: echo &#39;ADDRESS proxy2.example.com proxy2&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[filesdocs1.example.com]" time="0.012">
      <failure type="hosts.nodes" message="filesdocs1.example.com is not in /etc/hosts">filesdocs1.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS filesdocs1.example.com filesdocs1
fix: echo &#39;ADDRESS filesdocs1.example.com filesdocs1&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[filesdocs2.example.com]" time="0.012">
      <failure type="hosts.nodes" message="filesdocs2.example.com is not in /etc/hosts">filesdocs2.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS filesdocs2.example.com filesdocs2
fix: echo &#39;ADDRESS filesdocs2.example.com filesdocs2&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[video1.example.com]" time="0.012">
      <failure type="hosts.nodes" message="video1.example.com is not in /etc/hosts">video1.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS video1.example.com video1
fix: echo &#39;ADDRESS video1.example.com video1&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[video2.example.com]" time="0.012">
      <failure type="hosts.nodes" message="video2.example.com is not in /etc/hosts">video2.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS video2.example.com video2
fix: echo &#39;ADDRESS video2.example.com video2&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[wsc1.example.com]" time="0.012">
      <failure type="hosts.nodes" message="wsc1.example.com is not in /etc/hosts">wsc1.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS wsc1.example.com wsc1
fix: echo &#39;ADDRESS wsc1.example.com wsc1&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.nodes[wsc2.example.com]" time="0.012">
      <failure type="hosts.nodes" message="wsc2.example.com is not in /etc/hosts">wsc2.example.com is not in /etc/hosts
seen from: svc1.example.com
want: ADDRESS wsc2.example.com wsc2
fix: echo &#39;ADDRESS wsc2.example.com wsc2&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.duplicates[wsc2.example.com]" time="0.012">
      <failure type="hosts.duplicates" message="wsc2.example.com has 2 addresses: 172.16.0.24 and 172.16.0.25">wsc2.example.com has 2 addresses: 172.16.0.24 and 172.16.0.25
seen from: svc1.example.com
seen: /etc/hosts:18, /etc/hosts:19
want: one of these lines
fix: # keep one line for each node, and comment out the others: a name that has two addresses answers with either
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.system" name="system.ports[25/tcp]" time="0.012">
      <failure type="system.ports" message="port 25/tcp is held by master">port 25/tcp is held by master
seen from: svc1.example.com
seen: 0.0.0.0:25 held by master
want: free before the installation
fix: systemctl disable --now postfix nginx
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.system" name="system.ports[80/tcp]" time="0.012">
      <failure type="system.ports" message="port 80/tcp is held by nginx">port 80/tcp is held by nginx
seen from: svc1.example.com
seen: 0.0.0.0:80 held by nginx
want: free before the installation
fix: systemctl disable --now postfix nginx
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.system" name="system.ports[443/tcp]" time="0.012">
      <failure type="system.ports" message="port 443/tcp is held by nginx">port 443/tcp is held by nginx
seen from: svc1.example.com
seen: 0.0.0.0:443 held by nginx
want: free before the installation
fix: systemctl disable --now postfix nginx
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.network" name="network.ping[svc2.example.com]" time="0.012">
      <failure type="network.ping" message="svc2.example.com does not answer (3 of 3 lost), the path stops at 10.0.0.1">svc2.example.com does not answer (3 of 3 lost), the path stops at 10.0.0.1
seen from: svc1.example.com
address: 172.16.0.12
path: 1  10.0.0.1  0.4 ms
| 2  no answer
seen: 0 of 3 answered
want: 3 of 3
fix: ip -br addr                # on svc2
ping -c 3 10.0.0.1         # on svc2
blocks: network.port, dns.forward and dns.reverse
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.network" name="network.mtu[svc3.example.com]" time="0.012">
      <error type="network.mtu" message="not checked because the kernel does not let this user set DF">not checked because the kernel does not let this user set DF
seen from: svc1.example.com
</error>
    </testcase>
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
    <testcase classname="carbonio.hosts" name="hosts.localhost[target 1]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.localhost[target 2]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.localhost[target 3]" time="0.012">
      <system-out>as it should be
</system-out>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.localhost[target 4]" time="0.012">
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
    <testcase classname="carbonio.system" name="system.rhel-repositories" time="0.012">
      <skipped type="system.rhel-repositories" message="not RHEL">not RHEL</skipped>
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
    <testcase classname="carbonio.dns" name="dns.forward[svc2.example.com]" time="0.012">
      <skipped type="dns.forward" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[svc2.example.com]" time="0.012">
      <skipped type="dns.reverse" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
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
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:389/tcp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:5432/tcp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:8008/tcp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:8300/tcp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:8301/tcp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:8301/udp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:8302/tcp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:8302/udp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:9092/tcp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com
</skipped>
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
    <testcase classname="carbonio.repository" name="repository.channel[/etc/apt/sources.list.d/zextras.list]" time="0.012">
      <system-out>warning: zextras.list uses rc: not for production
seen from: svc1.example.com
line: 1
seen: deb https://repo.zextras.io/rc/ubuntu noble main
want: release
fix: sed -i &#39;s#/rc/#/release/#&#39; /etc/apt/sources.list.d/zextras.list
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</system-out>
    </testcase>
  </testsuite>
  <testsuite name="platform" hostname="platform" timestamp="2026-07-01T09:30:00" time="2.140" tests="1" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
    </properties>
    <testcase classname="carbonio.inventory" name="inventory.redundancy[videoServers]" time="0.000">
      <system-out>warning: videoServers has one node: meetings stop with it
fix: # name a second node in [videoServers]
source: Carbonio documentation, Scenario HA (2025) (https://github.com/zextras/tech-doc/blob/4e2d95bd3908/source/carbonio/install/scenarios/scenario-ha.rst)
</system-out>
    </testcase>
  </testsuite>
</testsuites>
