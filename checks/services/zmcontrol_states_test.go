package services

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/platform"
)

type fakeProcess struct{ name, executable, commandLine string }

const carbonioJava = "/opt/zextras/common/lib/jvm/java/bin/java"

// The command lines are those of the control scripts in carbonio-core-utils, with fewer options.
var vendorProcesses = map[*programs.Program]fakeProcess{
	programs.LDAP:      {"slapd", "/opt/zextras/common/libexec/slapd", "/opt/zextras/common/libexec/slapd|-l|LOCAL0"},
	programs.Configd:   {"java", carbonioJava, carbonioJava + "|org.python.util.jython|/opt/zextras/libexec/zmconfigd"},
	programs.MariaDB:   {"mysqld", "/opt/zextras/common/sbin/mariadbd", "/opt/zextras/common/sbin/mysqld|--defaults-file=/opt/zextras/conf/my.cnf"},
	programs.Mailbox:   {"java", carbonioJava, "/opt/zextras/common/bin/java|-Dpassword=hunter2|com.zextras.mailbox.Mailbox"},
	programs.Nginx:     {"nginx", "/opt/zextras/common/sbin/nginx", "nginx: master process /opt/zextras/common/sbin/nginx"},
	programs.Memcached: {"memcached", "/opt/zextras/common/bin/memcached", "/opt/zextras/common/bin/memcached|-d"},
	programs.Postfix:   {"master", "/opt/zextras/common/libexec/master", "/opt/zextras/common/libexec/master|-w"},
	programs.Amavis:    {"/opt/zextras/co", "/usr/bin/perl", "/opt/zextras/common/sbin/amavisd (master)"},
	programs.ClamAV:    {"clamd", "/opt/zextras/common/sbin/clamd", "/opt/zextras/common/sbin/clamd"},
	programs.OpenDKIM:  {"opendkim", "/opt/zextras/common/sbin/opendkim", "/opt/zextras/common/sbin/opendkim"},
	programs.Saslauthd: {"saslauthd", "/opt/zextras/common/sbin/saslauthd", "/opt/zextras/common/sbin/saslauthd|-r|-a|zimbra"},
	programs.Freshclam: {"freshclam", "/opt/zextras/common/bin/freshclam", "/opt/zextras/common/bin/freshclam|--daemon"},
	programs.Stats:     {"zmstat-proc", "/usr/bin/perl", "/usr/bin/perl|-w|/opt/zextras/libexec/zmstat-proc"},
	programs.Milter:    {"java", carbonioJava, carbonioJava + "|com.zimbra.cs.milter.MilterServer"},
}

// A zmcontrolServer is a single server with Community Edition on Ubuntu 22.04.
type zmcontrolServer struct {
	processes map[*programs.Program]fakeProcess
	// enabled is empty if LDAP is down.
	enabled []string
	// files are added to those of the server.
	files fstest.MapFS
	// initScript changes the properties of its unit, which left the state "inactive" at the given uptime.
	initScript          string
	initScriptStartedAt time.Duration
}

const zmcontrolServerUptime = time.Hour

func newZmcontrolServer(stopped ...*programs.Program) *zmcontrolServer {
	server := &zmcontrolServer{
		processes: maps.Clone(vendorProcesses),
		enabled:   strings.Fields("amavis antispam antivirus directory-server mailbox memcached mta opendkim proxy service stats"),
		files: checkstest.FakeFiles(map[string]string{
			milterOptionsPath[1:]: "zimbraMilterServerEnabled=TRUE\n",
			"proc/uptime":         fmt.Sprintf("%.2f 0", zmcontrolServerUptime.Seconds()),
		}),
	}
	server.files["proc/1/exe"] = linkTo("/usr/lib/systemd/systemd")
	for _, program := range stopped {
		delete(server.processes, program)
	}
	return server
}

func linkTo(target string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(target), Mode: fs.ModeSymlink}
}

func (s *zmcontrolServer) writeLog(path, content string, age time.Duration) {
	s.files[path[1:]] = &fstest.MapFile{Data: []byte(content), ModTime: time.Now().Add(-age)}
}

func (s *zmcontrolServer) scope() checks.Scope {
	scope := checkstest.Scope(checkstest.Node("a", "",
		platform.ComponentDirectory, platform.ComponentMailstore, platform.ComponentProxy, platform.ComponentMTA))
	scope.Vantages[0].OS.Version = "22.04"
	scope.Vantages[0].Edition = checks.EditionCommunity
	return scope
}

