package fleetrun

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/report"
)

func TestProgressNamesStagesAndFailedNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		progress := report.NewProgress(&screen, 80)
		watcher := newProgressWatcher(progress, 5, nil)
		letDraw := func() { <-time.After(1050 * time.Millisecond) }

		for _, host := range []string{"svc1.example.com", "filesdocs1.example.com", "filesdocs2.example.com", "mbox1.example.com", "mbox1.example.org"} {
			watcher.Began(host)
			watcher.Entered(host, "login")
		}
		watcher.Entered("filesdocs1.example.com", "copy")
		letDraw()

		watcher.Failed("svc1.example.com", true)
		for _, host := range []string{"svc1.example.com", "filesdocs1.example.com", "filesdocs2.example.com"} {
			watcher.Ended(host)
		}
		watcher.Entered("mbox1.example.com", "checks")
		letDraw()
		progress.Stop()

		assert.Subset(t, strings.Split(screen.String(), "\r\x1b[K"), []string{
			"  0 s  0 of 5  waiting for svc1 (login), filesdocs1 (copy) and 3 more",
			"  svc1: no SSH connection; the report will say why\n",
			"  1 s  3 of 5  waiting for mbox1 (checks), mbox1.example.org (login)",
		})
	})
}
