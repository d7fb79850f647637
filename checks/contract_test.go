package checks_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

type portParams struct {
	Port int `json:"port"`
}

type portData struct {
	Open bool `json:"open"`
}

var portProbe = &checks.Probe[portParams, portData]{
	Kind:    "port",
	Timeout: 3 * time.Second,
	Targets: func(s checks.Scope, _ checks.Host) ([]checks.Target[portParams], error) {
		if len(s.Vantages) == 0 {
			return nil, errors.New("nobody looks")
		}
		return []checks.Target[portParams]{
			{Name: "svc1", Node: "svc1", Address: "10.0.0.1:9092", Ask: portParams{9092}},
		}, nil
	},
	Observe: func(_ context.Context, _ checks.Host, t checks.Target[portParams]) (portData, error) {
		switch t.Ask.Port {
		case 1:
			return portData{}, errors.New("nothing seen")
		case 2:
			return portData{Open: true}, errors.New("broken off")
		}

		return portData{Open: t.Ask.Port == 9092}, nil
	},
}

func newCheck(id string, probes ...checks.AnyProbe) *checks.Check {
	return &checks.Check{
		ID:      id,
		Title:   "t",
		Why:     "w",
		Manual:  "m",
		Remedy:  checks.Fixf("Fix it."),
		Sources: []platform.Source{platform.SourcePolicy},
		Probes:  probes,
	}
}

func judgeNothing(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) {
	return nil, nil
}

func TestProbeIsTypedFromEndToEnd(t *testing.T) {
	plan, err := portProbe.Plan(checkstest.Scope(checkstest.Node("svc1", "10.0.0.1")), checks.Host{})
	require.NoError(t, err)
	require.Len(t, plan, 1)
	assert.JSONEq(t, `{"port":9092}`, string(plan[0].Target.Ask))
	assert.Equal(t, 3*time.Second, plan[0].Timeout)

	data, err := plan[0].Observe(t.Context(), checks.Host{})
	require.NoError(t, err)
	assert.JSONEq(t, `{"open":true}`, string(data))

	_, err = portProbe.Plan(checks.Scope{}, checks.Host{})
	require.ErrorContains(t, err, "nobody looks")

	observation := checks.Observation{Subject: "m", Kind: "port", Target: plan[0].Target, Vantage: "svc2", Data: data}
	for result := range portProbe.Results(checks.NewObservations([]checks.Observation{observation, {Kind: "other"}})) {
		got, ok := result.Data()
		assert.True(t, ok)
		assert.True(t, got.Open)
		assert.Equal(t, 9092, result.Target.Ask.Port)
		assert.Equal(t, "svc2", result.Vantage)
		assert.Zero(t, result.ProbeError())
	}

	for range portProbe.Results(checks.NewObservations([]checks.Observation{observation, observation})) {
		break // A judge may stop the iteration early.
	}
}

// An error with zero data means no data. With other data it means incomplete data.
func TestDataWithAnErrorIsIncomplete(t *testing.T) {
	for port, want := range map[int]string{1: "", 2: `{"open":true}`} {
		probe := *portProbe
		probe.Targets = func(checks.Scope, checks.Host) ([]checks.Target[portParams], error) {
			return []checks.Target[portParams]{{Name: "x", Ask: portParams{port}}}, nil
		}

		plan, err := probe.Plan(checks.Scope{}, checks.Host{})
		require.NoError(t, err)
		data, err := plan[0].Observe(t.Context(), checks.Host{})
		require.Error(t, err)
		assert.Equal(t, want, string(data))
	}
}

// decodeResults returns the results that a judge would get from the observations.
func decodeResults(observations ...checks.Observation) []checks.ProbeResult[portParams, portData] {
	var results []checks.ProbeResult[portParams, portData]
	for i := range observations {
		observations[i].Kind = "port"
	}

	for result := range portProbe.Results(checks.NewObservations(observations)) {
		results = append(results, result)
	}
	return results
}

var portCheck = newCheck("m.port", portProbe)

