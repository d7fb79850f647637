package subjects_test

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
	"carbonio-check/fixtures/recorded"
	"carbonio-check/internal/x/xslices"
)

// anyProgram returns a pattern that finds one of the programs, wherever in a pipeline or a wrapper it stands.
func anyProgram(patterns ...string) *regexp.Regexp {
	return regexp.MustCompile(`(?:^(?:\w+=\S* )*|\| |-- |\bsudo |\bxargs |-c ['"])(?:/\S*/)?(?:` + strings.Join(patterns, "|") + `)(?:$|[ '"])`)
}

var (
	// destructivePattern finds the commands that delete, format or re-initialise something, or that overwrite something
	// other than a file that they name.
	destructivePattern = anyProgram(
		`rm|rmdir|unlink|shred|truncate|dd|wipefs|mkfs\S*|mkswap|[lvp][vg]remove|lvreduce|find .*-delete|rsync .*--delete`,
		`mount [^-]\S*|ch(?:own|mod|grp) -h?R|userdel|groupdel|ln -\w*f|ssh-keygen -R|journalctl .*--vacuum\S*`,
		`(?:apt|apt-get|dnf) (?:\S+ )*(?:remove|purge|autoremove|clean|-f install)|dpkg (?:-[rP]|--remove|--purge)|rpm -e`,
		`ansible-galaxy .*(?:--force|-U)|localectl set-locale`,
		`ufw (?:enable|reset|reload|delete)|firewall-cmd .*reload|iptables -[FX]|nft flush|netfilter-persistent|service iptables`,
		`postsuper|postmap \S+$|configrewrite|zmmtainit|zmcertmgr (?:create|deploy)\w+|zmdomaincertmgr|\S*dkimkeyutil -[ur]`,
		`carbonio prov (?:-l )?[md]\w+|\S*bootstrap|\S+ setup|\S+ setup-wizard`,
		`aws .* (?:rm|rb|put-\S+|delete-\S+)|carbonio-check s3bench clean`,
		`z?m?slapadd|ldapdelete|ldapmodify|zmldapinit|dropdb|pg_dropcluster|pg_resetwal|initdb|psql .*(?i:drop|delete|truncate)\S*`,
		`patronictl .*(?:reinit|remove)|kafka-storage.sh format|kafka-\S+ .*--delete|consul .*(?:delete|remove-peer|force-leave|restore)`,
	)

	// disruptivePattern finds the commands that interrupt a service, or make it use what is in its files now.
	disruptivePattern = anyProgram(`systemctl (?:stop|restart|try-restart|reload)|\S+ (?:stop|restart|reload)|nginx .*reload`)

	// otherChangePattern finds the remaining commands that change something.
	otherChangePattern = anyProgram(
		`cp|mv|ln|install|mkdir|chown|chmod|chgrp|usermod|groupmod|mount|lvcreate|lvextend|setenforce|hostnamectl set-\S+`,
		`systemctl (?:start|enable|disable|unmask|add-wants|daemon-reload)|zmcontrol start|pending-setups|certbot|zmslapcat`,
		`(?:apt-get|dnf|pip) (?:\S+ )*(?:re)?install|dpkg --configure|dnf config-manager|subscription-manager|\S+ -m venv`,
		`ufw (?:allow|prepend)|firewall-cmd .*--add-\S+|iptables -I|.*>> \S+`,
	)

	// backupPattern captures the file of a command that, if it succeeds, leaves nothing to lose in that file.
	backupPattern = regexp.MustCompile(`^(?:cp -p --backup=numbered|test ! -[es]) ('[^']*'|\S+)`)
)

// A reviewedCommand is an exception from a rule. The pattern must match the start of the command.
type reviewedCommand struct{ pattern, reason string }

