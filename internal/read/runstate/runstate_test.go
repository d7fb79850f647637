package runstate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/systemd"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
)

const (
	activating    = "ActiveState=activating\nSubState=start\n"
	betweenStarts = "ActiveState=activating\nSubState=auto-restart\nResult=exit-code\n"
	inactive      = "ActiveState=inactive\nSubState=dead\n"
	uptime        = time.Hour
)

func activeFor(period time.Duration) string {
	return fmt.Sprintf("ActiveState=active\nSubState=running\nActiveEnterTimestampMonotonic=%d\n", (uptime - period).Microseconds())
}

// units holds the properties that systemctl shows for each program.
type units map[*programs.Program]string

// readStatus returns the status of a program that has the given journal.
func (u units) readStatus(t *testing.T, program *programs.Program, journal string) Status {
	t.Helper()

	byName := map[string]string{}
	for other, properties := range u {
		byName[other.UnitFile()] = properties
	}
	run := func(_ context.Context, command string, args ...string) (string, error) {
		if command == "systemctl" {
			return strings.Join(xslices.Map(args[2:], func(name string) string { return "Id=" + name + "\n" + cmp.Or(byName[name], inactive) }), "\n"), nil
		}
		lines := xslices.Filter(strings.SplitAfter(journal, "\n"), func(line string) bool {
			return args[1] == program.Unit && (!slices.Contains(args, "COMMAND=ExecStartPre") || strings.Contains(line, "Control process"))
		})
		return carbonio.NewestFirst(strings.Join(lines, "")), nil
	}

	files := checkstest.FakeFiles(map[string]string{"proc/uptime": fmt.Sprint(uptime.Seconds(), " 0")})
	node, err := Read(t.Context(), checks.Host{Run: run, Files: files, Machine: checkstest.FakeMachine{}}, program)
	require.NoError(t, err)
	return node.StatusOf(program)
}

// failedStarts returns the journal of a unit whose "Control" or "Main" process has failed every five seconds between two
// times in the past, as systemd 252 logs that.
func failedStarts(from, until time.Duration, process, output string) string {
	var journal strings.Builder
	for ago := from; ago >= until; ago -= 5 * time.Second {
		log := func(text string) {
			journal.WriteString(time.Now().Add(-ago).Format(time.RFC3339) + " a " + text + "\n")
		}

		log("systemd[1]: Starting a.service...")
		if output != "" {
			log("sh[7]: " + output)
		}
		log("systemd[1]: a.service: " + process + " process exited, code=exited, status=1/FAILURE")
		log("systemd[1]: a.service: Failed with result 'exit-code'.")
		log("systemd[1]: a.service: Scheduled restart job, restart counter is at 1.")
	}
	return journal.String()
}

func TestStatesOfTheMailbox(t *testing.T) {
	for properties, want := range map[string]Status{
		activating:           {Starting, Ordinary},
		inactive:             {Stopped, Ordinary},
		inactive + "Job=7\n": {Starting, Waiting},
		"ActiveState=deactivating\nSubState=stop\nJob=7\n": {Starting, Stopping},
		activeFor(5 * time.Second):                         {Running, JustStarted},
		activeFor(5 * time.Minute):                         {Running, Ordinary},
		activating + "NRestarts=1\n":                       {Starting, AfterFailure},
		activating + "NRestarts=20\n":                      {Crashing, RestartLoop},
		betweenStarts:                                      {Crashing, Failed},
	} {
		assert.Equal(t, want, units{programs.Mailbox: properties}.readStatus(t, programs.Mailbox, ""), properties)
	}
}

func TestBootUnderZmcontrol(t *testing.T) {
	booting := units{programs.ByUnit(programs.InitScriptUnit): activating}

	assert.Equal(t, Starting, booting.readStatus(t, programs.Amavis, "").State)
	assert.Equal(t, Stopped, booting.readStatus(t, programs.Consul, "").State, "zmcontrol does not start it")
}

