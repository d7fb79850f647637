package reporting

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/cli/notify"
)

func TestNoticesKeepTheirReleasedFormat(t *testing.T) {
	const released = `[
		{"Receiver": "webhook", "Sent": "2000-01-01T00:00:00Z"},
		{"Receiver": "webhook", "Timer": 1, "Sent": "2000-01-01T00:00:00Z"},
		{"Receiver": "webhook", "Timer": 2, "Sent": "2000-01-01T00:00:00Z"},
		{"Receiver": "webhook", "DeadChannel": "mail-2a8d4e854810707b", "Sent": "2000-01-01T00:00:00Z"}
	]`

	synctest.Test(t, func(t *testing.T) {
		now := time.Now().UTC()
		notices := []notice{
			{Receiver: "webhook", Timer: notify.NodeTimer, Sent: now},
			{Receiver: "webhook", Timer: notify.FleetTimer, Sent: now},
			{Receiver: "webhook", Timer: notify.OutagesTimer, Sent: now},
			{Receiver: "webhook", DeadChannel: "mail-2a8d4e854810707b", Sent: now},
		}
		n := notifier{opts: Options{StateDir: t.TempDir()}}
		n.writeNotices(notices)

		written, err := os.ReadFile(filepath.Join(n.opts.StateDir, "notices.json"))
		require.NoError(t, err)
		assert.JSONEq(t, released, string(written))
		assert.Equal(t, notices, n.readNotices())
	})
}
