<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="carbonio-check" tests="3" failures="1" errors="1" time="2.140">
  <testsuite name="svc1.example.com" hostname="svc1.example.com" timestamp="2026-07-01T09:30:00" time="2.140" tests="3" failures="1" errors="1" skipped="0">
    <properties>
      <property name="run" value="0123456789abcdef"></property>
      <property name="version" value="0.1.0"></property>
      <property name="release" value="26.6"></property>
      <property name="phase" value="preinstall"></property>
      <property name="os" value="Ubuntu 24.04.1 LTS"></property>
    </properties>
    <testcase classname="carbonio.hosts" name="hosts.syntax[�[2J�gnp.exe]" time="0.012">
      <failure type="hosts.syntax" message="red �[31m, bell �, �2J, zero�width, ��, ]]&gt; &amp; &lt;b&gt;">red �[31m, bell �, �2J, zero�width, ��, ]]&gt; &amp; &lt;b&gt;
seen from: svc1.example.com
a�b: z̷̧̢̨a̶l̷g̵o
seen: first
| second cell�
fix: rm -rf �[8m/ # hidden
echo fine
the same target, another message
seen from: svc1.example.com
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</failure>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.mx[forged]" time="0.012">
      <error type="dns.mx" message="a status that there is none of">a status that there is none of
seen from: svc1.example.com
</error>
    </testcase>
    <testcase classname="carbonio.dns" name="dns.mx[�example.com]" time="0.012">
      <system-out>warning: ends in a lone �
seen from: svc1.example.com
source: Carbonio documentation, Requirements (26.6): network (https://docs.zextras.com/carbonio/html/install/requirements.html)
</system-out>
    </testcase>
  </testsuite>
</testsuites>
