# The configuration of carbonio-check: see carbonio-check.yaml(5).
# Every setting is here, with its default, or an example if it has none. To change one,
# remove the # before it, and before the name of its section.

#policy:
  # The minimum size of a node with any of these components (Ansible groups); without
  # components, of a single server. A list given here replaces the built-in one.
#  profiles:
#    - {name: mailstore, components: [applicationServers], cpus: 8, memory_gb: 32, disk_gb: 50}
  # The minimum share of its space that a file system must have free.
  # (per cent, 0 to 100)
#  space_free: 10
  # The minimum share of its inodes that a file system must have free.
  # (per cent, 0 to 100)
#  inodes_free: 10
  # How many users a mailstore must have room for; 0 leaves mail out of the calculation.
  # (users, 0 to 1000000000)
#  users: 0
  # How much mail each user may keep.
  # (GB of 10^9 bytes, 0 to 1000000)
#  quota_gb: 5
  # The time servers to query when the machine's own configuration has none: a name or an
  # address, with :port if it is not 123.
#  ntp_servers: ["ntp.ubuntu.com"]
  # How far a node's clock may be off, or differ from the others', before there is a
  # warning; time servers that differ by no more than this agree.
  # (a duration, such as 500ms, 1ms to 1h)
#  clock_warn: "500ms"
  # How far a node's clock may be off, or differ from the others', before the check fails.
  # Kerberos rejects five minutes.
  # (a duration, such as 5s, 1ms to 24h)
#  clock_fail: "5s"
  # A resolver with a longer median response time is a warning.
  # (a duration, such as 500ms, 1ms to 1m)
#  resolver_time: "200ms"
  # A longer round trip between two nodes is a warning; 0 turns this off.
  # (a duration, such as 10ms, 0s to 1m)
#  ping_rtt: "10ms"
  # A smaller path MTU between two nodes is a warning.
  # (bytes, 576 to 65535)
#  mtu: 1500
  # What a node must reach outside the platform. components: ["*"] means every node; os is
  # ubuntu or rhel; optional: true turns a failure into a warning. A list given here
  # replaces the built-in one. Where the lists of apt or dnf take Carbonio from a mirror,
  # that is asked in place of repo.zextras.io and the key server; an MTA with a relay does
  # not need the built-in server on port 25.
#  outbound:
#    - {host: repo.zextras.io, port: 443, components: ["*"], why: Carbonio packages}
  # How long before a certificate expires there is a warning, but never more than a quarter
  # of its lifetime.
  # (days, 0 to 3650)
#  certificate_warn: 30
  # How long before a certificate expires the check fails, but never more than an eighth of
  # its lifetime.
  # (days, 0 to 3650)
#  certificate_fail: 7
  # The minimum read throughput of the object storage, in MB/s (10^6 bytes).
  # (MB/s, 0 to 1000000)
#  s3_throughput_mb: 100
  # The average time to the first byte of an object must be below this.
  # (duration, 1µs to 1m)
#  s3_ttfb: "50ms"
  # How many times worse throughput or time to first byte may get with more threads: the
  # manual requires them to be stable, but gives no number.
  # (times, 1 to 1000)
#  s3_stability: 2
  # How old the last SmartScan, and the last dump of the directory, may be. Both are made
  # every night.
  # (1h to 90d)
#  backup_age: "36h0m0s"
  # How far a directory server that is receiving changes may be behind another one before
  # there is a warning. One that receives none while others have more fails at once.
  # (a duration, such as 30s, 0s to 24h)
#  directory_lag_warn: "30s"
  # How far a directory server that is receiving changes may be behind another one before
  # the check fails.
  # (a duration, such as 5m, 0s to 24h)
#  directory_lag_fail: "5m0s"
  # How far in the future the last change of the directory may be dated, by the clock of the
  # node that looks.
  # (a duration, such as 5s, 1s to 24h)
#  directory_ahead: "5s"
  # How much of its maximum size (olcDbMaxSize) a database of a directory server may use
  # before there is a warning.
  # (per cent, 0 to 100)
#  directory_used_warn: 80
  # How much of its maximum size (olcDbMaxSize) a database of a directory server may use
  # before the check fails.
  # (per cent, 0 to 100)
#  directory_used_fail: 98
  # How far a replica that makes progress may be behind before there is a warning; what
  # Patroni's own maximum_lag_on_failover excludes from a failover always is one.
  # (MiB, 1 to 1048576)
#  postgres_lag: 16
  # The share of PostgreSQL's connections that may be in use before there is a warning.
  # (per cent, 1 to 100)
#  postgres_connections: 80
  # The WAL that a replication slot which nobody uses may keep before there is a warning.
  # (MiB, 1 to 1048576)
#  postgres_slot: 1024
  # How many deferred messages the queue of an MTA may hold before there is a warning. Some
  # always wait for servers that are away.
  # (a number of messages, 0 to 10000000)
#  mail_deferred_warn: 500
  # How many deferred messages the queue of an MTA may hold before the check fails.
  # (a number of messages, 0 to 10000000)
#  mail_deferred_fail: 5000
  # How long a new message may wait before Postfix first tries to deliver it.
  # (a duration, such as 48h, 1m to 365d)
#  mail_incoming: "15m0s"
  # How many messages may be on hold on an MTA before there is a warning.
  # (a number of messages, 0 to 10000000)
