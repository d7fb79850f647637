package clock

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
)

func TestTimeSectionRemedyIsIdempotent(t *testing.T) {
	const file = "etc/systemd/timesyncd.conf"
	var node nodeClock
	node.machine.Config.IgnoredLines = []string{"/" + file + ":1", "/" + file + ":2"}
	script := node.addTimeSectionRemedy().String()

	disk := checkstest.NewDisk(t, map[string]string{
		file: "# added since\nNTP=a\nNTP=b\n[time]\nFallbackNTP=c\n[Time]\nNTP=d\n",
	})

	disk.RunRemedy(t, script)
	disk.RunRemedy(t, script)

	got, err := fs.ReadFile(disk.Files(), file)
	require.NoError(t, err)
	require.Equal(t, "# added since\n[Time]\nNTP=a\nNTP=b\n[time]\n[Time]\nFallbackNTP=c\n[Time]\nNTP=d\n", string(got))
}
