package kafka

import (
	"context"
	"net"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/programs"
)

func TestEmptyLogDirectoryIsFormattedOnlyOnRequest(t *testing.T) {
	recorded := checkstest.ReadCase(t, Module, "broker_down")
	isBrokerFailure := func(f checks.Finding) bool { return f.Check == brokersCheck && f.Status == checks.Fail }

	judgeWithFile := func(name string) checks.Finding {
		findings, _ := judgeKafka(recorded.Scope, checks.NewObservations(recorded.Seen))
		down := findings[slices.IndexFunc(findings, isBrokerFailure)].Target

		host := checks.Host{
			Files: checkstest.FakeFiles(map[string]string{
				serverPropertiesPath[1:]:      "log.dirs=" + kafkaDataDir + "\n",
				kafkaDataDir[1:] + "/" + name: "",
			}),
			Machine: checkstest.FakeMachine{},
			Run:     failedBrokerCommands,
			Network: refusingNetwork,
		}
		scope := checkstest.Scope(recorded.Scope.Node(down))
		module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{brokersCheck}, Judge: judgeKafka}
		local := slices.DeleteFunc(checkstest.Observe(t, module, scope, host), func(o checks.Observation) bool {
			return o.Kind == brokerProbe.Kind
		})

		findings, _ = judgeKafka(recorded.Scope, checks.NewObservations(append(local, recorded.Seen...)))
		require.True(t, slices.ContainsFunc(findings, isBrokerFailure))
		return findings[slices.IndexFunc(findings, isBrokerFailure)]
	}

	empty := judgeWithFile(".lock")
	assert.Regexp(t, `(?m)^# .*kafka-storage.sh format --ignore-formatted -t \S+ `, empty.Remedy.String())
	assert.NotRegexp(t, `(?m)^[^#\n]*(format|start)`, empty.Remedy.String(), "the disk may only be unmounted")
	assert.Equal(t, []string{`Exception in thread "main" java.lang.RuntimeException: No readable meta.properties files found.`}, empty.ErrorLines)

	withData := judgeWithFile("events-0/00000000000000000000.log")
	assert.NotRegexp(t, "format|Start Kafka", withData.Remedy.String())
}

var refusingNetwork = checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
	return nil, syscall.ECONNREFUSED
}}

// failedBrokerCommands answers as systemctl and journalctl do after Kafka 4.0 has failed to start.
func failedBrokerCommands(_ context.Context, name string, _ ...string) (string, error) {
	if name == "systemctl" {
		return "Id=" + programs.Kafka.UnitFile() + "\nActiveState=failed\n", nil
	}
	return `2026-01-02T10:00:03+0000 a systemd[1]: carbonio-kafka.service: Failed with result 'exit-code'.
2026-01-02T10:00:03+0000 a java[7]: Exception in thread "main" java.lang.RuntimeException: No readable meta.properties files found.
2026-01-02T10:00:00+0000 a systemd[1]: Started carbonio-kafka.service.
`, nil
}

func TestAFailedRunIsReadOnce(t *testing.T) {
	prefix := time.Now().Format(time.RFC3339) + " svc1 "
	journal := prefix + "systemd[1]: Starting carbonio-kafka.service...\n" +
		prefix + "java[7]: ERROR some reason\n" +
		prefix + "systemd[1]: carbonio-kafka.service: Failed with result 'exit-code'.\n"

	for _, state := range []string{"activating\nSubState=auto-restart", "failed", "inactive"} {
		var readings int
		run := func(_ context.Context, command string, args ...string) (string, error) {
			switch {
			case command == "journalctl" && !slices.Contains(args, "_PID=1"):
				readings++
				return carbonio.NewestFirst(journal), nil
			case command == "systemctl":
				return "Id=" + args[2] + "\nActiveState=" + map[string]string{programs.Kafka.UnitFile(): state}[args[2]] + "\n", nil
			}
			return "", nil
		}

		host := checks.Host{Run: run, Files: checkstest.FakeFiles(nil), Machine: checkstest.FakeMachine{}}
		data, err := observeLocalBroker(t.Context(), host, checks.Target[checks.NoParams]{})
		require.NoError(t, err)
		assert.True(t, data.HasFailed, state)
		assert.Contains(t, data.ErrorLines, "ERROR some reason", state)
		assert.Equal(t, 1, readings, "in the state %s", state)
	}
}

func TestARestartedBrokerQuotesItsFirstCrash(t *testing.T) {
	const fatal = "ERROR kafka.Kafka$ - Exiting Kafka due to fatal exception"
	prefix := time.Now().Format(time.RFC3339) + " svc1 "
	journal := prefix + "java[7]: " + fatal + "\n" +
		prefix + "systemd[1]: carbonio-kafka.service: Failed with result 'exit-code'.\n" +
		prefix + "systemd[1]: Started carbonio-kafka.service.\n" +
		prefix + "java[8]: ERROR Exceptionally slow controller event\n"
	run := func(_ context.Context, command string, args ...string) (string, error) {
		if command == "journalctl" {
			return carbonio.NewestFirst(journal), nil
		}
		return "Id=" + args[2] + "\nActiveState=active\nNRestarts=1\n", nil
	}

	host := checks.Host{Run: run, Files: checkstest.FakeFiles(nil), Machine: checkstest.FakeMachine{}}
	data, err := observeLocalBroker(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	assert.Equal(t, []string{fatal}, data.LinesToQuote())
}