func TestRetriesWhileConfigdStarts(t *testing.T) {
	const (
		retried = betweenStarts + "NRestarts=50\n"
		late    = 4 * time.Minute
		tooLate = MaxWait + time.Minute
	)
	waiting, looping := Status{Starting, Retried}, Status{Crashing, RestartLoop}

	synctest.Test(t, func(t *testing.T) {
		for name, test := range map[string]struct {
			configd, nginx, journal string
			want                    Status
		}{
			"configd does not listen yet": {activeFor(late), retried, failedStarts(late, 0, "Control", ""), waiting},
			"netcat is quicker than echo": {activeFor(late), retried, failedStarts(late, 0, "Control", "/bin/sh: 1: echo: echo: I/O error"), waiting},
			"configd is not active yet":   {activating, retried, failedStarts(late, 0, "Main", "no configuration"), waiting},
			"the wait is over": {
				activeFor(late), activeFor(time.Second) + "NRestarts=50\n", failedStarts(late, 5*time.Second, "Control", ""), Status{Running, JustStarted},
			},

			"configd never listens":    {activeFor(tooLate), retried, failedStarts(tooLate, 0, "Control", ""), looping},
			"configd is never active":  {activating, retried, failedStarts(tooLate, 0, "Control", ""), looping},
			"configd is stopped":       {inactive, retried, failedStarts(late, 0, "Control", ""), looping},
			"configd started long ago": {activeFor(uptime / 2), retried, failedStarts(late, 0, "Control", ""), looping},
			"netcat is broken":         {activeFor(late), retried, failedStarts(late, 0, "Control", "netcat: not found"), looping},
			"nginx fails after the wait": {
				activeFor(late), retried, failedStarts(late, time.Minute, "Control", "") + failedStarts(time.Minute/2, 0, "Main", ""), looping,
			},
		} {
			node := units{programs.Configd: test.configd, programs.Nginx: test.nginx}
			assert.Equal(t, test.want, node.readStatus(t, programs.Nginx, test.journal), name)
		}
	})
}

func TestRecoveryOfMariaDB(t *testing.T) {
	recovered := carbonio.Output("mariadb/log-recovery")
	recovering, _, _ := strings.Cut(recovered, "128 rollback segments")

	assert.True(t, endsInRecovery(recovering))
	assert.False(t, endsInRecovery(recovered))
	assert.False(t, endsInRecovery(recovering+"\n2026-12-31 10:29:23 0 [ERROR] Aborting\n"+recovering), "it dies at each attempt")

	node := Node{
		Histories: map[string]History{programs.MariaDB.Unit: {IsRecovering: true}},
		Zmcontrol: map[string]bool{programs.MariaDB.Unit: true},
	}
	assert.Equal(t, Status{Starting, Recovering}, node.StatusOf(programs.MariaDB))
}

func TestUnitThatBecameActiveDuringTheProbesWasStarting(t *testing.T) {
	unit := systemd.UnitDetails{Name: programs.Nginx.UnitFile(), Active: "active", For: time.Second}

	for probedFor, want := range map[time.Duration]State{2 * time.Second: Starting, time.Second / 2: Running} {
		assert.Equal(t, want, Node{Units: []systemd.UnitDetails{unit}, ProbedFor: probedFor}.StatusOf(programs.Nginx).State)
	}
}

func TestAStartFailsAtOnceOnlyForAnErrorThatItCannotOvercome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for message, want := range map[string]State{WrongDatabasePassword.text: Crashing, "Connection refused": Starting} {
			journal := time.Now().Format(time.RFC3339) + " a systemd[1]: Starting a.service...\n"
			for range 8 {
				time.Sleep(5 * time.Second)
				journal += time.Now().Format(time.RFC3339) + " a java[7]: ERROR " + message + "\n"
			}

			status := units{programs.Mailbox: activating}.readStatus(t, programs.Mailbox, journal)
			assert.Equal(t, Status{want, RepeatsError}, status, message)
		}
	})
}

func TestAHistoryThatWasCutShortIsDropped(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	answerOnce := func(context.Context, string, ...string) (string, error) {
		defer cancel()
		return carbonio.NewestFirst(failedStarts(time.Minute, 0, "Control", "")), ctx.Err()
	}
	unit := systemd.UnitDetails{Name: programs.Mailbox.UnitFile(), Restarts: 11}

	history, hasFailed := ReadHistory(ctx, checks.Host{Run: answerOnce, Files: checkstest.FakeFiles(nil)}, unit)
	assert.Zero(t, history)
	assert.False(t, hasFailed)
}