// A pass needs complete data, and a failure needs some data.
func TestVerdictsNeedData(t *testing.T) {
	complete := checks.Observation{Vantage: "n1", Data: json.RawMessage(`{"open":true}`)}
	partial := checks.Observation{
		Vantage: "n1",
		Data:    json.RawMessage(`{"open":true}`),
		Unseen:  &checks.ProbeError{Code: checks.CodeTimeout, Words: "5s"},
	}

	denied := checks.Observation{
		Vantage: "n1",
		Unseen:  &checks.ProbeError{Code: checks.CodePermissionDenied, Words: "not for you"},
	}

	empty := checks.Observation{Vantage: "n1"}
	badData := checks.Observation{Vantage: "n1", Data: json.RawMessage(`{"open":"perhaps"}`)}
	badParams := checks.Observation{Vantage: "n1", Data: json.RawMessage(`{}`)}
	badParams.Target.Ask = json.RawMessage(`[]`)
	results := decodeResults(complete, partial, denied, empty, badData, badParams)

	tests := []struct{ pass, fail checks.Status }{
		{checks.Pass, checks.Fail},
		{checks.Unknown, checks.Fail},
		{checks.Unknown, checks.Unknown},
		{checks.Unknown, checks.Unknown},
		{checks.Unknown, checks.Unknown},
		{checks.Unknown, checks.Unknown},
	}

	for i, want := range tests {
		pass := portCheck.Pass(results[i], "x", "open")
		fail := portCheck.Fail(results[i], "x", "closed")
		warn := portCheck.Warn(results[i], "x", "slow")
		assert.Equal(t, want.pass, pass.Status, i)
		assert.Equal(t, want.fail, fail.Status, i)
		assert.Equal(t, want.fail == checks.Unknown, warn.Status == checks.Unknown, i)
		assert.Equal(t, want.fail == checks.Unknown, fail.Defect, "a verdict without data is a defect")
	}

	assert.Equal(t, "not checked because there was no response within 5s", portCheck.Pass(results[1], "x", "open").Message.String())
	assert.Equal(t, "not checked because an error occurred (not for you)", portCheck.UnknownFromProbe(results[2], "x").Message.String())
	assert.Equal(t, checks.Pass,
		portCheck.Pass(results[1].Proof().AcceptPartial(), "x", "what was seen is enough").Status)
	assert.Equal(t, checks.Unknown, portCheck.Pass(checks.Provenance{}, "x", "nothing").Status)
	assert.Equal(t, checks.Unknown, portCheck.Pass(checks.Unobserved("n1"), "x", "nothing").Status)
	assert.Equal(t, checks.Skip, portCheck.Skip(checks.Unobserved("n1"), "x", "does not apply").Status)
	assert.Equal(t, checks.Pass, portCheck.Pass(checks.Inferred("n1"), "x", "fine").Status)
}

func TestCombine(t *testing.T) {
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	results := decodeResults(
		checks.Observation{Vantage: "n1", At: at, Took: time.Second, Data: json.RawMessage(`{}`)},
		checks.Observation{Vantage: "n1", At: at.Add(time.Hour), Took: time.Minute, Data: json.RawMessage(`{}`)},
		checks.Observation{Vantage: "n2", Unseen: &checks.ProbeError{Code: checks.CodeInterrupted}},
	)

	finding := portCheck.Pass(checks.Combine(results[:2]...), "x", "both")
	assert.Equal(t, checks.Pass, finding.Status)
	assert.Equal(t, "n1", finding.Vantage)
	assert.Equal(t, at.Add(time.Hour), finding.At)
	assert.Equal(t, time.Minute, finding.Took)

	finding = portCheck.Pass(checks.Combine(results...), "x", "all")
	assert.Equal(t, checks.Unknown, finding.Status, "one of the results has no data")
	assert.True(t, checks.Combine(results[:2]...).IsComplete())
	assert.False(t, checks.Combine(results...).IsComplete())
	assert.Equal(t, "not checked because the run was interrupted", finding.Message.String())
	assert.Empty(t, finding.Vantage, "results from different nodes give a platform-wide finding")
	assert.Equal(t, checks.Fail, portCheck.Fail(checks.Combine(results...), "x", "one is wrong").Status)
	assert.Empty(t, portCheck.Pass(checks.Combine(results[:1]...).PlatformWide(), "x", "p").Vantage)
	assert.True(t, portCheck.Pass(checks.Combine[checks.Provenance](), "x", "of nobody").Defect)
}