func (s *zmcontrolServer) host() checks.Host {
	host := hostWithUnits(initFiles, meshAgentUnitState, unitInState("init-script", programs.InitScriptUnit, s.initScript))
	files, showUnits := host.Files.(fstest.MapFS), host.Run
	maps.Copy(files, s.files)

	var machine checkstest.FakeMachine
	for program, process := range s.processes {
		pid := 100 + slices.Index(programs.All, program)
		machine.Programs = append(machine.Programs, checks.Process{PID: pid, Name: process.name})
		files[fmt.Sprintf("proc/%d/exe", pid)] = linkTo(process.executable)
		files[fmt.Sprintf("proc/%d/cmdline", pid)] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(process.commandLine, "|", "\x00"))}
	}

	host.Machine = machine
	host.Zextras = checkstest.FakeCommands(nil)
	host.Run = func(ctx context.Context, name string, args ...string) (string, error) {
		if slices.Contains(args, "--value") {
			return fmt.Sprintln(s.initScriptStartedAt.Microseconds()), nil
		}
		return showUnits(ctx, name, args...)
	}
	if len(s.enabled) == 0 {
		return host
	}
	return provisioningtest.Serve(host, "a", provisioningtest.Directory{
		Servers: map[string]provisioningtest.Values{"a": {provisioning.ServiceEnabled: s.enabled}},
	})
}

func (s *zmcontrolServer) check(t *testing.T) ([]checks.Finding, string) {
	t.Helper()
	return runCheck(t, unitsCheck, s.scope(), s.host())
}

func TestEachProgramHasItsOwnStateUnderZmcontrol(t *testing.T) {
	_, got := newZmcontrolServer().check(t)
	assert.Equal(t, "pass all required Carbonio services on a are running (15 units)", got)

	for program := range vendorProcesses {
		want := "^fail " + program.Unit + " on a is stopped$"
		switch {
		case program == programs.Stats:
			want = "^pass "
		case program.IsMinor:
			want = strings.Replace(want, "fail", "warn", 1)
		}

		_, got := newZmcontrolServer(program).check(t)
		assert.Regexp(t, want, got)
	}
}

func TestOnlyCarboniosExecutableCounts(t *testing.T) {
	impostors := map[*programs.Program]fakeProcess{
		programs.Nginx:   {"nginx", "/usr/sbin/nginx", vendorProcesses[programs.Nginx].commandLine},
		programs.Postfix: {"master", "/opt/zextras-old/master", ""},
		programs.Mailbox: {"java", "/usr/lib/jvm/bin/java", vendorProcesses[programs.Mailbox].commandLine},
		programs.Milter:  {"java", carbonioJava, carbonioJava + "|com.zimbra.cs.account.ProvUtil"},
		programs.LDAP:    {"slapcat", "/opt/zextras/common/libexec/slapd", "slapcat"},
		programs.Amavis:  {"less", "/usr/bin/less", vendorProcesses[programs.Amavis].commandLine},
	}
	for program, impostor := range impostors {
		server := newZmcontrolServer()
		server.processes[program] = impostor
		_, got := server.check(t)
		assert.Equal(t, "fail "+program.Unit+" on a is stopped", got)
	}

	moved := newZmcontrolServer()
	moved.files["opt/zextras/common/sbin/nginx"] = linkTo("/srv/nginx")
	moved.processes[programs.Nginx] = fakeProcess{name: "nginx", executable: "/srv/nginx (deleted)"}
	moved.processes[programs.Configd] = fakeProcess{name: "configd", executable: "/opt/zextras/bin/configd"}
	_, got := moved.check(t)
	assert.Regexp(t, "^pass ", got)
}

func TestNoCommandLineIsStored(t *testing.T) {
	server := newZmcontrolServer(programs.Nginx)
	module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{unitsCheck}}

	stored, err := json.Marshal(checkstest.Observe(t, module, server.scope(), server.host()))
	require.NoError(t, err)
	assert.Contains(t, string(stored), programs.Mailbox.Unit)
	assert.NotContains(t, string(stored), "hunter2")
}

func TestAMissingProcessIsStoppedOnlyIfItIsEnabled(t *testing.T) {
	server := newZmcontrolServer(programs.OpenDKIM, programs.Milter)
	server.enabled = slices.DeleteFunc(server.enabled, func(service string) bool { return service == "opendkim" })
	delete(server.files, milterOptionsPath[1:])
	_, got := server.check(t)
	assert.Regexp(t, "^pass ", got)

	server.enabled = nil
	_, got = server.check(t)
	assert.Regexp(t, "^unknown not checked [^\n]*$", got, "only LDAP knows whether OpenDKIM must run")

	delete(server.processes, programs.LDAP)
	_, got = server.check(t)
	assert.Equal(t, "fail carbonio-openldap on a is stopped", got)
}

func TestZmcontrolIsRunOnlyForHiddenProcessesOrAdvanced(t *testing.T) {
	server := newZmcontrolServer()
	check := func(edition checks.Edition, status string) string {
		scope, host := server.scope(), server.host()
		scope.Vantages[0].Edition = edition
		host.Zextras = checkstest.FakeCommands(map[string]string{"zmcontrol status": carbonio.Output(status)})
		_, got := runCheck(t, unitsCheck, scope, host)
		return got
	}

	assert.Regexp(t, "^pass ", check(checks.EditionCommunity, "zmcontrol/advanced-down"))
	assert.Regexp(t, "^fail Carbonio Advanced on a is not running", check(checks.EditionAdvanced, "zmcontrol/advanced-down"))
	assert.Regexp(t, "^pass ", check(checks.EditionAdvanced, "zmcontrol/stopped"), "the processes decide")

	delete(server.files, "proc/1/exe")
	server.processes = nil
	assert.Regexp(t, "^pass [^\n]*$", check(checks.EditionCommunity, "zmcontrol/mailstore"))
}