// harmlessCommands lists the commands that look destructive, but need no backup of a file that they name.
var harmlessCommands = []reviewedCommand{
	{`chown -hR zextras:zextras /dev/fd/3/$`, "zextras was denied access, and owns the store and nginx's temporary files by design"},
	{`chown -hR postfix:postdrop /dev/fd/3/$`, "Postfix was denied access, and owns its queues by design"},
	{`runuser -u (zextras|postfix) -- chmod -R u\+rwX `, "it only adds to the owner's rights"},
	{`ln -sf /etc/init.d/carbonio /etc/rc3.d/S99carbonio$`, "no such link was observed"},
	{`(apt-get|dnf) remove |apt-get -f install$`, "it lists the packages and prompts, and keeps their data and changed configuration"},
	{`rpm -e --nodeps config-generator$`, "the manual's step for an obsolete package without data"},
	{`apt-get clean$|dnf clean packages$`, "the packages can be downloaded again"},
	{`ansible-galaxy collection install `, "an observed copy of Carbonio's playbooks is backed up; other collections are published"},
	{`localectl set-locale LANG=en_US.UTF-8$`, "the fix of a finding backs up the file; the general fix changes one setting"},
	{`rm -f "\$asc"$|.* "\$(key|new|dir|dir/new)"$|cat > carbonio-check-\S+$`, "the fix's own temporary file"},
	{`aws .* > \S+-lifecycle.json$`, "the fix's own download"},
	{`carbonio-check s3bench clean `, "it prompts, and deletes only objects with our own names"},
	{`carbonio prov (-l )?ms .* zimbra(MtaLmtpHostLookup|MtaSmtpHeloName|MemcachedBindAddress) `, "one value, which was observed to be wrong"},
	{`carbonio prov m[sd] \S+ (zimbraSmtpPort|zimbraDomainStatus) `, "one value, whose old state the finding shows"},
	{`carbonio prov ma \S+ zimbraAccountStatus locked$`, "the account could log in, and goes on receiving mail while it is locked"},
	{`carbonio prov mcf -`, "it removes only the value that it names"},
	{`.* > "\$\(mktemp `, "the file has just been created"},
	{`find /var/tmp/ -maxdepth 1 -type f -name \S+ ! -newermt \S+ -delete$`, "a stale lock file of habeat, unless it has been written since"},
	{`consul force-leave `, "the member is no server, and its node has rejoined under another name"},
	{`/opt/zextras/common/bin/ldapmodify .* -D cn=config -W$`, "it changes single settings that the finding names"},
	{`/opt/zextras/common/sbin/postmap `, "it rebuilds an index that Postfix cannot open from its source file"},
	{`carbonio-message-broker setup$`, "the broker's log shows that its token is lost"},
	{`zmcertmgr (createcrt|deploycrt self) `, "createcrt backs up all keys, and Carbonio's own CA issued the replaced certificate"},
}

// guardedCommands lists destructive commands that are harmless after another command has succeeded. That command is
// a backup, or shows that there is nothing to lose.
var guardedCommands = []struct{ pattern, guard string }{
	{`mount /`, `test -z "\$\(ls -A `},
	{`mkfs.ext4 `, `lvcreate `},
	{`.*/kafka-storage.sh format `, `.* mkdir /var/lib/queue/kafka/logs$`},
	{`mv -T \S+ \S+/logs.other$`, `.* mkdir \S+/logs.other$`},
	{`mv \S+ \S+$`, `mv --backup=numbered \S+ \S+\.exchanged$`},
	{`printf \S+ "\$(cert|key|chain)" > `, `set -o noclobber$`},
	{`ssh-keygen -R `, `cp -p --backup=numbered ~/.ssh/known_hosts `},
	{`carbonio prov ms \S+ zimbraMtaMyNetworks `, `.* gs \S+ zimbraMtaMyNetworks' >> `},
	{`/opt/zextras/libexec/configrewrite `, `cp -(p|aT) --backup=numbered `},
	{`.*/opt/zextras/libexec/zmmtainit$`, `cp -aT --backup=numbered /opt/zextras/conf/ `},
	{`/opt/zextras/libexec/zmdomaincertmgr deploycrts$`, `cp -aT --backup=numbered /opt/zextras/conf/domaincerts/ `},
	{`zmcertmgr (createca|deployca)\b`, `(cp -aT --backup=numbered|mv -T --backup=numbered|test ! -e) /opt/zextras/ssl/carbonio/ca/`},
	{`carbonio-bootstrap$`, `(cp -p --backup=numbered|test ! -e) /opt/zextras/conf/localconfig.xml`},
}

// independentCommands lists the commands that may run although an earlier change of their step has failed.
var independentCommands = []reviewedCommand{
	{`ufw (prepend )?allow |firewall-cmd .*(accept"|--add-port=\S+)$|iptables -I .* ACCEPT$`, "each rule opens ports by itself"},
	{`ufw prepend deny `, "each rule closes other ports, and the exceptions that follow must be added in any case"},
	{`runuser -u postgres -- \S+/pg_ctl stop `, "a second primary must stop accepting writes even if Patroni hangs"},
	{`apt-get -f install$`, "it installs the dependencies for lack of which dpkg has failed"},
}

// harmlessFollowUps lists the destructive or disruptive commands that may run although an earlier step has failed.
var harmlessFollowUps = []reviewedCommand{
	{`rm -f "\$(asc|new)"$`, "the fix's own temporary file"},
	{`mount /`, "it runs only if the mount point is empty"},
	{`localectl set-locale `, "it refuses a locale that is not installed"},
	{`zmcertmgr (createca|deployca)$`, "the step is for the other nodes, which take the CA that LDAP has"},
	{`systemctl restart (chronyd?|ntpd?|systemd-timesyncd)$`, "the edit is a task, and a restart with the old file changes nothing"},
}