func TestFindingBuilders(t *testing.T) {
	base := portCheck.Fail(checks.Inferred("n1"), "x", "%d of %d", 1, 2)
	finding := base.Got("a").
		Want("b").
		WithEvidence("c", "d").
		WithRemedy(checks.Fixf("Do it.")).
		WithSources(platform.SourcePolicy).
		CausedBy(checks.PingRef("svc1"), portCheck.Ref("y"))

	assert.Equal(t, "1 of 2", finding.Message.String())
	assert.Equal(t,
		map[string]checks.Text{"seen": checks.Textf("a"), "want": checks.Textf("b"), "c": checks.Textf("d")},
		finding.Evidence)
	assert.Equal(t, "# Do it.", finding.Remedy.String())
	assert.Equal(t, []platform.Source{platform.SourcePolicy}, finding.Sources)
	assert.Equal(t, "network.ping svc1", finding.Needs[0].String())
	assert.Equal(t, "m.port y", finding.Needs[1].String())
	assert.Empty(t, base.Evidence, "a builder method does not modify its receiver")
	assert.Empty(t, base.Needs)
	assert.True(t, base.AsOutage().Stopped)
	assert.False(t, portCheck.Pass(checks.Inferred("n1"), "x", "p").AsOutage().Stopped, "a pass is never an outage")
	assert.Equal(t, "m.port", portCheck.Ref("").String())

	without := portCheck.UnknownAddress(checks.Unobserved("n1"), "x", "svc1")
	assert.Equal(t, []checks.FindingRef{checks.HostsEntryRef("svc1"), checks.DNSForwardRef("svc1")}, without.Needs)
}

func TestFindingRefs(t *testing.T) {
	tests := map[string]checks.FindingRef{
		"network.port svc1:9092/tcp": checks.PortRef("svc1", 9092, "tcp"),
		"network.ping svc1":          checks.PingRef("svc1"),
		"hosts.nodes svc1":           checks.HostsEntryRef("svc1"),
		"hosts.self svc1":            checks.HostsSelfRef("svc1"),
		"dns.forward svc1":           checks.DNSForwardRef("svc1"),
		"dns.resolvers svc1":         checks.ResolversRef("svc1"),
		"system.os svc1":             checks.SupportedOSRef("svc1"),
		"kafka.brokers svc1":         checks.KafkaBrokerRef("svc1"),
		"zookeeper.mode svc1":        checks.ZooKeeperRef("svc1"),
		"mesh.agent svc1":            checks.MeshAgentRef("svc1"),
		"mesh.leader mesh":           checks.MeshLeaderRef("mesh"),
	}

	for want, ref := range tests {
		assert.Equal(t, want, ref.String())
		assert.Equal(t, want, ref.Check()+" "+ref.Target())
	}
}

