<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="53" failures="0" errors="48" time="2.140">
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="53" failures="0" errors="48" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.dns" name="dns.forward[svc1.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[svc2.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[svc3.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[mbox1.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[mbox2.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[mta1.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[mta2.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[proxy1.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[proxy2.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[filesdocs1.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[filesdocs2.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[video1.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[video2.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[wsc1.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.forward[wsc2.example.com]" time="0.012">
      <error type="dns.forward" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[svc1.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[svc2.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[svc3.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[mbox1.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[mbox2.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[mta1.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[mta2.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[proxy1.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[proxy2.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[filesdocs1.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[filesdocs2.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[video1.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[video2.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[wsc1.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.reverse[wsc2.example.com]" time="0.012">
      <error type="dns.reverse" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[svc1.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[svc2.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[svc3.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[mbox1.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[mbox2.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[mta1.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[mta2.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[proxy1.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[proxy2.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[filesdocs1.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[filesdocs2.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[video1.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[video2.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[wsc1.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.hosts-agree[wsc2.example.com]" time="0.012">
      <error type="dns.hosts-agree" message="not checked because no server in /etc/resolv.conf answers">not checked because no server in /etc/resolv.conf answers
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.synchronized" time="0.012">
      <error type="clock.synchronized" message="not checked because timedatectl: file does not exist">not checked because timedatectl: file does not exist
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.system" name="system.ports[25/tcp]" time="0.012">
      <error type="system.ports" message="port 25/tcp may be taken: /proc/net/tcp: permission denied">port 25/tcp may be taken: /proc/net/tcp: permission denied
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.system" name="system.ports[80/tcp]" time="0.012">
      <error type="system.ports" message="port 80/tcp may be taken: /proc/net/tcp6: permission denied">port 80/tcp may be taken: /proc/net/tcp6: permission denied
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
