package system

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestOnlyAnInstalledPackageIsZimbra(t *testing.T) {
	const bash = "Package: bash\nStatus: install ok installed\nVersion: 5.2\n\n"

	tests := map[string]struct{ status, want string }{
		"installed":             {"Package: zimbra-core\nStatus: install ok installed\nVersion: 10.1\n", `["zimbra-core"]`},
		"removed":               {"Package: zimbra-core\nStatus: deinstall ok config-files\nVersion: 10.1\n", `[]`},
		"a library is left":     {"Package: zimbra-perl\nStatus: install ok installed\nVersion: 1.0\n", `[]`},
		"a copy of /opt/zimbra": {"", `[]`},
	}

	for name, test := range tests {
		data, err := runProbe(t, "packages", checks.Host{Files: checkstest.FakeFiles(map[string]string{
			"var/lib/dpkg/status":      bash + test.status,
			"opt/zimbra/bin/zmcontrol": "",
		})})
		require.NoError(t, err, name)
		require.JSONEq(t, test.want, data, name)
	}
}