func TestAssembleRefusesABadCatalogue(t *testing.T) {
	validModule := func() *checks.Module {
		return &checks.Module{
			Name:   "m",
			Checks: []*checks.Check{newCheck("m.a", portProbe), newCheck("m.b", portProbe)},
			Judge:  judgeNothing,
		}
	}

	_, err := checks.Assemble(validModule())
	require.NoError(t, err)
	sameKindProbe := *portProbe
	setting := &checks.Setting[bool]{Key: "policy.n", Doc: "d"}

	withSettings := func(settings ...checks.AnySetting) func(*checks.Module) {
		return func(m *checks.Module) { m.Settings = settings }
	}

	tests := map[string]func(m *checks.Module){
		"the ID is defined twice":                   func(m *checks.Module) { m.Checks[1].ID = "m.a" },
		`m: the ID "m2.a" does not begin with "m."`: func(m *checks.Module) { m.Checks[0].ID = "m2.a" },
		`m: the ID "m." has nothing after the dot`:  func(m *checks.Module) { m.Checks[0].ID = "m." },
		"m.a: has no Title":                         func(m *checks.Module) { m.Checks[0].Title = "" },
		"m.a: has no Why":                           func(m *checks.Module) { m.Checks[0].Why = " " },
		"m.a: has no Manual":                        func(m *checks.Module) { m.Checks[0].Manual = "" },
		"m.a: has no Remedy":                        func(m *checks.Module) { m.Checks[0].Remedy = nil },
		"m.a: has no source":                        func(m *checks.Module) { m.Checks[0].Sources = nil },
		"m.a: a source has no title":                func(m *checks.Module) { m.Checks[0].Sources = []platform.Source{{Title: "t"}} },
		"m.a: has no Probes to judge":               func(m *checks.Module) { m.Checks[0].Probes = nil },
		"m.a: has a cycle in its Needs": func(m *checks.Module) {
			m.Checks[0].Needs, m.Checks[1].Needs = m.Checks[1:], m.Checks[:1]
		},
		"m.a: needs a check that m does not": func(m *checks.Module) {
			m.Checks[0].Needs = []*checks.Check{newCheck("m.c", portProbe)}
		},
		"m.a: wants a setting that m does not": func(m *checks.Module) { m.Checks[0].Wants = setting },
		`two probes are of kind "port"`: func(m *checks.Module) {
			m.Checks[1].Probes = []checks.AnyProbe{&sameKindProbe}
		},
		`"" is not a valid probe kind`: func(m *checks.Module) {
			m.Checks[1].Probes = []checks.AnyProbe{&checks.Probe[portParams, portData]{}}
		},
		`"plan" is not a valid probe kind`: func(m *checks.Module) {
			m.Checks[1].Probes = []checks.AnyProbe{&checks.Probe[portParams, portData]{Kind: "plan"}}
		},
		`the probe "x" has no Targets`: func(m *checks.Module) {
			m.Checks[1].Probes = []checks.AnyProbe{&checks.Probe[portParams, portData]{Kind: "x"}}
		},
		`the probe "x" has no Observe`: func(m *checks.Module) {
			m.Checks[1].Probes = []checks.AnyProbe{
				&checks.Probe[portParams, portData]{Kind: "x", Targets: portProbe.Targets},
			}
		},
		`m.a: the metric "x" does not begin with "m_"`: func(m *checks.Module) {
			m.Checks[0].Metrics = []*checks.Metric{{Name: "x", Doc: "d"}}
		},
		"m.a: the metric m_x has no Doc": func(m *checks.Module) {
			m.Checks[0].Metrics = []*checks.Metric{{Name: "m_x"}}
		},
		"m.a: the metric m_x is defined twice": func(m *checks.Module) {
			m.Checks[0].Metrics = []*checks.Metric{{Name: "m_x", Doc: "d"}, {Name: "m_x", Doc: "d"}}
		},
		"has neither Judge nor Conclude": func(m *checks.Module) { m.Judge = nil },
		"m.a: has Probes, but its module has no Judge": func(m *checks.Module) {
			m.Judge = nil
			m.Conclude = func(checks.Scope, []checks.Finding, []checks.Cluster) []checks.Finding { return nil }
		},
		"m.a: has From, but its module has no Conclude": func(m *checks.Module) { m.Checks[0].From = []string{"n.a"} },
		"the setting --n has a Flag, but is neither a bool": withSettings(&checks.Setting[int]{
			Flag:   "n",
			Doc:    "d",
			Within: checks.Between(0, 1),
		}),
		"m: a setting has neither Key nor Flag": withSettings(&checks.Setting[bool]{Doc: "d"}),
		"m: the setting policy.x has no Doc":    withSettings(&checks.Setting[bool]{Key: "policy.x"}),
		"m: two settings are named policy.n":    withSettings(setting, &checks.Setting[bool]{Key: "policy.n", Doc: "d"}),
		"m: two settings are named --x": withSettings(&checks.Setting[bool]{Flag: "x", Doc: "d"},
			&checks.Setting[bool]{Key: "policy.x", Flag: "x", Doc: "d"}),
		"the setting policy.x is a number without bounds": withSettings(&checks.Setting[int]{Key: "policy.x", Doc: "d"}),
		"the setting policy.t is a number without bounds": withSettings(&checks.Setting[platform.Duration]{
			Key: "policy.t",
			Doc: "d",
		}),
		"the setting policy.x has an invalid default: 0 is out of range (1 to 2)": withSettings(
			&checks.Setting[int]{Key: "policy.x", Doc: "d", Within: checks.Between(1, 2)}),
	}

	for want, invalidate := range tests {
		m := validModule()
		invalidate(m)
		_, err := checks.Assemble(m)
		assert.ErrorContains(t, err, want)
	}

	_, err = checks.Assemble(validModule(), validModule())
	require.ErrorContains(t, err, `two modules are named "m"`)
}