func (c pastedCommand) startsWith(pattern string) bool {
	return regexp.MustCompile(`^(?:` + pattern + `)`).MatchString(c.String())
}

func (c pastedCommand) isListedIn(list []reviewedCommand) bool {
	return slices.ContainsFunc(list, func(reviewed reviewedCommand) bool { return c.startsWith(reviewed.pattern) })
}

var (
	inPlaceEditPattern = anyProgram(`(?:sed|perl) (?:-\S+ )*-\w*i\S*`)
	copyPattern        = anyProgram(`cp|mv|install|tee`)
	// keepsDestinationPattern finds the options with which a copy overwrites nothing.
	keepsDestinationPattern = regexp.MustCompile(` --backup=numbered |\binstall -d |\btee -a `)
)

// overwrittenFile returns the file whose content the command replaces, or "".
func (c pastedCommand) overwrittenFile() string {
	for i, word := range c.words[:len(c.words)-1] {
		if next := c.words[i+1]; (word == ">" || word == "--locale-file") && next != "/dev/null" {
			return next
		}
	}

	text := c.String()
	if inPlaceEditPattern.MatchString(text) || copyPattern.MatchString(text) && !keepsDestinationPattern.MatchString(text) {
		return c.words[len(c.words)-1]
	}
	return ""
}

// writesFile reports whether the command changes, copies or moves a file that is not the fix's own.
func (c pastedCommand) writesFile() bool {
	writes := c.overwrittenFile() != "" || slices.Contains(c.words, ">>") || copyPattern.MatchString(c.String())
	return writes && !c.isListedIn(harmlessCommands)
}

// A commandRisk describes what a command can do.
type commandRisk struct {
	isChange, isDisruptive            bool
	isIndependent, isHarmlessFollowUp bool
	// needsGuard is set if the command can lose data. guards then holds the indexes of the commands that prevent that.
	needsGuard bool
	guards     []int
}

func assessRisk(command pastedCommand, all []pastedCommand) commandRisk {
	text, file := command.String(), command.overwrittenFile()
	isDestructive := destructivePattern.MatchString(text)

	risk := commandRisk{
		isDisruptive:       isDestructive || disruptivePattern.MatchString(text),
		isHarmlessFollowUp: command.isListedIn(harmlessFollowUps),
		isIndependent:      command.isListedIn(independentCommands),
		needsGuard:         (isDestructive || file != "") && !command.isListedIn(harmlessCommands),
	}
	risk.isChange = risk.isDisruptive || file != "" || otherChangePattern.MatchString(text)
	if !risk.needsGuard {
		return risk
	}

	// The shell empties a file before the program starts, so a backup is not enough.
	isRedirected := slices.Contains(command.words, ">")
	for i, other := range all {
		backup := backupPattern.FindStringSubmatch(other.String())
		isGuard := backup != nil && backup[1] == file && (!isRedirected || other.words[0] == "test")
		for _, guarded := range guardedCommands {
			isGuard = isGuard || command.startsWith(guarded.pattern) && other.startsWith(guarded.guard)
		}
		if isGuard {
			risk.guards = append(risk.guards, i)
		}
	}
	return risk
}

// A pasteExaminer finds the ways in which pasted fixes can do harm.
type pasteExaminer struct {
	t *testing.T
	// pastesByText spares bash the many fixes that differ only in their commands.
	pastesByText map[string][][]commandOutcome
}

