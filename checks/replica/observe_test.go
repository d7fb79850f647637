package replica

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

// observeAsJSON runs a probe and returns its data as JSON, or the text of its error.
func observeAsJSON[Params, Data any](
	t *testing.T, probe *checks.Probe[Params, Data], host checks.Host, target checks.Target[Params],
) string {
	t.Helper()

	data, err := probe.Observe(t.Context(), host, target)
	if err != nil {
		return err.Error()
	}

	text, err := json.Marshal(data)
	require.NoError(t, err)

	return string(text)
}

func TestObserveLicence(t *testing.T) {
	const wantComplete = `{"type":"Purchased","included":true,"quantity":1000,"ends":"2026-12-31T00:00:00Z",` +
		`"accounts":6,"seats":1000}`
	licenceWith := func(replacements ...string) string { return carbonio.Output("carbonio/licence", replacements...) }

	tests := []struct{ output, want string }{
		{output: licenceWith(), want: wantComplete},
		{output: licenceWith(`"1000"`, "1000", "1798675200000", `"2026-12-31"`), want: wantComplete},
		{
			output: licenceWith("1000", "unlimited", "1798675200000", "0"),
			want:   `{"type":"Purchased","included":true,"accounts":6,"seats":0}`,
		},
		{
			output: carbonio.Output("carbonio/licence-of-modules"),
			want:   `{"type":"Trial","included":false,"expired":true,"ends":"2026-01-31T00:00:00Z","accounts":0,"seats":0}`,
		},
		{output: licenceWith("ha_basic", "mail_replica", "replica_addon", "other"), want: wantComplete},
		{output: licenceWith("features", "rights", "editions", "plans"), want: "carbonio core getLicenseInfo returned no features"},
		{output: carbonio.Output("carbonio/empty"), want: `carbonio core getLicenseInfo returned a response without the field "type"`},
		{output: licenceWith("ha_basic", "other"), want: wantComplete},
		{
			output: licenceWith("ha_basic", "other", `addon","quantity":"1000"`, `addon","quantity":"0"`),
			want:   `{"type":"Purchased","ends":"2026-12-31T00:00:00Z","accounts":6,"seats":1000}`,
		},
		{
			output: licenceWith("1798675200000", `"soon"`),
			want:   `carbonio core getLicenseInfo did not return valid JSON: "soon" is not a recognized date format`,
		},
	}

	for _, test := range tests {
		var learned []string
		host := checks.Host{
			Zextras: checkstest.FakeCommands(map[string]string{"carbonio --json core getLicenseInfo": test.output}),
			Learned: func(s string) { learned = append(learned, s) },
		}

		got := observeAsJSON(t, licenceProbe, host, checks.Target[licenceParams]{})
		require.Equal(t, test.want, got)

		if test.want == wantComplete {
			require.Equal(t, []string{"t0ken-9f"}, learned, "the token is hidden from every observation")
		}
	}
}

func TestObserveModule(t *testing.T) {
	tests := map[string]string{
		carbonio.Output("carbonio/module-running"): `{"running":true}`,
		carbonio.Output("carbonio/module-stopped"): `{"running":false,"because":"not licensed"}`,
		carbonio.Output("carbonio/empty"):          "carbonio ha getServices did not report whether its module is running",
	}

	for text, want := range tests {
		host := checks.Host{Zextras: checkstest.FakeCommands(map[string]string{"carbonio --json ha getServices": text})}
		require.Equal(t, want,
			observeAsJSON(t, replicationServiceProbe, host, checks.Target[replicationServiceParams]{Ask: replicationServiceParams{"ha"}}))
	}
}

