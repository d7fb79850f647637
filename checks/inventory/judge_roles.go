package inventory

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeReplicationRoles judges the leader and follower roles of the PostgreSQL and LDAP servers.
func (l *linter) judgeReplicationRoles() {
	if l.isStandardInstall() {
		l.addFinding(replicationRolesCheck.Skip(l, l.inventory.File,
			"a standard installation has one PostgreSQL server and one LDAP server, so it needs no roles"))
		return
	}
	l.addFinding(l.judgeGroupRoles(platform.ComponentDatabase, "patroni_role", "primary", "secondary"))
	l.addFinding(l.judgeGroupRoles(platform.ComponentDirectory, "ldap_role", "master", "mmr"))
}

// judgeGroupRoles judges the inventory variable named by key.
// Its value must be leaderRole on the group's first host, and followerRole on the other hosts.
func (l *linter) judgeGroupRoles(group platform.Component, key, leaderRole, followerRole string) checks.Finding {
	target := sectionHeader(group)
	hosts := l.hostsIn(group)
	if len(hosts) == 0 {
		return replicationRolesCheck.Skip(l, target, "%s has no hosts", target)
	}
	if finding, found := l.findValueOnlyAnsibleCanRead(replicationRolesCheck, hosts, key, target); found {
		return finding
	}

	roles := l.inventory.KnownValuesByHost(key)
	actual := formatHostLines(hosts, key, roles)
	leaders := xslices.Filter(hosts, func(host string) bool { return roles[host] == leaderRole })
	invalid := xslices.Filter(hosts, func(host string) bool {
		return roles[host] != leaderRole && roles[host] != followerRole
	})

	var problem string
	switch {
	case len(invalid) > 0:
		host := invalid[0]
		problem = fmt.Sprintf("%s has no %s", host, key)
		if role, ok := roles[host]; ok {
			problem = fmt.Sprintf("%s has %s=%q, but the value must be %s or %s", host, key, role, leaderRole, followerRole)
		}
	case len(leaders) == 0:
		problem = fmt.Sprintf("no host in %s has the %s role", target, leaderRole)
	case len(leaders) > 1:
		problem = fmt.Sprintf("%d hosts in %s have the %s role (%s), but only one is allowed",
			len(leaders), target, leaderRole, english.List(leaders))
	case leaders[0] != hosts[0]:
		problem = fmt.Sprintf("the %s, %s, is not the first host in %s", leaderRole, leaders[0], target)
	default:
		return replicationRolesCheck.Pass(l, target,
			"%s is the %s and the first host in %s", hosts[0], leaderRole, target).
			Got("%s", actual)
	}

	// If exactly one host has the leader role, the remedy lets that host stay the leader, and moves the host to the top
	// of the group.
	if len(leaders) == 1 {
		hosts = slices.Concat(leaders, xslices.Filter(hosts, func(host string) bool { return host != leaders[0] }))
	}
	wantRoles := map[string]string{}
	for _, host := range hosts {
		wantRoles[host] = followerRole
	}
	wantRoles[hosts[0]] = leaderRole

	want := formatHostLines(hosts, key, wantRoles)
	return replicationRolesCheck.Fail(l, target, "%s", problem).
		Got("%s", actual).
		Want("%s", want).
		WithRemedy(l.rewriteGroupRemedy(target, hosts, key, wantRoles))
}

// findValueOnlyAnsibleCanRead looks for a host whose value of the inventory variable key can be evaluated only by
// Ansible. If there is such a host, the function returns a finding with the status unknown, and true. A value that
// may stand in an encrypted file gives a skip instead.
func (l *linter) findValueOnlyAnsibleCanRead(
	check *checks.Check, hosts []string, key, target string,
) (checks.Finding, bool) {
	byHost := l.inventory.VarByHost(key)
	for _, host := range hosts {
		if opaque := byHost[host].Opaque; opaque != "" {
			return check.Unknown(l, target, "%s for %s is %s, which only Ansible can evaluate", key, host, opaque), true
		}
	}
	return l.findValueMaybeInVault(check, hosts, key, target)
}

// formatHostLines returns one INI inventory line for each host, with the host's value of the variable if it has one.
func formatHostLines(hosts []string, key string, valueByHost map[string]string) multiline.Text {
	var lines []string
	for _, host := range hosts {
		line := host
		if value, ok := valueByHost[host]; ok {
			line += " " + key + "=" + value
		}
		lines = append(lines, line)
	}
	return multiline.Join(lines)
}

