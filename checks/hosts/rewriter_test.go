package hosts

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestProxmoxContainer(t *testing.T) {
	files := map[string]string{
		"etc/hosts": "# --- BEGIN PVE ---\n10.0.0.2 mbox1.example.com mbox1\n# --- END PVE ---\n",
	}

	observe := func(disk checkstest.Disk) bootRewriteConfig {
		m, err := observeBootRewrite(t.Context(), checks.Host{Files: disk.Files()}, checks.Target[checks.NoParams]{})
		require.NoError(t, err)
		return m
	}

	require.Zero(t, observe(checkstest.NewDisk(t, files)), "copied to another machine")

	files["run/systemd/container"] = "lxc\n"
	require.Equal(t, rewriteModeProxmox, observe(checkstest.NewDisk(t, files)).Mode)

	files["etc/.pve-ignore.hosts"] = ""
	require.Zero(t, observe(checkstest.NewDisk(t, files)))
}

func TestCloudInitMayBeInactive(t *testing.T) {
	files := map[string]string{"etc/cloud/cloud.cfg": "manage_etc_hosts: true\ncloud_init_modules: [update_etc_hosts]\n"}
	mayBeInactive := func() bool {
		config, err := readCloudInitConfig(checks.Host{Files: checkstest.NewDisk(t, files).Files()})
		require.NoError(t, err)
		return config.MayBeInactive
	}

	require.True(t, mayBeInactive(), "the package is removed")

	files["usr/bin/cloud-init"] = ""
	require.False(t, mayBeInactive())

	files["run/cloud-init/disabled"] = ""
	require.True(t, mayBeInactive(), "there is no data source")
}