func TestObserveBrokers(t *testing.T) {
	open, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer open.Close()

	closed, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	closed.Close()

	brokersOutput := func(value string) string {
		return carbonio.Output("carbonio/brokers", "svc1.example.com:9092,svc2.example.com:9092,svc3.example.com:9092",
			value)
	}

	tests := map[string]string{
		brokersOutput(open.Addr().String() + "," + closed.Addr().String()): `{"brokers":[{"address":"` +
			open.Addr().String() + `","contact":{"state":"open"}},{"address":"` + closed.Addr().String() +
			`","contact":{"state":"refused"}}]}`,
		carbonio.Output("carbonio/brokers-not-set"): "{}",
		carbonio.JSONListing():                      "carbonio config get did not return brokers",
		brokersOutput("svc1"):                       "carbonio config get global brokers did not return a list of brokers: svc1",
		brokersOutput(strings.Repeat("a:1,", 33)):   "carbonio config get global brokers returned too many brokers (33)",
	}

	for text, want := range tests {
		host := checks.Host{
			Network: checkstest.FakeNetwork{},
			Zextras: checkstest.FakeCommands(map[string]string{"carbonio --json config get global brokers": text}),
		}
		require.Equal(t, want, observeAsJSON(t, brokersProbe, host, checks.Target[checks.NoParams]{}))
	}
}

// accountStatusJSON returns one account in the output of getAccountStatus, with the given replicas.
func accountStatusJSON(name, id string, sequence int, replicas ...string) string {
	return strings.Replace(carbonio.AccountStatus(name, id, mbox1, replicas...), "5210", strconv.Itoa(sequence), 1)
}

// replicaJSON returns one replica in the output of getAccountStatus. It writes one flag as a JSON boolean and the
// other as a string, because the probe must accept both.
func replicaJSON(destination string, available, connected bool, priority, sequence int) string {
	return carbonio.Output("carbonio/replica", mbox2, destination, "5208", strconv.Itoa(sequence), `"priority":10`,
		fmt.Sprint(`"priority":`, priority),
		`"available":true`, fmt.Sprint(`"available":`, available), `Kafka":true`, fmt.Sprintf(`Kafka":"%t"`, connected))
}

// fakeCarbonioCommand replies to the commands of the accounts probe. first is the listing of the whole mailstore,
// and second is the listing when accounts are queried again by ID.
func fakeCarbonioCommand(first, second, addresses, exempt string) checks.Command {
	return func(_ context.Context, _ string, args ...string) (string, error) {
		switch line := strings.Join(args, " "); {
		case strings.HasPrefix(line, "--json MailReplica getAccountStatus mailHost"):
			return carbonio.JSONListing(first), nil
		case strings.HasPrefix(line, "--json MailReplica getAccountStatus accounts 9e94f5e0-"):
			return carbonio.JSONListing(second), nil
		case strings.HasPrefix(line, "prov -l sa (&"):
			return exempt, nil
		case strings.HasPrefix(line, "prov -l sa ("):
			return addresses, nil
		}
		return "", fmt.Errorf("carbonio %s was not expected", strings.Join(args, " "))
	}
}