func TestASuiteKnowsItsParts(t *testing.T) {
	checkA, checkB := newCheck("m.a", portProbe), newCheck("m.b", portProbe)
	setting := &checks.Setting[int]{Key: "policy.n", Doc: "d", Within: checks.Between(0, 1)}
	moduleM := &checks.Module{
		Name:     "m",
		Checks:   []*checks.Check{checkA, checkB},
		Judge:    judgeNothing,
		Settings: []checks.AnySetting{setting},
	}

	moduleN := &checks.Module{
		Name:     "n",
		Checks:   []*checks.Check{newCheck("n.a", portProbe)},
		Judge:    judgeNothing,
		Settings: []checks.AnySetting{setting},
	}

	suite, err := checks.Assemble(moduleM, moduleN)
	require.NoError(t, err)
	assert.Equal(t, []*checks.Module{moduleM, moduleN}, suite.Modules())
	assert.Len(t, suite.Checks(), 3)
	assert.Same(t, checkA, suite.Check("m.a"))
	assert.Nil(t, suite.Check("m.x"))
	assert.Same(t, moduleM, suite.Module(checkA))
	assert.Nil(t, suite.Module(portCheck))
	assert.Equal(t, []checks.AnySetting{
		setting, checks.ScenarioSetting, checks.EditionSetting, checks.Waivers, checks.MaintenanceWindowsSetting,
	}, suite.Settings(),
		"a shared setting is listed once")
	assert.Len(t, moduleM.Probes(), 1)

	validate := func(subject, kind, data string) error {
		return suite.ValidateData(checks.Observation{Subject: subject, Kind: kind, Data: json.RawMessage(data)})
	}

	require.NoError(t, validate("m", "port", `{"open":true}`))
	require.ErrorContains(t, validate("m", "port", `{"open":3}`), "unreadable")
	require.ErrorContains(t, validate("m", "prot", `{}`), `m has no probe "prot"`)
	require.ErrorContains(t, validate("x", "port", `{}`), "x has no probe")

	newer := checks.Observation{Subject: "m", Kind: "port", Data: json.RawMessage(`{"open":true,"tls":true}`)}
	require.NoError(t, suite.ValidateData(newer), "a newer version may add fields")
	require.ErrorContains(t, suite.ValidateFields(newer), `unknown field "tls"`)

	newer.Data = json.RawMessage(`{"open":true}`)
	require.NoError(t, suite.ValidateFields(newer))
	newer.Target.Ask = json.RawMessage(`{"prot":1}`)
	require.ErrorContains(t, suite.ValidateFields(newer), `unknown field "prot"`)

	newer.Kind = "prot"
	require.ErrorContains(t, suite.ValidateFields(newer), `m has no probe "prot"`)
}

