package services

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

// A brokenNode is a node with one unit of interest. Its ports refuse connections.
type brokenNode struct {
	component platform.Component
	unit      string
	// state holds the properties in which the unit differs from a running one, which has been active for a minute.
	state     string
	journal   string
	files     map[string]string
	listeners []checks.Listener
	// hangsUp makes the ports close each connection instead.
	hangsUp bool
}

const (
	failedState  = "ActiveState=failed\nSubState=failed\nResult=exit-code"
	stoppedState = "ActiveState=inactive\nSubState=dead"
)

// journalOfRun returns the entries of a run that was active for the given time and has failed, as systemd 252 logs
// them. The run is still going on if that time is negative.
func journalOfRun(minute int, uptime time.Duration, output string) string {
	start := time.Date(2026, 1, 2, 10, minute, 0, 0, time.UTC)
	entry := func(at time.Time, text string) string { return at.Format(time.RFC3339) + " a " + text + "\n" }

	journal := entry(start, "systemd[1]: Started a.service.")
	for line := range strings.Lines(output) {
		journal += entry(start, strings.TrimSpace(line))
	}
	if uptime >= 0 {
		journal += entry(start.Add(uptime), "systemd[1]: a.service: Failed with result 'exit-code'.")
	}
	return journal
}

// findings returns the findings of the checks on units, ports and logs.
func (n brokenNode) findings(t *testing.T) []checks.Finding {
	host := hostWithUnits(nil, carbonio.RunningUnit(n.unit+".service", "multi-user.target", n.state))
	files := host.Files.(fstest.MapFS)
	files["proc/uptime"] = &fstest.MapFile{Data: []byte("121.00 1.00\n")}
	for path, content := range n.files {
		files[path[1:]] = &fstest.MapFile{Data: []byte(content), ModTime: time.Now()}
	}

	showUnits := host.Run
	host.Run = func(ctx context.Context, name string, args ...string) (string, error) {
		switch {
		case name == "systemctl":
			return showUnits(ctx, name, args...)
		case args[1] == n.unit:
			return carbonio.NewestFirst(n.journal), nil
		}
		return "", nil
	}
	host.Zextras = checkstest.FakeCommands(nil)
	host.Machine = checkstest.FakeMachine{Sockets: n.listeners}
	host.Network = checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
		return nil, syscall.ECONNREFUSED
	}}
	if n.hangsUp {
		host.Network = hostDialingOnly(checkstest.Serve(t, func(net.Conn) {})).Network
	}

	scope := checkstest.Scope(checkstest.Node("a", "10.0.0.11", n.component))
	module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{unitsCheck, portsCheck, logsCheck}, Judge: judge}
	findings, _ := judge(scope, checks.NewObservations(checkstest.Observe(t, module, scope, host)))
	return findings
}

func (n brokenNode) finding(t *testing.T, check *checks.Check, target string) checks.Finding {
	t.Helper()

	findings := n.findings(t)
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == check && f.Target == target })
	require.GreaterOrEqual(t, i, 0, checkstest.RenderFindings(findings))
	return findings[i]
}

func (n brokenNode) unitFinding(t *testing.T) checks.Finding {
	t.Helper()
	return n.finding(t, unitsCheck, n.unit+" on a")
}

func listenerOn(address, process string) checks.Listener {
	at := netip.MustParseAddrPort(address)
	return checks.Listener{Protocol: "tcp", Address: at.Addr(), Port: int(at.Port()), Process: process}
}

func TestFailedUnitShowsItsErrorInAnyWording(t *testing.T) {
	for _, name := range []string{"directory-busy", "no-user", "no-urls", "no-localconfig", "not-set-up"} {
		output := carbonio.Output("service-discoverd/" + name)
		_, want, _ := strings.Cut(strings.TrimSpace(output), ": ")

		for _, state := range []string{failedState, stoppedState} {
			node := brokenNode{component: platform.ComponentMTA, unit: programs.Consul.Unit, state: state, journal: journalOfRun(0, 0, output)}
			finding := node.unitFinding(t)

			assert.Equal(t, []string{want}, finding.ErrorLines)
			assert.Equal(t, []string{programs.Consul.Unit}, finding.Units)
			assert.NotContains(t, checkstest.RenderFindings([]checks.Finding{finding}), want)
			assert.NotRegexp(t, "Find out why|Start ", finding.Remedy.String())
		}
	}
}

func TestHeadlineNamesTheHolderOfAPort(t *testing.T) {
	const consulError = "consul[7]: [ERROR] agent: listen tcp 10.0.0.11:8300: bind: address already in use"

	for want, node := range map[string]brokenNode{
		"carbonio-postfix on a has failed, and exim4 is using its port 25": {
			unit: "carbonio-postfix", state: failedState, listeners: []checks.Listener{listenerOn("127.0.0.1:25", "exim4")},
		},
		"carbonio-postfix on a is stopped, and exim4 is using its port 25": {
			unit: "carbonio-postfix", state: stoppedState, listeners: []checks.Listener{listenerOn("0.0.0.0:25", "exim4")},
		},
		"carbonio-postfix on a has failed": {
			unit: "carbonio-postfix", state: failedState, listeners: []checks.Listener{listenerOn("0.0.0.0:25", "master")},
		},
		"service-discover on a has failed, and consul is using its port 8300": {
			unit: programs.Consul.Unit, state: failedState, listeners: []checks.Listener{listenerOn("0.0.0.0:8300", "consul")},
			journal: journalOfRun(0, 0, consulError),
		},
	} {
		node.component = platform.ComponentMTA
		finding := node.unitFinding(t)

		assert.Equal(t, want, finding.Message.String())
		assert.Equal(t, strings.Contains(want, "is using"), finding.ExplainsUnits, want)
	}
}

