package directory

import (
	"context"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
)

func TestParseReplchk(t *testing.T) {
	const (
		newer = "20261224101712.739892Z#000000#001#000000"
		older = "20261224101637.034830Z#000000#001#000000"
		other = "20261224100238.185989Z#000000#002#000000"
	)

	require.Equal(t, []replchkStatus{
		{Role: "Master", URL: "ldap://svc2.example.com:389", ServerID: "", Code: 4, Status: "Server down", CSNs: nil},
		{
			Role:     "Master",
			URL:      "ldap://svc1.example.com:389",
			ServerID: "1",
			Code:     6,
			Status:   "0y 0M 0w 0d 0h 0m 35",
			CSNs:     []string{newer, other},
		},
		{
			Role:     "Master",
			URL:      "ldap://svc2.example.com:389",
			ServerID: "2",
			Code:     6,
			Status:   "0y 0M 0w 0d 0h 0m 35",
			CSNs:     []string{older, other},
		},
		{
			Role:     "Replica",
			URL:      "ldap://svc3.example.com:389",
			ServerID: "",
			Code:     0,
			Status:   "In Sync",
			CSNs:     []string{newer, other},
		},
	}, parseReplchk(carbonio.Output("zmreplchk/down")+carbonio.Output("zmreplchk/ahead")))
}

func agreementWith(node string) string {
	return carbonio.Output("zmldapmmrtool/master", "svc2.example.com", node, "TLS: ", "TLS: critical")
}

func TestParseMMR(t *testing.T) {
	require.Equal(t, mmrToolReport{
		ServerID:   "1",
		Agreements: []syncAgreement{{"100", "ldap://srv2.example.com:389/", "critical"}},
	},
		parseMMRTool(agreementWith("srv2.example.com")))

	require.Equal(t, mmrToolReport{
		ServerID:   "1",
		Agreements: []syncAgreement{{"100", "ldap://srv2.example.com:389/", ""}},
	},
		parseMMRTool(carbonio.Output("zmldapmmrtool/master", "svc2", "srv2")))

	require.Equal(t, mmrToolReport{Error: "No Server ID found.  This does not appear to be a multi-master server."},
		parseMMRTool(carbonio.Output("zmldapmmrtool/single")))
}

func TestTools(t *testing.T) {
	header := func(node, id, code string) string {
		first, _, _ := strings.Cut(carbonio.Output("zmreplchk/in-sync", "svc1.example.com", node, "ID: 1", "ID: "+id,
			"Code: 0", "Code: "+code), "\n")
		return first + "\n"
	}

	agreement := agreementWith(secondMaster)
	healthyOutput := header(firstMaster, "1", "0") + csn1 + "\n" + csn2 + "\n" +
		header(secondMaster, "2", "0") + csn1 + "\n" + csn2 + "\n"

	tests := map[string]struct {
		replchk, mmr string
		want         map[string]checks.Status
	}{
		"well": {replchk: healthyOutput, mmr: agreement, want: map[string]checks.Status{}},
		"only another order": {
			replchk: header(firstMaster, "1", "6") + csn1 + "\n" + csn2 + "\n" +
				header(secondMaster, "2", "6") + csn2 + "\n" + csn1 + "\n",
			mmr:  agreement,
			want: map[string]checks.Status{},
		},
		"out of sync": {
			replchk: header(firstMaster, "1", "6") + csn1 + "\n" + laterCSN2 + "\n" +
				header(secondMaster, "2", "6") + csn1 + "\n" + csn2 + "\n",
			mmr:  agreement,
			want: map[string]checks.Status{"tools zmreplchk": checks.Fail},
		},
		"down": {
			replchk: header(firstMaster, "1", "0") + csn1 + "\n" + header(secondMaster, "", "4"),
			mmr:     agreement,
			want:    map[string]checks.Status{"tools zmreplchk": checks.Fail},
		},
		"one in the settings": {mmr: agreement, want: map[string]checks.Status{"tools zmreplchk": checks.Fail}},
		"no server ID": {
			replchk: header(firstMaster, "0", "0") + csn1 + "\n" + header(secondMaster, "2", "0") + csn1 + "\n",
			mmr:     agreement,
			want:    map[string]checks.Status{"tools zmreplchk": checks.Fail},
		},
		"not multi-master": {
			replchk: healthyOutput,
			mmr:     carbonio.Output("zmldapmmrtool/single"),
			want:    map[string]checks.Status{"tools zmldapmmrtool": checks.Fail},
		},
		"no agreement": {
			replchk: healthyOutput,
			mmr:     carbonio.Output("zmldapmmrtool/no-agreement"),
			want:    map[string]checks.Status{"tools zmldapmmrtool": checks.Fail},
		},
		"another's agreement": {
			replchk: healthyOutput,
			mmr:     strings.ReplaceAll(agreement, secondMaster, "old.example.com"),
			want:    map[string]checks.Status{"tools zmldapmmrtool": checks.Fail},
		},
		"not a word": {replchk: healthyOutput, want: map[string]checks.Status{"tools zmldapmmrtool": checks.Unknown}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			data := replicationToolsData{
				Replchk: toolOutput[[]replchkStatus]{Parsed: parseReplchk(test.replchk)},
				MMRTool: toolOutput[mmrToolReport]{Parsed: parseMMRTool(test.mmr)},
			}

			findings := judgeObservation(t, l.scope, replicationToolsProbe,
				checks.Target[toolsParams]{Name: firstMaster}, data, nil)
			require.Equal(t, test.want, problemStatuses(findings), checkstest.RenderFindings(findings))
		})
	}
}

