package systemd

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

const basicOutput = `Id=carbonio-nginx.service
LoadState=loaded
ActiveState=active
SubState=running
UnitFileState=enabled

Id=carbonio-milter.service
LoadState=not-found
ActiveState=inactive
SubState=dead
UnitFileState=
`

func TestShow(t *testing.T) {
	host := checks.Host{Run: checkstest.FakeCommands(map[string]string{
		"systemctl show --property=Id,LoadState,UnitFileState,ActiveState,SubState carbonio-nginx.service carbonio-milter.service": basicOutput,
	})}

	got, err := Show(t.Context(), host, "carbonio-nginx.service", "carbonio-milter.service")
	require.NoError(t, err)
	require.Equal(t, []Unit{
		{Name: "carbonio-nginx.service", Load: "loaded", File: "enabled", Active: "active", Sub: "running"},
		{Name: "carbonio-milter.service", Load: LoadStateNotFound, File: "", Active: "inactive", Sub: "dead"},
	}, got)

	host.Run = func(context.Context, string, ...string) (string, error) { return "\n\nx\n", nil }
	_, err = Show(t.Context(), host, "x")
	require.EqualError(t, err, "systemctl show returned no units")
}

const detailsOutput = `Type=notify
Id=carbonio-appserver.service
LoadState=loaded
ActiveState=active
SubState=running
UnitFileState=disabled
Result=success
NRestarts=7
ActiveEnterTimestampMonotonic=90000000
WantedBy=carbonio-appserver.target carbonio.target
RequiredBy=carbonio.target
TriggeredBy=
MainPID=812

Id=carbonio-certbot.service
LoadState=loaded
ActiveState=inactive
SubState=dead
ActiveEnterTimestampMonotonic=0
TriggeredBy=carbonio-certbot.timer
`

func TestShowDetails(t *testing.T) {
	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{"proc/uptime": "100.50 380.12\n"}),
		Run: checkstest.FakeCommands(map[string]string{
			"systemctl show --property=" + UnitDetailPropertyNames + " a b": detailsOutput,
		}),
	}

	got, err := ShowDetails(t.Context(), host, "a", "b")
	require.NoError(t, err)
	require.Equal(t, []UnitDetails{
		{
			Name:     "carbonio-appserver.service",
			Load:     "loaded",
			File:     "disabled",
			Active:   "active",
			Sub:      "running",
			Type:     "notify",
			Result:   "success",
			Restarts: 7,
			For:      10500 * time.Millisecond,
			By:       []string{"carbonio-appserver.target", "carbonio.target"},
			PID:      812,
		},
		{
			Name:      "carbonio-certbot.service",
			Load:      "loaded",
			File:      "",
			Active:    "inactive",
			Sub:       "dead",
			By:        []string{"carbonio-certbot.timer"},
			Triggered: true,
		},
	}, got)
}

func FuzzBlocks(f *testing.F) {
	f.Add(basicOutput + detailsOutput)
	f.Add("Id=\n\n=\n\nId=x")
	f.Fuzz(func(t *testing.T, text string) {
		for _, properties := range parsePropertyBlocks(text) {
			require.NotEmpty(t, properties["Id"])
		}
	})
}