#  mail_held: 0
  # How old the signatures of the virus scanner may be before there is a warning. New ones
  # are published every day, with few exceptions.
  # (a duration, such as 48h, 1m to 365d)
#  signatures_warn: "72h0m0s"
  # How old the signatures of the virus scanner may be before the check fails.
  # (a duration, such as 48h, 1m to 365d)
#  signatures_fail: "168h0m0s"
  # How many changes of a mailbox its replica may be behind before that is reported. One
  # that stands still is a failure, one that is catching up a warning.
  # (changes, 0 to 1000000000)
#  replica_lag: 100
  # How many days before the end of the licence there is a warning.
  # (days, 0 to 3650)
#  licence_days: 30
  # How old the newest dump of the directory may be before an upgrade.
  # (a duration such as 24h, 1m to 365d)
#  dump_age: "24h0m0s"
  # How much space the file systems of /, /opt/zextras and /var must each have free before
  # an upgrade.
  # (GB of 10^9 bytes, 0 to 1000000)
#  upgrade_space_gb: 5

# The selector of the DKIM key of the mail domain. Without it, it is read from the
# directory, as root or zextras on an MTA.
# (a name)
#dkim_selector:
#  2025mail

# The public addresses that the platform's mail leaves from, as receivers see them, where a
# router translates those of the MTAs. Without it, each MTA's own public addresses.
# (a list of addresses)
#mail_addresses:
#  [203.0.113.124]

# A certificate to check before it is deployed. The files are those that `zmcertmgr
# verifycrt comm` gets: the chain holds the intermediate certificates, then the root.
#certificate:
#  {certificate: commercial.crt, key: commercial.key, chain: commercial_ca.crt}

# Each bucket that Carbonio uses, or will use. The keys themselves are never written here,
# only where they are: in an environment variable, or on the first line of a file.
# carbonio-check writes only below carbonio-check/ in the bucket, and removes what it wrote;
# it writes nothing to a bucket with object lock.
#s3:
#  - endpoint: https://s3.example.com:9000    # scheme, name and port, nothing else
#    bucket: carbonio-ha                      # it must exist
#    region: eu-south-1                       # if it is left out, the object storage is asked
#    path_style: true                         # endpoint/bucket/key, as MinIO wants it; false: bucket.endpoint/key
#    ca_file: s3-ca.pem                       # for a CA of your own, in addition to the system's
#    access_key: {env: S3_ACCESS_KEY}
#    secret_key: {file: /root/s3.key}         # chmod 600

#logins:
  # The login for cn=config and cn=monitor of the directory servers, and for the entries
  # that --canary writes. Not needed when run as root or zextras on a directory server: the
  # login for cn=config is then read from Carbonio's local configuration.
#  directory:
#    {user: cn=config, password: {file: /root/ldap.password}}
  # Where the administration token of the mesh is: a file or an environment variable. Not
  # needed when run as root on a mesh server, which holds the token.
#  mesh_token:
#    {file: /root/mesh.token}
  # The PostgreSQL user to log in as, and where the password is: a file or an environment
  # variable. This login reads the version, the role of each server and the owners of the
  # databases.
#  postgres:
#    {user: carbonio_adm, password: {file: /root/carbonio-inventory_postgrespassword}}
  # The database nodes that may be logged in to over the network although their certificate
  # cannot be verified, or without TLS. To all others the login is sent only over TLS with a
  # certificate that is valid for the node's name, or over the local socket.
#  postgres_unverified:
#    [svc1.example.com, svc2.example.com]

# A mailbox for the test messages of --mail-flow, on any mailstore, and the IMAP server that
# opens it over TLS. Nothing in it is touched but those messages, which are removed.
#mailbox:
#  server: mail.example.com        # port 993, or server: name:port
#  user: carbonio-check@example.com
#  password: {file: /root/mailbox.password}

# The public names that the load balancer answers for: of the proxies and of the MTAs, which
# may be the same. Without it, that of the proxies is webmailHostname of the inventory, and
# that of the MTAs is not checked.
#loadbalancer:
#  {proxy: mail.example.com, mta: mx.example.com}

# Checks of your own: Nagios plugins, or scripts that exit as they do (0 pass, 1 warn, 2
# fail, 3 unknown). Each has a name, a command (a list, run without a shell), and the
# components (Ansible groups) or nodes that it runs on; title, reason, remedy and user are
# optional. Nothing is run if group or others may write to the configuration, the program,
# or their folders.
#site:
#  - name: relay
#    command: [check_smtp, -H, relay.example.com]
#    components: [mtaServers]
#    user: nobody
#    title: The relay answers
#    reason: All outgoing mail goes through it.
#    remedy: Call the network team.

# Findings that are accepted for a while: they are shown as waived and do not count. One
# that gets worse than accept (warn, unknown or fail) counts again, and what has stopped
# always does. A waiver covers its finding alone, not the consequences. target and vantage,
# the node that looked, are optional; * stands for anything.
#waivers:
#  - check: storage.space
#    target: /opt*
#    vantage: mbox1.example.com
#    accept: fail
#    reason: the new disks arrive in January
#    until: 2027-01-31

# Nodes that are being worked on: what is found by or about them, and its consequences, is
# shown and does not count; what has stopped always does. Without from, the maintenance has
# begun.
#maintenance:
#  - node: svc2.example.com
#    from: 2027-01-15T22:00+01:00
#    until: 2027-01-16T02:00+01:00
#    reason: security updates