// rewriteGroupRemedy returns a remedy that shows the correct host lines, in the inventory's format.
func (l *linter) rewriteGroupRemedy(section string, hosts []string, key string, valueByHost map[string]string) checks.Remedy {
	var lines []shell.Command
	format := shell.Format("%s %s=%s")
	if l.inventory.YAML {
		lines = append(lines, shell.Commandf("hosts:"))
		format = "  %s: {%s: %s}"
	}
	for _, host := range hosts {
		lines = append(lines, shell.Commandf(format, host, key, valueByHost[host]))
	}

	return checks.Fixf("In %s, list the hosts of %s as follows, keeping their other variables.",
		l.inventory.File, section).Run("%s", shell.Lines(lines...)).AsText()
}

// judgeBrokers judges the IDs of the Kafka brokers, and those of the ZooKeeper servers in releases that use ZooKeeper.
func (l *linter) judgeBrokers() {
	switch {
	case l.isStandardInstall():
		l.addFinding(kafkaBrokerIDsCheck.Skip(l, l.inventory.File, "a standard installation has no Kafka"))
	case len(l.hostsIn(platform.ComponentKafka)) == 0:
		l.addFinding(l.groupSizeFinding(kafkaBrokerIDsCheck.Warn, platform.ComponentKafka,
			"mailbox replication needs Kafka",
			formatHostCount(3)))
	case !l.usesKRaft():
		l.addFinding(l.judgeClusterMemberIDs(platform.ComponentKafka, "broker_id", false))
		l.addFinding(l.judgeClusterMemberIDs(platform.ComponentZooKeeper, "zookeeper_id", false))

	default:
		l.addFinding(l.judgeClusterMemberIDs(platform.ComponentKafka, "broker_id", true))
		if len(l.hostsIn(platform.ComponentZooKeeper)) > 0 {
			remedy := checks.Fixf("Remove all hosts from %s, but keep the empty group in the inventory.",
				sectionHeader(platform.ComponentZooKeeper))
			l.addFinding(l.groupSizeFinding(kafkaBrokerIDsCheck.Warn, platform.ComponentZooKeeper,
				"Kafka has not needed ZooKeeper since Carbonio 25.9", noHostsPhrase).
				WithSources(zooKeeperRemovalSource).
				WithRemedy(remedy))
		}
	}
}

// judgeClusterMemberIDs judges whether a group has three hosts with distinct positive IDs in the variable named by key.
// If ordered is set, as Kafka's KRaft mode requires, each ID must also equal the host's position in the group.
func (l *linter) judgeClusterMemberIDs(group platform.Component, key string, ordered bool) checks.Finding {
	target := sectionHeader(group)
	hosts := l.hostsIn(group)
	ids := l.inventory.KnownValuesByHost(key)
	actual := cmp.Or(formatHostLines(hosts, key, ids), noHostsPhrase)

	if len(hosts) != 3 {
		return kafkaBrokerIDsCheck.Fail(l, target,
			"%s has %s, but Carbonio's HA playbook needs exactly 3", target, formatHostCount(len(hosts))).
			Got("%s", actual).
			Want("%s", formatHostCount(3))
	}
	if finding, found := l.findValueOnlyAnsibleCanRead(kafkaBrokerIDsCheck, hosts, key, target); found {
		return finding
	}

	var problem string
	hostByID := map[int]string{}
	for i, host := range hosts {
		value, ok := ids[host]
		id, err := strconv.Atoi(value)

		switch {
		// Only the first problem is reported. The loop goes on because the remedy needs the IDs of all hosts.
		case problem != "":
		case !ok:
			problem = fmt.Sprintf("%s has no %s", host, key)
		case err != nil || id < 1:
			problem = fmt.Sprintf("%s has %s=%q, but the value must be a positive number", host, key, value)
		case hostByID[id] != "":
			problem = fmt.Sprintf("%s and %s have the same %s (%d)", hostByID[id], host, key, id)
		case ordered && id != i+1:
			problem = fmt.Sprintf("%s is host %d in %s and has %s=%d, but the IDs must be 1, 2 and 3 in that order", host, i+1, target, key, id)
		}
		hostByID[id] = host
	}
	if problem == "" {
		return kafkaBrokerIDsCheck.Pass(l, target, "%s has three hosts with distinct IDs", target).Got("%s", actual)
	}

	// A running broker stores its ID on disk, so the ID should not change. If the IDs 1, 2 and 3 are all in use, the
	// remedy therefore reorders the hosts instead of giving them new IDs.
	if hostByID[1] != "" && hostByID[2] != "" && hostByID[3] != "" {
		hosts = []string{hostByID[1], hostByID[2], hostByID[3]}
	}

	wantIDs := map[string]string{hosts[0]: "1", hosts[1]: "2", hosts[2]: "3"}
	want := formatHostLines(hosts, key, wantIDs)
	return kafkaBrokerIDsCheck.Fail(l, target, "%s", problem).
		Got("%s", actual).
		Want("%s", want).
		WithRemedy(l.rewriteGroupRemedy(target, hosts, key, wantIDs))
}
