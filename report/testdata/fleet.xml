<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="8" failures="4" errors="1" time="2.140">
  <testsuite name="svc2.example.com" hostname="svc2.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="2" failures="1" errors="0" skipped="1">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="health"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.network" name="network.ping[svc2.example.com]" time="0.012">
      <failure type="network.ping" message="svc2.example.com does not answer">svc2.example.com does not answer
seen from: svc1.example.com, svc3.example.com, mbox1.example.com, mbox2.example.com, mta1.example.com, mta2.example.com, proxy1.example.com, proxy2.example.com, filesdocs1.example.com, filesdocs2.example.com, video1.example.com, video2.example.com, wsc1.example.com and wsc2.example.com
seen: 0 of 3 answered
fix: ip -br addr    # on svc2
blocks: network.port
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.network" name="network.port[svc2.example.com:8301/tcp]" time="0.012">
      <skipped type="network.port" message="blocked by network.ping svc2.example.com">reported under network.ping svc2.example.com
seen from: svc1.example.com, svc3.example.com, mbox1.example.com, mbox2.example.com, mta1.example.com, mta2.example.com, proxy1.example.com, proxy2.example.com, filesdocs1.example.com, filesdocs2.example.com, video1.example.com, video2.example.com, wsc1.example.com and wsc2.example.com
</skipped>
    </testcase>
  </testsuite>
  <testsuite name="svc3.example.com" hostname="svc3.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="1" failures="1" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="health"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.inventory" name="inventory.brokers[svc3.example.com]" time="0.000">
      <failure type="inventory.brokers" message="svc3.example.com has broker_id=4, and the three must be 1, 2, 3">svc3.example.com has broker_id=4, and the three must be 1, 2, 3
fix: # broker_id=3 in [kafka]
source: Kafka documentation, operations (https://kafka.apache.org/documentation/#operations)
</failure>
    </testcase>
  </testsuite>
  <testsuite name="wsc2.example.com" hostname="wsc2.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="1" failures="1" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.hosts" name="hosts.nodes[wsc2.example.com]" time="0.012">
      <failure type="hosts.nodes" message="wsc2.example.com is not in /etc/hosts">wsc2.example.com is not in /etc/hosts
seen from: svc1.example.com, svc2.example.com, svc3.example.com, mbox1.example.com, mbox2.example.com, mta1.example.com, mta2.example.com, proxy1.example.com, proxy2.example.com, filesdocs1.example.com, filesdocs2.example.com, video1.example.com, video2.example.com, wsc1.example.com and wsc2.example.com
line of: svc1
seen: no line
fix: echo &#39;172.16.0.25 wsc2.example.com wsc2&#39; &gt;&gt; /etc/hosts
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
  </testsuite>
  <testsuite name="platform" hostname="platform" timestamp="2026-07-01T09:30:00" time="2.140" tests="4" failures="1" errors="1" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
    </properties>
    <testcase classname="carbonio.storage" name="storage.opt-mount[/opt]" time="0.012">
      <failure type="storage.opt-mount" message="/opt is not a mount of its own">/opt is not a mount of its own
seen from: mbox1.example.com
seen: /dev/sda1 /
want: a file system for /opt
fix: mount /dev/sdb1 /opt
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.service" time="0.012">
      <error type="clock.service" message="not checked because timedatectl did not answer within 5 s">not checked because timedatectl did not answer within 5 s
seen from: wsc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.hosts" name="hosts.syntax[/etc/hosts]" time="0.012">
      <system-out>readable
</system-out>
    </testcase>
    <testcase classname="carbonio.clock" name="clock.offset[ntp.example.com]" time="0.012">
      <system-out>warning: the clock is 240 ms off
seen from: mta1.example.com, mta2.example.com and proxy1.example.com
fix: chronyc makestep
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</system-out>
    </testcase>
  </testsuite>
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="health"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="mbox1.example.com" hostname="mbox1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="mbox2.example.com" hostname="mbox2.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="mta1.example.com" hostname="mta1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="mta2.example.com" hostname="mta2.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="proxy1.example.com" hostname="proxy1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="proxy2.example.com" hostname="proxy2.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="filesdocs1.example.com" hostname="filesdocs1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="filesdocs2.example.com" hostname="filesdocs2.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="video1.example.com" hostname="video1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="video2.example.com" hostname="video2.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
  <testsuite name="wsc1.example.com" hostname="wsc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="0" failures="0" errors="0" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
  </testsuite>
</testsuites>