func TestObserveAccounts(t *testing.T) {
	const (
		id  = "9e94f5e0-8e0d-4f61-93aa-00747ac3dba6"
		ann = "ann@example.com"
	)

	withReplicas := func(replicas ...string) string { return accountStatusJSON(ann, id, 5000, replicas...) }

	tests := map[string]struct{ first, second, addresses, want string }{
		"up to date": {
			first:     withReplicas(replicaJSON(mbox2, true, true, 10, 4950)),
			addresses: ann,
			want:      `{"accounts":1,"replicated":1}`,
		},
		"different capitalisation": {
			first:     withReplicas(replicaJSON("MBOX2.example.com", true, true, 10, 4950)),
			addresses: "Ann@example.com",
			want:      `{"accounts":1,"replicated":1}`,
		},
		"its mailstore is off": {
			first:     accountStatusJSON(ann, id, 0, replicaJSON(mbox2, true, true, 10, 4950)),
			addresses: ann,
			want:      `{"accounts":1,"replicated":1}`,
		},
		"the replica's mailstore is off": {
			first:     withReplicas(replicaJSON(mbox2, true, true, 10, 0)),
			addresses: ann,
			want:      `{"accounts":1,"replicated":1}`,
		},
		"cut off, and behind": {
			first:     withReplicas(replicaJSON(mbox2, true, false, 10, 10)),
			addresses: ann,
			want: `{"accounts":1,"replicated":1,"troubles":{"cut-off":1},` +
				`"worst":[{"name":"ann@example.com","trouble":"cut-off","destination":"mbox2.example.com","lag":4990}]}`,
		},
		"behind, and standing still": {
			first:     withReplicas(replicaJSON(mbox2, true, true, 10, 10)),
			second:    withReplicas(replicaJSON(mbox2, true, true, 10, 10)),
			addresses: ann,
			want: `{"accounts":1,"replicated":1,"troubles":{"behind":1},` +
				`"worst":[{"name":"ann@example.com","trouble":"behind","destination":"mbox2.example.com","lag":4990}]}`,
		},
		"behind, and catching up": {
			first:     withReplicas(replicaJSON(mbox2, true, true, 10, 10)),
			second:    withReplicas(replicaJSON(mbox2, true, true, 10, 11)),
			addresses: ann,
			want: `{"accounts":1,"replicated":1,"troubles":{"catching-up":1},` +
				`"worst":[{"name":"ann@example.com","trouble":"catching-up","destination":"mbox2.example.com","lag":4990}]}`,
		},
		"not available yet": {
			first:     withReplicas(replicaJSON(mbox2, false, true, 10, 10)),
			second:    withReplicas(replicaJSON(mbox2, false, true, 10, 90)),
			addresses: ann,
			want: `{"accounts":1,"replicated":1,"troubles":{"catching-up":1},` +
				`"worst":[{"name":"ann@example.com","trouble":"catching-up","destination":"mbox2.example.com","lag":4990}]}`,
		},
		"on itself": {
			first:     withReplicas(replicaJSON(mbox1, true, true, 10, 5000)),
			addresses: ann,
			want: `{"accounts":1,"replicated":1,"troubles":{"on-itself":1},` +
				`"worst":[{"name":"ann@example.com","trouble":"on-itself"}]}`,
		},
		"one elsewhere is enough": {
			first:     withReplicas(replicaJSON(mbox1, true, true, 10, 5000), replicaJSON(mbox2, true, true, 10, 5000)),
			addresses: ann,
			want:      `{"accounts":1,"replicated":1}`,
		},
		"equal priorities": {
			first: withReplicas(replicaJSON(mbox2, true, true, 10, 5000),
				replicaJSON("mbox3.example.com", true, true, 10, 5000)),
			addresses: ann,
			want: `{"accounts":1,"replicated":1,"troubles":{"tied":1},` +
				`"worst":[{"name":"ann@example.com","trouble":"tied","destination":"mbox3.example.com"}]}`,
		},
		"on a mailstore that is gone": {
			first:     withReplicas(replicaJSON("mbox9.example.com", false, true, 10, 5000)),
			addresses: ann,
			want: `{"accounts":1,"replicated":1,"troubles":{"astray":1},` +
				`"worst":[{"name":"ann@example.com","trouble":"astray","destination":"mbox9.example.com"}]}`,
		},
		"a deleted account": {
			first: withReplicas(replicaJSON(mbox2, true, true, 10, 5000)),
			want:  `{"replicated":0,"troubles":{"gone":1},"worst":[{"name":"ann@example.com","trouble":"gone"}]}`,
		},
		"without a replica": {
			addresses: ann + "\nspam.x1@example.com",
			want: `{"accounts":1,"replicated":0,"troubles":{"missing":1},` +
				`"worst":[{"name":"ann@example.com","trouble":"missing"}]}`,
		},
		"LDAP is down": {
			first:     withReplicas(replicaJSON(mbox2, true, true, 10, 5000)),
			addresses: "ERROR: service.FAILURE (system failure)",
			want: `{"accounts":1,"replicated":1,` +
				`"unlisted":"carbonio prov sa returned something other than a list of accounts: error: service.failure (system failure)",` +
				`"unlisted_sample":"# real: carbonio prov -l sa (zimbraMailHost=host.example.com) types accounts,resources, ` +
				`exit status 0, first lines\nERROR: service.FAILURE (system failure)"}`,
		},
		"an available replica without its position": {
			first:     withReplicas(`{"destination":"mbox2.example.com","available":true}`),
			addresses: ann,
			want:      `carbonio MailReplica getAccountStatus returned an available replica without the field "sequence"`,
		},
		"no accounts, while the mailbox is down": {
			first:     "Unable to communicate with server",
			addresses: "spam.x1@example.com",
			want:      `{"replicated":0}`,
		},
		"an unknown output format": {
			first:     withReplicas(`{"destination":"mbox2.example.com"}`),
			addresses: ann,
			want:      `carbonio MailReplica getAccountStatus returned a response without the field "available"`,
		},
	}

	for name, test := range tests {
		host := checks.Host{
			Zextras: fakeCarbonioCommand(test.first, test.second, test.addresses, "spam.x1@example.com\n"),
		}

		params := accountsParams{
			Command:    "MailReplica",
			MaxLag:     100,
			Mailstores: []string{mbox1, mbox2, "mbox3.example.com"},
		}

		require.Equal(t, test.want,
			observeAsJSON(t, accountsProbe, host, checks.Target[accountsParams]{Name: mbox1, Ask: params}), name)
	}

	require.Equal(t, "x)(uid=* is not a valid mailstore name",
		observeAsJSON(t, accountsProbe, checks.Host{}, checks.Target[accountsParams]{Name: "x)(uid=*"}))
}