func TestRepairedServiceIsNoRestartLoop(t *testing.T) {
	const tooLongOffline = "refusing to rejoin cluster because server has been offline"

	for uptime, want := range map[time.Duration]checks.Status{
		time.Second:      checks.Warn,
		40 * time.Second: checks.Fail, // The unit may be between two crashes.
		90 * time.Second: checks.Fail,
	} {
		node := brokenNode{component: platform.ComponentMTA, unit: programs.Consul.Unit, state: "NRestarts=4"}
		for minute := 0; minute < 8; minute += 2 {
			node.journal += journalOfRun(minute, uptime, "a[7]: "+tooLongOffline)
		}
		node.journal += journalOfRun(8, -1, "")

		unit, log := node.unitFinding(t), node.finding(t, logsCheck, tooLongOffline)
		assert.Equal(t, want, unit.Status, uptime)
		assert.Equal(t, want == checks.Fail, log.ExplainsUnits, uptime)
		if want == checks.Warn {
			assert.Regexp(t, "running again for (1 minute|60 seconds), after systemd restarted it 4 times", unit.Message.String())
			assert.Equal(t, checks.Skip, log.Status)
		}
	}

	justRestarted := brokenNode{
		component: platform.ComponentMTA, unit: programs.Consul.Unit, state: "NRestarts=4\nActiveEnterTimestampMonotonic=121004000",
	}
	assert.Equal(t, checks.Fail, justRestarted.unitFinding(t).Status)

	unknownHistory := brokenNode{component: platform.ComponentMTA, unit: programs.Consul.Unit, state: "NRestarts=4"}
	assert.Equal(t, checks.Fail, unknownHistory.unitFinding(t).Status)
}

func TestEarlierErrorDoesNotExplainALaterFailure(t *testing.T) {
	const pattern = "consul execute failed"

	node := brokenNode{component: platform.ComponentMTA, unit: programs.Consul.Unit, state: failedState}
	node.journal = journalOfRun(0, 0, "service-discoverd[7]: "+pattern)
	assert.True(t, node.finding(t, logsCheck, pattern).ExplainsUnits)

	node.journal += journalOfRun(1, 0, "service-discoverd[8]: failed to parse main.json")
	assert.Equal(t, checks.Skip, node.finding(t, logsCheck, pattern).Status)
	assert.Equal(t, []string{"failed to parse main.json"}, node.unitFinding(t).ErrorLines)
}

func TestListeningOnLoopbackIsOneProblem(t *testing.T) {
	node := brokenNode{component: platform.ComponentMTA, unit: "carbonio-postfix"}
	for _, port := range []int{25, 465, 587} {
		node.listeners = append(node.listeners, listenerOn(fmt.Sprint("127.0.0.1:", port), "master"))
	}

	group := node.finding(t, portsCheck, "carbonio-postfix on a")
	assert.Contains(t, group.Message.String(), "listens only on loopback")
	assert.Equal(t, portsCheck.Ref(group.Target), node.finding(t, portsCheck, "a:465/tcp").Whole)
}

func nginxLog(text string) map[string]string {
	return map[string]string{"/opt/zextras/log/nginx.log": time.Now().Format("2006/01/02 15:04:05 ") + text + "\n"}
}

func TestProgramThatHangsUpIsOneProblemWithItsAlert(t *testing.T) {
	node := brokenNode{
		component: platform.ComponentProxy,
		unit:      programs.Nginx.Unit,
		files:     nginxLog("[alert] 9#9: 200 worker_connections are not enough"),
		hangsUp:   true,
	}

	group := node.finding(t, portsCheck, "carbonio-nginx on a")
	assert.Equal(t, []string{"[alert] 200 worker_connections are not enough"}, group.ErrorLines)
	assert.Equal(t, portsCheck.Ref(group.Target), node.finding(t, portsCheck, "a:143/tcp").Whole)
	assert.True(t, node.finding(t, logsCheck, "worker_connections are not enough").ExplainsUnits)

	node.hangsUp = false
	assert.False(t, node.finding(t, logsCheck, "worker_connections are not enough").ExplainsUnits)
}

func TestOnlyNginxItselfReportsAnUnwritableDirectory(t *testing.T) {
	const denied = `open() "/opt/zextras/data/tmp/nginx/client/0000000021" failed (13: Permission denied)`

	node := brokenNode{component: platform.ComponentProxy, unit: programs.Nginx.Unit}
	node.files = nginxLog("[crit] 9#9: *5 " + denied + `, client: 203.0.113.9, request: "POST /ann HTTP/1.1"`)
	assert.Equal(t, denied, node.finding(t, logsCheck, "/opt/zextras/data/tmp/nginx").Evidence["seen"].String())

	node.files = nginxLog(`[error] 9#9: *5 no such file, request: "GET /[crit] 9#9: ` + denied + ` worker_connections are not enough"`)
	assert.Equal(t, checks.Pass, node.finding(t, logsCheck, "/opt/zextras/log/nginx.log on a").Status)
}

func TestStoppedOpenDKIMHoldsMail(t *testing.T) {
	node := brokenNode{component: platform.ComponentMTA, unit: "carbonio-opendkim", state: stoppedState}
	assert.Contains(t, node.unitFinding(t).Evidence["stops"].String(), "the mail that users send")
}
