package services

import (
	"context"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// startingMailbox returns a mailbox that began its start some minutes ago, and has logged the entry at the last attempts.
func startingMailbox(entry string, attempts int) brokenNode {
	now := time.Now()
	var log strings.Builder
	for i := attempts - 1; i >= 0; i-- {
		log.WriteString(now.Add(-time.Duration(i)*5*time.Second).Format("2006-01-02 15:04:05,000 ") + entry + "\n")
	}
	return brokenNode{
		component: platform.ComponentMailstore,
		unit:      programs.Mailbox.Unit,
		state:     "ActiveState=activating\nSubState=start",
		journal:   now.Add(-3*time.Minute).Format(time.RFC3339) + " a systemd[1]: Starting a.service...\n",
		files:     map[string]string{programs.MailboxLog: log.String()},
	}
}

func TestStartingMailboxAdvisesNoRestart(t *testing.T) {
	finding := startingMailbox("", 0).unitFinding(t)

	assert.Equal(t, checks.Unknown, finding.Status)
	assert.True(t, finding.Marks.Has(mark.InTransition))
	assert.NotContains(t, finding.Remedy.String(), "restart")
}

func TestRepeatedErrorFailsAStartAfterAMinute(t *testing.T) {
	const entry = "WARN  [main] [] misc - Retrying.\nCaused by: a.NewException: the moon is full"

	for attempts, want := range map[int]checks.Status{3: checks.Unknown, 14: checks.Fail} {
		finding := startingMailbox(entry, attempts).unitFinding(t)

		assert.Equal(t, want, finding.Status)
		assert.Equal(t, "carbonio-appserver on a has not finished starting, and keeps logging the same error", finding.Message.String())
		assert.Contains(t, finding.ErrorLines, "Caused by: a.NewException: the moon is full")
	}
}

func TestRefusedDatabasePasswordFailsAtOnce(t *testing.T) {
	_, entry, _ := strings.Cut(carbonio.Output("mailbox/log-database-password"), ",649 ")
	finding := startingMailbox(entry, 3).unitFinding(t)

	assert.Equal(t, checks.Fail, finding.Status)
	assert.Equal(t, "carbonio-appserver on a cannot start because MariaDB rejects its password, zimbra_mysql_password", finding.Message.String())
	assert.Contains(t, strings.Join(finding.ErrorLines, "\n"), "Access denied for user 'zextras'@'localhost'")
	assert.Contains(t, finding.Remedy.String(), "zmmypasswd")
}

func TestEarlierFailureCountsOnlyIfSystemdHasRestartedTheUnit(t *testing.T) {
	const keystoreError = "java.io.IOException: Keystore was tampered with, or password was incorrect"

	node := startingMailbox("", 0)
	failedStart := strings.Replace(journalOfRun(0, 0, "java[7]: "+keystoreError), "Started", "Starting", 1)
	node.journal = failedStart + node.journal

	byHand := node.unitFinding(t)
	assert.Equal(t, checks.Unknown, byHand.Status)
	assert.Empty(t, byHand.ErrorLines)

	node.state += "\nNRestarts=1"
	bySystemd := node.unitFinding(t)
	assert.Equal(t, checks.Fail, bySystemd.Status)
	assert.Contains(t, bySystemd.Message.String(), "cannot open its keystore")
	assert.Equal(t, []string{keystoreError}, bySystemd.ErrorLines)

	currentRun := strings.TrimPrefix(node.journal, failedStart)
	node.journal = journalOfRun(0, time.Second, "java[7]: FATAL no memory") + currentRun
	assert.Equal(t, checks.Fail, node.unitFinding(t).Status, "it died as soon as it had started")

	node.journal = journalOfRun(0, time.Minute, "java[7]: FATAL no memory") + currentRun
	afterCrash := node.unitFinding(t)
	assert.Equal(t, checks.Unknown, afterCrash.Status)
	assert.Contains(t, afterCrash.Message.String(), "is starting again after a failure")
}

func TestUnitThatHasJustBecomeActive(t *testing.T) {
	for state, want := range map[string]string{
		"Type=simple\nActiveEnterTimestampMonotonic=111000000":              "is still starting",
		"Type=notify\nActiveEnterTimestampMonotonic=111000000":              "has just started",
		"Type=simple\nActiveEnterTimestampMonotonic=111000000\nNRestarts=1": "has just started",
		"Type=simple\nActiveEnterTimestampMonotonic=61000000":               "are running",
	} {
		host := hostWithUnits(nil, carbonio.RunningUnit("carbonio-tasks.service", "multi-user.target", state))
		files := host.Files.(fstest.MapFS)
		files["proc/uptime"] = &fstest.MapFile{Data: []byte("121.00 1.00\n")}
		files[meshdef.Dir+"/carbonio-tasks.hcl"] = &fstest.MapFile{Data: []byte(carbonio.Output("hcl/carbonio-tasks"))}
		host.Network = checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			return nil, syscall.ECONNREFUSED
		}}

		scope := checkstest.Scope(checkstest.Node("a", "10.0.0.11"))
		module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{unitsCheck, healthCheck}, Judge: judge}
		findings, _ := judge(scope, checks.NewObservations(checkstest.Observe(t, module, scope, host)))

		units := xslices.Filter(findings, func(finding checks.Finding) bool { return finding.Check == unitsCheck })
		assert.Contains(t, units[len(units)-1].Message.String(), want, state)
	}
}