// A server that zmreplchk reports as behind passes if its CSNs advance between the runs.
func TestToolsInMotion(t *testing.T) {
	const last = "20261122004859.304598Z#000000#002#000000"

	statuses := func(timestamp string) []replchkStatus {
		return []replchkStatus{
			{
				Role:     "Master",
				URL:      "ldap://" + firstMaster + ":389",
				ServerID: "1",
				Code:     6,
				Status:   "1s ahead",
				CSNs:     []string{csn1, laterCSN2},
			},
			{
				Role:     "Master",
				URL:      "ldap://" + secondMaster + ":389",
				ServerID: "2",
				Code:     6,
				Status:   "1s behind",
				CSNs:     []string{csn1, timestamp},
			},
		}
	}

	tests := map[string]struct {
		before []replchkStatus
		want   map[string]checks.Status
	}{
		"moving": {
			before: []replchkStatus{
				{URL: "ldap://" + firstMaster + ":389", CSNs: []string{csn1, csn2}},
				statuses(csn2)[1],
			},
			want: map[string]checks.Status{},
		},
		"standing": {before: statuses(last), want: map[string]checks.Status{"tools zmreplchk": checks.Fail}},
		"once":     {want: map[string]checks.Status{"tools zmreplchk": checks.Fail}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			data := replicationToolsData{
				Replchk:      toolOutput[[]replchkStatus]{Parsed: statuses(last)},
				FirstReplchk: test.before,
				MMRTool:      toolOutput[mmrToolReport]{Parsed: parseMMRTool(agreementWith(secondMaster))},
			}

			require.Equal(t, test.want,
				problemStatuses(judgeObservation(t, l.scope, replicationToolsProbe,
					checks.Target[toolsParams]{Name: firstMaster}, data, nil)))
		})
	}
}

func TestToolsRun(t *testing.T) {
	env := newTestPlatform(t)

	env.host.Zextras = func(_ context.Context, name string, _ ...string) (string, error) {
		if name == zmreplchkPath {
			return "", &checks.ExitError{
				Name:   name,
				Code:   255,
				Stderr: strings.TrimSpace(carbonio.Output("zmreplchk/no-password")),
			}
		}
		return "", &checks.ExitError{Name: name, Code: 127, Stderr: "not found"}
	}

	observeStatuses := func() map[string]checks.Status {
		var target checks.Target[toolsParams]
		data, err := observeReplicationTools(t.Context(), env.host, target)
		require.NoError(t, err)
		return problemStatuses(judgeObservation(t, env.scope, replicationToolsProbe, target, data, nil))
	}

	require.Equal(t, map[string]checks.Status{"tools zmreplchk": checks.Fail, "tools zmldapmmrtool": checks.Unknown},
		observeStatuses())

	env.host.Zextras = checkstest.FakeCommands(nil)
	require.Equal(t, map[string]checks.Status{"tools zmreplchk": checks.Unknown, "tools zmldapmmrtool": checks.Unknown},
		observeStatuses())

	env.host.Zextras = func(context.Context, string, ...string) (string, error) { return "", syscall.EMFILE }
	require.Equal(t, map[string]checks.Status{"tools zmreplchk": checks.Unknown, "tools zmldapmmrtool": checks.Unknown},
		observeStatuses())
}