func TestAccountsUnderAnotherKeyAreNotMissing(t *testing.T) {
	host := checks.Host{Zextras: checkstest.FakeCommands(map[string]string{
		"carbonio --json ha getAccountStatus mailHost " + mbox1: carbonio.Output("carbonio/list", "values", "accounts"),
	})}

	require.Equal(t, `carbonio ha getAccountStatus returned a response without the field "values"`,
		observeAsJSON(t, accountsProbe, host, checks.Target[accountsParams]{Name: mbox1, Ask: accountsParams{Command: "ha"}}))
}

func TestDiscoveredMailstores(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node(mbox1, "10.0.0.21", platform.ComponentMailstore))
	scope.Topology.Inventory = nil
	scope.Topology.Discovery = &platform.Discovery{}
	require.True(t, platformMayReplicate(scope), "other mailstores may exist while LDAP cannot be read")

	scope.Topology.Discovery.KnownComponents = []platform.Component{platform.ComponentMailstore}
	require.False(t, platformMayReplicate(scope), "a single mailstore replicates nothing")

	scope.Topology.Nodes = append(scope.Topology.Nodes, checkstest.Node(mbox2, "10.0.0.22", platform.ComponentMailstore))
	targets, err := accountTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []string{mbox1, mbox2}, targets[0].Ask.Mailstores)

	scope.Vantages[0].Edition = checks.EditionCommunity
	require.False(t, platformMayReplicate(scope), "the Community Edition has no replicas")
}

// Account names are personal data, so only the worst accounts are kept. The order of the input does not matter.
func TestOnlyTheWorstAreKept(t *testing.T) {
	for _, step := range []int{1, 7} {
		data := accountsData{Problems: map[replicaProblem]int{}}
		for i := range 100 {
			data.recordProblem(problemAccount{
				Name:    fmt.Sprintf("a%02d", i*step%100),
				Problem: problemsBySeverity[i*step%100%len(problemsBySeverity)],
			})
		}

		require.Len(t, data.Worst, maxListedProblemAccounts)
		require.Equal(t, "a00", data.Worst[0].Name)
		require.Equal(t, "a90", data.Worst[9].Name)
		require.Equal(t, 10, data.Problems[problemNoReplica])
	}
}

