package subjects_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

var (
	// commandWrapper matches what may stand before the program that does the work.
	commandWrapper = regexp.MustCompile(`^(su - zextras -c ['"]|runuser -u \w+ -- |env -u \w+ )?(/\S*/)?`)

	// lookingCommand matches the start of the commands that are known to change nothing.
	lookingCommand = regexp.MustCompile(`^(` + strings.Join([]string{
		`ansible-inventory|arping|carbonio-check|cat|curl|date|df|diff|dmesg|du|export CONSUL_HTTP_TOKEN|file|find|findmnt`,
		`free|getent|grep|journalctl|ls|lsblk|namei|nc|openssl|pg_controldata|pg_lsclusters|pgrep|ping|postconf|ps|ss`,
		`tail|timedatectl( list-timezones)?$|top -b|tracepath|uptime|vmstat|zgrep|zmlocalconfig`,
		`apt list|apt-get update --print-uris|dnf repolist|aws .* (ls|get-|list-)|carbonio (prov (-l )?g|core (get|list|test))\w*`,
		`chronyd -[pQ]|consul (members|validate|maint$|kv get|acl token read|operator \w+ (get|list))|haproxy -c`,
		`ip|iptables (-t nat )?-S|nft list|ufw status|kafka-\S+ .*--(describe|list)|mdadm --detail`,
		`patronictl .* (list|history|show-config)|psql .*-c '(SHOW|SELECT|TABLE|\\\w+)|psql .*-l|postmap -q|postqueue -[jp]`,
		`resolvectl (query|status)|sshd -T|sysctl -n|systemctl (status|show|list-|--failed)`,
		`zmcertmgr viewdeployedcrt|zmcontrol status|zmldapmmrtool -q`,
	}, "|") + `)\b`)

	// changingArgument matches what makes one of those commands change something after all.
	changingArgument = regexp.MustCompile(
		` >>? [^&]| -delete| -out |--canary|--vacuum|pg_reload_conf|^carbonio-check (s3bench|fleet)|^ip \w+ (add|del|set)|&&|\|\|`)
)

func onlyLooks(command string) bool {
	command = commandWrapper.ReplaceAllString(command, "")
	return lookingCommand.MatchString(command) && !changingArgument.MatchString(command)
}

// Reports invite the reader to run read-only commands without a second thought, and present the others as the repair.
func TestSlowExactlyTheCommandsThatLookAreMarkedReadOnly(t *testing.T) {
	suite := programSuite(t)

	type markedCommands struct {
		run        string
		isReadOnly bool
	}
	checkIDs := map[markedCommands]string{}
	collect := func(check *checks.Check, remedy checks.Remedy) {
		for _, step := range remedy {
			if step.Run != "" {
				checkIDs[markedCommands{step.Run, step.ReadOnly}] = check.ID
			}
		}
	}

	for _, module := range suite.Modules() {
		for _, check := range module.Checks {
			collect(check, check.Remedy)
		}
		for _, finding := range judgeAllCases(t, suite, module) {
			collect(finding.Check, finding.Remedy)
		}
	}

	for commands, id := range checkIDs {
		assert.Equal(t, xslices.All(strings.Split(commands.run, "\n"), onlyLooks), commands.isReadOnly, "%s: %q", id, commands.run)
	}
}