func TestSettings(t *testing.T) {
	mtu := &checks.Setting[int]{
		Key:     "policy.mtu",
		Default: 1500,
		Doc:     "d",
		Unit:    "bytes",
		Within:  checks.Between(576, 65535),
	}

	canary := &checks.Setting[bool]{Flag: "canary", Doc: "d"}
	scope := checks.Scope{Settings: checks.Settings{}}
	assert.Equal(t, 1500, mtu.Value(scope))
	assert.False(t, mtu.Given(scope))

	mtu.Set(scope.Settings, 9000)
	canary.Set(scope.Settings, true)
	assert.Equal(t, 9000, mtu.Value(scope))
	assert.True(t, mtu.Given(scope))
	assert.True(t, canary.Value(scope))
	assert.Equal(t, "--canary", canary.Name())
	assert.Equal(t, "bytes", mtu.About().Unit)

	v, err := mtu.Decode(checkstest.StrictDecoder([]byte("1400")))
	require.NoError(t, err)
	assert.Equal(t, 1400, v)

	_, err = mtu.Decode(checkstest.StrictDecoder([]byte("-5")))
	require.EqualError(t, err, "policy.mtu: -5 is out of range (576 to 65535)")

	_, err = mtu.Decode(checkstest.StrictDecoder([]byte(`"big"`)))
	require.Error(t, err)

	login := checks.LoginSetting("logins.x", "d", "s")
	require.NoError(t, login.Check(platform.Login{}), "the login is optional")
	require.EqualError(t, login.Check(platform.Login{User: "x"}),
		"password: expected either env (a variable name) or file (a path)")
	require.EqualError(t, login.Check(platform.Login{Password: platform.SecretRef{Env: "X"}}), "user is missing")

	token := checks.SecretSetting("logins.t", "d", "s")
	require.NoError(t, token.Check(platform.SecretRef{}))
	require.Error(t, token.Check(platform.SecretRef{Env: "X", File: "y"}))

	share := &checks.Setting[float64]{Key: "policy.share", Doc: "d", Within: checks.Between(0.0, 100.0)}
	for _, v := range []float64{math.NaN(), math.Inf(1), -0.1} {
		_, err := share.Decode(func(into any) error {
			*into.(*float64) = v
			return nil
		})
		require.ErrorContains(t, err, "(0 to 100)", "NaN and infinity are out of range too")
	}

	assert.Equal(t, "0 to 100", share.About().Bounds)
	require.NoError(t, checks.SizingProfilesSetting.Check(platform.DefaultSizingProfiles))
	require.Error(t, checks.SizingProfilesSetting.Check([]platform.Profile{{MemoryGB: math.NaN()}}))
}

func TestScope(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("svc1", "10.0.0.1", platform.ComponentKafka))
	assert.Equal(t, "svc1", scope.Self().Node)
	assert.Equal(t, platform.Newest, scope.Vantage("svc1").Release)

	scope.Release = platform.Release25_6
	assert.Equal(t, platform.Release25_6, scope.Vantage("elsewhere").Release,
		"an unknown node has the platform's release")
	assert.True(t, scope.Node("svc1").Has(platform.ComponentKafka))
	assert.Equal(t, platform.Node{Name: "x"}, scope.Node("x"))
	assert.Zero(t, checks.Scope{}.Self())

	for id, family := range map[string]string{"ubuntu": "ubuntu", "debian": "ubuntu", "rocky": "rhel", "arch": "arch"} {
		assert.Equal(t, family, checks.OS{ID: id}.Family())
	}
}

func TestProbeErrorString(t *testing.T) {
	tests := map[string]checks.ProbeError{
		checks.ErrNoAddress.Error():                     {Code: checks.CodeNoAddress},
		"no response within 5s":                         {Code: checks.CodeTimeout, Words: "5s"},
		"no response within the timeout":                {Code: checks.CodeTimeout},
		"the run reached its deadline":                  {Code: checks.CodeRunDeadline},
		"the run was interrupted":                       {Code: checks.CodeInterrupted},
		"this machine was too busy (x)":                 {Code: checks.CodeOverloaded, Words: "x"},
		"this address did not respond to earlier tests": {Code: checks.CodeHostUnresponsive},
		"boom":   {Code: checks.CodeOther, Words: "boom"},
		"denied": {Code: checks.CodePermissionDenied},
	}

	for want, probeError := range tests {
		assert.Equal(t, want, probeError.String())
	}
}