func TestObserveAdministrators(t *testing.T) {
	host := checks.Host{Zextras: fakeCarbonioCommand("", "", "", "admin@example.com\n")}
	require.Equal(t, "1", observeAsJSON(t, administratorsProbe, host, checks.Target[checks.NoParams]{}))
}

func TestObserveHabeat(t *testing.T) {
	members := `[{"Name":"server-svc1-example-com","Status":1},{"Name":"agent-mbox1-example-com","Status":1}]`
	status := http.StatusOK

	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Consul-Token") != "" {
			t.Error("the probe must send no token, because habeat sends none")
		}
		w.WriteHeader(status)
		_, _ = fmt.Fprint(w, members)
	}))
	defer agent.Close()

	address, port, err := net.SplitHostPort(agent.Listener.Addr().String())
	require.NoError(t, err)

	started, _, _ := strings.Cut(carbonio.Output("habeat/log", "14:55", "15:00"), "\n")
	modTime := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

	files := fstest.MapFS{
		"etc/habeat/habeat.yml": {
			Data: []byte(carbonio.Output("habeat/habeat.yml", "127.0.0.1", address, "8500", port) +
				"  token: 4546546-7725-ff01-07e1-b55a4b90620a\n"),
		},
		"var/log/habeat.log": {
			ModTime: modTime,
			Data: []byte(strings.Repeat("x", maxLogTailBytes) + "\n" + carbonio.Output("habeat/log") + started +
				"\nTraceback (most recent call last):\n"),
		},
		"var/tmp/appserverprom-habeat-appserver": {ModTime: modTime},
	}

	host := checks.Host{
		Files: files,
		Run: checkstest.FakeCommands(map[string]string{
			"systemctl show --property=Id,LoadState,UnitFileState,ActiveState,SubState habeat.timer": carbonio.Output(
				"systemctl/habeat-timer",
			),
		}),
		Network: checkstest.FakeNetwork{PingFunc: func(_ context.Context, a netip.Addr, _ int) (checks.Echo, error) {
			require.Equal(t, "10.0.0.21", a.String())
			return checks.Echo{Sent: 3, Received: 2}, nil
		}},
	}

	targets, err := habeatTargets(checks.Scope{}, host)
	require.NoError(t, err)

	wantPrefix := `{"role":"appserver","self":"secondary","watched":"mbox1.example.com","witness":"consul",` +
		`"address":"10.0.0.21",` +
		`"timer":{"name":"habeat.timer","load":"loaded","file":"enabled","active":"active","sub":"waiting"},` +
		`"ran":"2026-01-01T11:55:00Z",` +
		`"locks":[{"path":"/var/tmp/appserverprom-habeat-appserver","since":"2026-01-01T12:00:00Z"}],"alive":true`

	require.Equal(t, wantPrefix+`,"member":{"listed":2,"alive":true}}`, observeAsJSON(t, habeatProbe, host, targets[0]))

	members = `[{"Name":"agent-mbox1-example-com","Status":4}]`
	require.Equal(t, wantPrefix+`,"member":{"listed":1}}`, observeAsJSON(t, habeatProbe, host, targets[0]))

	members = "[]"
	require.Equal(t, wantPrefix+"}", observeAsJSON(t, habeatProbe, host, targets[0]))

	members = "Permission denied"
	status = http.StatusForbidden
	require.Equal(t, wantPrefix+`,"member":{"listed":0,"status":403}}`, observeAsJSON(t, habeatProbe, host, targets[0]))

	files["etc/habeat/habeat.yml"].Data = []byte("token: secret\n")
	require.Equal(t, "/etc/habeat/habeat.yml is not valid YAML for habeat",
		observeAsJSON(t, habeatProbe, host, targets[0]))
}