func TestAStopOfAllIsOneFailure(t *testing.T) {
	server := newZmcontrolServer(programs.MailServices...)
	server.enabled = nil
	server.writeLog(programs.MailboxOutput, "java.io.IOException: from last week\n", time.Hour)

	findings, _ := server.check(t)
	assert.Contains(t, findings[0].Message.String(), "no mail services are running")
	assert.Equal(t, zmcontrolStartRemedy.String(), findings[0].Remedy.String())
	assert.Contains(t, findings[0].Aliases, programs.Amavis.Ref("a"))
	for _, finding := range findings[1:] {
		assert.Contains(t, finding.Needs, unitsCheck.Ref("a"), finding.Target)
		assert.Empty(t, finding.ErrorLines, finding.Target)
	}
}

func TestABootIsStartingForTenMinutes(t *testing.T) {
	server := newZmcontrolServer(programs.MailServices...)
	server.enabled, server.initScript = nil, "ActiveState=activating"

	server.initScriptStartedAt = zmcontrolServerUptime - 9*time.Minute
	_, got := server.check(t)
	assert.Contains(t, got, "unknown carbonio-antivirus on a is waiting to start")
	assert.NotRegexp(t, "(?m)^(fail|warn)", got)

	server.initScriptStartedAt = zmcontrolServerUptime - 11*time.Minute
	_, got = server.check(t)
	assert.Regexp(t, "^fail no mail services are running", got)
}

func TestAStoppedJVMQuotesItsOutput(t *testing.T) {
	const fatal = "2027-01-04 12:00:00,000 FATAL [main] [] system - Unable to write the redo log\n"
	heapLines := []string{
		"Invalid initial heap size: -Xms4gm",
		"Error: Could not create the Java Virtual Machine.",
		"Error: A fatal exception has occurred. Program will exit.",
	}

	tests := map[string]struct {
		output string
		// logAge is that of a fatal line in mailbox.log. The output is an hour old.
		logAge time.Duration
		want   []string
	}{
		"after an older fatal line": {"earlier\n" + strings.Join(heapLines, "\n") + "\n", 2 * time.Hour, heapLines},
		"any wording":               {"one\ntwo\n\nthree\nfor eve@example.com\n", 2 * time.Hour, []string{"two", "three", "for …"}},
		"a stack trace":             {"java.io.IOException: x\n" + strings.Repeat("\tat a.B.c(B.java:1)\n", 5), 2 * time.Hour, []string{"java.io.IOException: x"}},
		"before a later fatal line": {"started\n", time.Minute, []string{"FATAL system - Unable to write the redo log"}},
	}
	for name, test := range tests {
		server := newZmcontrolServer(programs.Mailbox)
		server.writeLog(programs.MailboxOutput, test.output, time.Hour)
		server.writeLog(programs.MailboxLog, fatal, test.logAge)

		findings, _ := server.check(t)
		assert.Equal(t, test.want, findings[0].ErrorLines, name)
		assert.Contains(t, findings[0].Remedy.String(), programs.MailboxOutput, name)
	}

	server := newZmcontrolServer(programs.Milter)
	server.writeLog(programs.Milter.Output, heapLines[0], time.Hour)
	findings, _ := server.check(t)
	assert.Equal(t, heapLines[:1], findings[0].ErrorLines)
}

// The mailbox retries for ever, so it has a process. zmstorectl uses the same password, and calls MariaDB stopped.
func TestAWrongDatabasePasswordIsNamedUnderZmcontrol(t *testing.T) {
	var log string
	for age := 20 * time.Second; age >= 0; age -= 5 * time.Second {
		log += time.Now().Add(-age).Format(time.DateTime) + ",000 WARN  [main] [] misc - Could not establish a connection to the database.\n" +
			"Caused by: java.sql.SQLException: Access denied for user 'zextras'@'localhost' (using password: YES)\n"
	}
	server := newZmcontrolServer()
	server.writeLog(programs.MailboxLog, log, 0)

	const want = "fail carbonio-appserver on a cannot start because MariaDB rejects its password, zimbra_mysql_password"
	_, got := server.check(t)
	assert.Equal(t, want, got)

	delete(server.files, "proc/1/exe")
	host := server.host()
	host.Zextras = checkstest.FakeCommands(map[string]string{"zmcontrol status": "\tmailbox Stopped\n\t\tmysql.server is not running.\n"})
	_, got = runCheck(t, unitsCheck, server.scope(), host)
	assert.Equal(t, want, got)
}