func TestClassifyError(t *testing.T) {
	tests := map[checks.ErrorCode]error{
		checks.CodeNoAddress:        fmt.Errorf("look: %w", checks.ErrNoAddress),
		checks.CodeInterrupted:      context.Canceled,
		checks.CodeTimeout:          fmt.Errorf("read: %w", context.DeadlineExceeded),
		checks.CodeOverloaded:       &net.OpError{Op: "dial", Err: os.NewSyscallError("socket", syscall.EMFILE)},
		checks.CodePermissionDenied: &fs.PathError{Op: "open", Path: "x", Err: syscall.EACCES},
		checks.CodeOther:            errors.New("boom"),
	}

	for code, err := range tests {
		assert.Equal(t, code, checks.ClassifyError(err).Code, err)
	}

	assert.Zero(t, checks.ClassifyError(nil))

	denied := checks.ClassifyError(fmt.Errorf("%w: try as root", &fs.PathError{
		Op:   "open",
		Path: "etc/shadow",
		Err:  syscall.EACCES,
	}))

	assert.Equal(t, "open /etc/shadow: permission denied: try as root", denied.Words)
}

func TestReadFile(t *testing.T) {
	host := checks.Host{Files: fstest.MapFS{
		"etc/hosts": {Data: []byte("x")}, "big": {Data: make([]byte, checks.MaxFileSize+1)}, "etc": {Mode: fs.ModeDir},
	}}

	text, err := host.ReadFile("/etc/hosts")
	require.NoError(t, err)
	assert.Equal(t, "x", text)

	_, err = host.ReadFile("big")
	require.ErrorContains(t, err, "is larger than")

	_, err = host.ReadFile("etc")
	require.ErrorContains(t, err, "not a regular file")

	_, err = host.ReadFile("nowhere")
	require.ErrorIs(t, err, fs.ErrNotExist)

	exists, err := host.Exists("/etc/hosts")
	require.NoError(t, err)
	assert.True(t, exists)

	exists, err = host.Exists("nowhere")
	require.NoError(t, err)
	assert.False(t, exists)
}

func TestErrors(t *testing.T) {
	assert.Equal(t, "x exited with status 3: boom", (&checks.ExitError{Name: "x", Code: 3, Stderr: "boom"}).Error())
	assert.Equal(t, "x exited with status 3", (&checks.ExitError{Name: "x", Code: 3}).Error())
	icmp := &checks.RejectedError{By: netip.MustParseAddr("10.0.0.1"), Reason: "host unreachable", Err: io.EOF}
	require.ErrorIs(t, icmp, io.EOF)
	assert.True(t, strings.HasSuffix(icmp.Error(), "host unreachable, according to 10.0.0.1"))
}

func TestWithMeasurement(t *testing.T) {
	m := &checks.Metric{Name: "m_x"}
	f := portCheck.Pass(checks.Inferred("n1"), "x", "fine").
		WithMeasurement(m, math.NaN()).
		WithMeasurement(m, math.Inf(1)).
		WithMeasurement(m, 2)
	assert.Equal(t, []checks.Measurement{{Metric: m, Value: 2}}, f.Measurements, "NaN and infinity are not recorded")
}

// An unreadable directory is an error, not an empty result.
func TestGlob(t *testing.T) {
	host := checks.Host{Files: checkstest.DenyingFS{
		MapFS: fstest.MapFS{"etc/cron.d/mail": {}, "var/spool/cron/root": {}},
		Shut:  func(name string) bool { return name == "var/spool/cron" },
	}}

	found, err := host.Glob("/etc/cron.d/*")
	require.NoError(t, err)
	require.Equal(t, []string{"etc/cron.d/mail"}, found)

	_, err = host.Glob("/var/spool/cron/*")
	require.ErrorIs(t, err, fs.ErrPermission)

	_, err = host.Glob("/etc/nowhere/*")
	require.NoError(t, err)
}