func TestHabeatLogNamesARotatedFileThatWasNotRead(t *testing.T) {
	files := fstest.MapFS{"var/log/habeat.log": {ModTime: time.Now()}, "var/log/habeat.log.1.xz": {ModTime: time.Now()}}

	_, err := findLastHabeatRun(t.Context(), checks.Host{Files: files})
	require.ErrorContains(t, err, "no completed run since its rotation, and the rotated file could not be read")
}

func TestObserveActivate(t *testing.T) {
	file := carbonio.Output("activateReplica/activateReplica.yml")

	files := fstest.MapFS{
		"usr/local/sbin/activateReplica.pl": {Mode: 0o700},
		"usr/local/sbin/activateReplica.yml": {
			Data: []byte(carbonio.Output("activateReplica/activateReplica.yml", "x-7-secret", "****",
				"mbox2.example.com", "replicaServer")),
			Mode: 0o644,
		},
		"opt/zextras/one.yml": {Data: []byte(file), Mode: 0o640},
	}

	targets, err := activateScriptTargets(checks.Scope{}, checks.Host{Files: files})
	require.NoError(t, err)
	require.Equal(t,
		`{"files":[{"path":"/usr/local/sbin/activateReplica.yml","destination":"replicaServer","sample":true,"public":true}]}`,
		observeAsJSON(t, activateScriptProbe, checks.Host{Files: files}, targets[0]))

	files["etc/cron.d/replica"] = &fstest.MapFile{
		Data: []byte("#0 * * * * root activateReplica.pl /old.yml\n" +
			"*/30 * * * * root /usr/local/sbin/activateReplica.pl /opt/zextras/one.yml >/dev/null\n" +
			"5 5 * * * root activateReplica.pl /missing.yml\n"),
	}

	require.Equal(t,
		`{"scheduled":true,"files":[{"path":"/opt/zextras/one.yml","destination":"mbox2.example.com"},`+
			`{"path":"/missing.yml","unread":"open missing.yml: file does not exist"}]}`,
		observeAsJSON(t, activateScriptProbe, checks.Host{Files: files}, targets[0]))
}

// The accounts of the local mailstore are probed, unless --of names another one.
func TestAccountTargets(t *testing.T) {
	scope := checkstest.ReadCase(t, Module, "healthy").Scope

	tests := map[string]string{
		"":                  mbox1,
		"mbox2":             mbox2,
		"MBOX2.example.com": mbox2,
		"mbox9":             "--of mbox9: unknown mailstore; expected one of mbox1.example.com, mbox2.example.com",
	}

	for requested, want := range tests {
		scope.Settings = checks.Settings{}
		targetMailstoreSetting.Set(scope.Settings, requested)
		got, err := accountTargets(scope, checks.Host{})
		if err != nil {
			require.EqualError(t, err, want)
			continue
		}

		require.Equal(t, want, got[0].Name)
		require.Equal(t, "MailReplica", got[0].Ask.Command)
	}

	scope.Vantages[0].Release = platform.Release25_6
	got, err := replicationServiceTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, "ha", got[0].Ask.Command)

	scope.Topology.Nodes = scope.Topology.Nodes[:4] // Only one mailstore is left.
	got, err = replicationServiceTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Empty(t, got)
}

func FuzzParse(f *testing.F) {
	f.Add("svc1.example.com:9092,[::1]:9092\n", "1798675200000")

	f.Fuzz(func(t *testing.T, text, word string) {
		if brokers, err := parseBrokers(text); err == nil {
			require.LessOrEqual(t, len(brokers), maxBrokers)
		}

		raw, err := json.Marshal(word)
		require.NoError(t, err)

		for _, into := range []json.Unmarshaler{new(lenientInt), new(lenientBool)} {
			_ = into.UnmarshalJSON(raw)
		}
	})
}