// findHazards returns the violations of these rules by the steps that are pasted into one shell:
//
//   - A command that can lose data runs only after its backup or its guard has succeeded.
//   - After a change has failed, its step changes nothing more, and later steps destroy or interrupt nothing.
//   - No output is redirected over a file's content, and no pipe hides the failure of a program that makes new content.
//   - A step that writes a file has no line that a pager would break.
func (e pasteExaminer) findHazards(steps []string) []string {
	var script stubbedScript
	for i, step := range steps {
		script.add(step, i)
	}

	commands := script.commands
	risks := xslices.Map(commands, func(command pastedCommand) commandRisk { return assessRisk(command, commands) })
	if !slices.ContainsFunc(risks, func(risk commandRisk) bool { return risk.isChange }) {
		return nil
	}
	if e.pastesByText[script.text] == nil {
		e.pastesByText[script.text] = script.pasteWithFailures(e.t)
	}

	hazards := map[string]bool{}
	for _, command := range commands {
		step := steps[command.step]
		if command.writesFile() && strings.Count(paste.FromPager(step), "\n") > strings.Count(step, "\n")+1 {
			hazards["a pager breaks a line of the step that has: "+command.String()] = true
		}
		if command.overwrittenFile() == `"$new"` && slices.Contains(command.words, "|") {
			hazards["a pipe hides a failure: "+command.String()] = true
		}
	}

	for _, outcomes := range e.pastesByText[script.text] {
		for i, outcome := range outcomes {
			command, risk := commands[outcome.index], risks[outcome.index]

			isGuarded := false
			for _, earlier := range outcomes[:i] {
				isGuarded = isGuarded || !earlier.hasFailed && slices.Contains(risk.guards, earlier.index)

				mustStop := risk.isDisruptive && !risk.isHarmlessFollowUp
				if commands[earlier.index].step == command.step {
					mustStop = risk.isChange && !risk.isIndependent
				}
				if mustStop && earlier.hasFailed && risks[earlier.index].isChange {
					hazards["runs after a failed change: "+command.String()] = true
				}
			}
			if risk.needsGuard && !isGuarded {
				hazards["can lose data: "+command.String()] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(hazards))
}

// commandsByShell returns the commands of a remedy's steps for each node and operating system.
func commandsByShell(remedy checks.Remedy) map[string][]string {
	steps := map[string][]string{}
	for _, system := range []string{"ubuntu", "rhel"} {
		for _, step := range remedy.ForSystems(func(string) checks.OS { return checks.OS{ID: system} }) {
			if step.Run != "" {
				steps[system+" "+step.Node] = append(steps[system+" "+step.Node], step.Run)
			}
		}
	}
	return steps
}

// To correct a hazard, use package safecmd, or give advice in place of the command. Add a command to one of the lists
// above only if it cannot lose anything.
func TestSlowNoPastedFixCanLoseData(t *testing.T) {
	examiner := pasteExaminer{t: t, pastesByText: map[string][][]commandOutcome{}}

	isExamined := map[string]bool{}
	forEachRemedy(t, func(check *checks.Check, remedy checks.Remedy) {
		for _, steps := range commandsByShell(remedy) {
			script := strings.Join(steps, "\n")
			if isExamined[script] {
				continue
			}
			isExamined[script] = true

			if hazards := examiner.findHazards(steps); len(hazards) > 0 {
				t.Errorf("%s\n%s\nin this fix:\n%s", check.ID, strings.Join(hazards, "\n"), script)
			}
		}
	})
}

// forEachRemedy calls examine for the general remedy of each check, and for that of each finding in the recorded cases.
func forEachRemedy(t *testing.T, examine func(*checks.Check, checks.Remedy)) {
	suite := programSuite(t)
	for _, module := range suite.Modules() {
		for _, check := range module.Checks {
			examine(check, check.Remedy)
		}

		// RunJudge adds the remedies that need the nodes' identities, and those that a module combines.
		findings := judgeAllCases(t, suite, module)
		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			withIdentities, _ := checkstest.RunJudge(module, testCase.Scope, testCase.Seen)
			findings = append(findings, withIdentities...)
		}
		for _, finding := range findings {
			examine(finding.Check, finding.Remedy)
		}
	}
}

func TestHazardsOfPastingAreFound(t *testing.T) {
	const (
		backup = "cp -p --backup=numbered f f.bak"
		edit   = "sed -i s/a/b/ f"
	)
	examiner := pasteExaminer{t: t, pastesByText: map[string][][]commandOutcome{}}

	for _, steps := range [][]string{
		{edit},
		{"echo a > f"},
		{backup + " && sed s/a/b/ f.bak > f"},
		{`sed s/a/b/ f > "$new"` + "\n" + backup + ` && cp "$new" f`},
		{`iconv f | cat > "$new" &&` + "\n" + backup + ` && cp "$new" f`},
		{"echo " + strings.Repeat("a", 60) + " >> f"},
		{"mv g f"},
		{"su - zextras -c 'cd /tmp && rm -r d'"},
		{backup + "\n" + edit},
		{"cp -p f f.bak && " + edit},
		{backup + " && sed -i s/a/b/ g"},
		{backup + " && grep -q b f || " + edit},
		{backup + " && " + edit, "systemctl restart a"},
		{"usermod -l b a; groupmod -n b a"},
		{"for d in a b; do mkdir $d; done && chmod 700 a"},
	} {
		assert.NotEmpty(t, examiner.findHazards(steps), "%q", steps)
	}

	for _, steps := range [][]string{
		{backup + " &&\n" + edit + " &&\nsystemctl restart a"},
		{"test ! -s f && echo a > f"},
		{`sed s/a/b/ f > "$new" &&` + "\n" + backup + ` && cp "$new" f`},
		{"(set -e\nmkdir a\nchmod 700 a\n)"},
		{"# rm -r d", "grep a f\njournalctl -n 5"},
	} {
		assert.Empty(t, examiner.findHazards(steps), "%q", steps)
	}
}
