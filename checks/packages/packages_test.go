package packages

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

const dpkgStatusSample = `Package: zlib1g
Status: install ok installed
Architecture: amd64
Description: compression library
 Package: not-a-package
 Status: install ok installed

Package: postfix
Status: deinstall ok config-files
Priority: optional

Status: install ok installed

Package: nginx-core
Architecture: amd64
Status: hold ok half-configured
Version: 1.18.0-6ubuntu14

Package: bash
Status: install ok installed
`

func TestDpkg(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{dpkgStatusPath: dpkgStatusSample})}
	got, err := InstalledNames(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, []string{"bash", "nginx-core", "zlib1g"}, got)

	packages, err := List(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, []Package{
		{Name: "bash", Version: "", Want: "install", State: stateInstalled},
		{Name: "nginx-core", Version: "1.18.0-6ubuntu14", Want: "hold", State: "half-configured"},
		{Name: "zlib1g", Version: "", Want: "install", State: stateInstalled},
	}, packages)
}

func TestHeldOrIncomplete(t *testing.T) {
	const held = "\nPackage: carbonio-mta\nStatus: hold ok installed\n"
	got, err := HeldOrIncomplete(checks.Host{
		Files: checkstest.FakeFiles(map[string]string{dpkgStatusPath: dpkgStatusSample + held}),
	})
	require.NoError(t, err)
	require.Equal(t, []Package{
		{Name: "nginx-core", Version: "1.18.0-6ubuntu14", Want: "hold", State: "half-configured"},
		{Name: "carbonio-mta", Version: "", Want: "hold", State: stateInstalled},
	}, got)

	got, err = HeldOrIncomplete(checks.Host{Files: checkstest.FakeFiles(nil)})
	require.NoError(t, err, "rpm has no held or incomplete packages")
	require.Empty(t, got)
}

func TestIsCarbonioName(t *testing.T) {
	tests := map[string]bool{
		"carbonio-mta":           true,
		"service-discover-agent": true,
		"bash":                   false,
		"carbonio-check":         false,
	}

	// A failed or disabled unit of ours would otherwise be a problem of Carbonio.
	ownUnits, err := filepath.Glob("../../packaging/*.timer")
	require.NoError(t, err)
	require.NotEmpty(t, ownUnits)
	for _, unit := range ownUnits {
		tests[strings.TrimSuffix(filepath.Base(unit), ".timer")] = false
	}

	for name, want := range tests {
		require.Equal(t, want, IsCarbonioName(name), name)
	}
}

func TestDpkgUnreadable(t *testing.T) {
	_, err := InstalledNames(t.Context(), checks.Host{Files: fstest.MapFS{dpkgStatusPath: {Mode: fs.ModeNamedPipe}}})
	require.ErrorContains(t, err, "not a regular file")
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{dpkgStatusPath: strings.Repeat("x", 2<<20)})}
	_, err = InstalledNames(t.Context(), host)
	require.ErrorContains(t, err, "token too long")
}

func TestRPM(t *testing.T) {
	host := checks.Host{
		Files: checkstest.FakeFiles(nil),
		Run: checkstest.FakeCommands(map[string]string{
			`rpm -qa --qf %{NAME} %{VERSION}-%{RELEASE}\n`: "kernel 5.14.0-1\nkernel 5.14.0-2\nbash 5.1.8-9\n",
		}),
	}

	got, err := InstalledNames(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, []string{"bash", "kernel"}, got)

	packages, err := List(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, []Package{
		{Name: "bash", Version: "5.1.8-9", Want: "", State: stateInstalled},
		{Name: "kernel", Version: "5.14.0-1", Want: "", State: stateInstalled},
		{Name: "kernel", Version: "5.14.0-2", Want: "", State: stateInstalled},
	}, packages)

	host.Run = checkstest.FakeCommands(nil)
	_, err = InstalledNames(t.Context(), host)
	require.True(t, errors.Is(err, fs.ErrNotExist), "neither dpkg nor rpm: %v", err)
}

func FuzzReadStatus(f *testing.F) {
	f.Add(dpkgStatusSample)
	f.Add("Package: \nStatus: a b c\r\n\n: \nPackage")

	f.Fuzz(func(t *testing.T, text string) {
		packages, _ := parseDpkgStatus(strings.NewReader(text))
		for _, p := range packages {
			require.NotEmpty(t, p.Name)
			require.Contains(t, text, "Package: "+p.Name)
		}
	})
}

func FuzzHolding(f *testing.F) {
	f.Add("1: POSIX  ADVISORY  WRITE 4711 fe:00:7 0 EOF\n")
	f.Fuzz(func(t *testing.T, locks string) {
		for _, h := range parseLockHolders(checks.Host{Files: checkstest.FakeFiles(nil)}, locks, 7) {
			require.Contains(t, locks, fmt.Sprint(h.PID))
		}
	})
}
