package reporting

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// storeReleasedNotice writes the file where the units of release 0.9.0 kept it.
func (s *site) storeReleasedNotice(fields string) {
	spare := os.Getenv(spareStateVariable)
	require.NoError(s.t, os.MkdirAll(spare, 0o700))

	content := `[{"Receiver": "webhook", ` + fields + `"Sent": "` + time.Now().Format(time.RFC3339) + `"}]`
	require.NoError(s.t, os.WriteFile(filepath.Join(spare, "notices.json"), []byte(content), 0o600))
}

const webhookOnlyConfig = skipSection + "notify:\n" + webhookSection

func TestAReleasedNoticeOfAFailedRunCarriesOn(t *testing.T) {
	for _, fields := range []string{"", `"Timer": 1, `, `"Timer": 2, `} {
		simulate(t, "polcy: {}\n"+webhookOnlyConfig, func(t *testing.T, s *site) {
			s.storeReleasedNotice(fields)
			assert.Empty(t, s.daily(healthy).posts)

			s.configure(webhookOnlyConfig)
			posts := append(s.daily(healthy).posts, s.outages(healthy).posts...)
			require.Len(t, posts, 1, fields)
			assert.Contains(t, posts[0], "the checks run again")
		})
	}
}

func TestAReleasedNoticeThatHasExpiredGetsNoOK(t *testing.T) {
	simulate(t, webhookOnlyConfig, func(t *testing.T, s *site) {
		s.storeReleasedNotice("")
		s.wait(2 * day)
		assert.Empty(t, s.daily(healthy).posts)
	})
}

func TestADeadChannelGivesOneAlertAndOneOK(t *testing.T) {
	const refusal = "550 5.1.1 no such user"

	for name, repair := range map[string]func(s *site){
		"it works again": func(*site) {},
		"it is replaced": func(s *site) { s.configure(strings.Replace(fullConfig, "ann@", "bob@", 1)) },
	} {
		simulate(t, fullConfig, func(t *testing.T, s *site) {
			s.failNext([]string{refusal, refusal}, nil)
			assert.Regexp(t, "cannot notify 1 mail recipient", s.daily(filesStopped).posts)
			assert.Empty(t, s.daily(filesStopped).posts)

			repair(s)
			posts := append(s.daily(filesStopped).posts, s.daily(filesStopped).posts...)
			require.Len(t, posts, 1, name)
			assert.Regexp(t, "^OK .*: alerts reach all recipients again", posts[0])
		})
	}
}

func TestAReleasedNoticeOfADeadChannelCarriesOn(t *testing.T) {
	simulate(t, fullConfig, func(t *testing.T, s *site) {
		s.storeReleasedNotice(`"DeadChannel": "mail-` + shortHash("ann@example.net") + `", `)
		s.failNext([]string{"550 5.1.1 no such user"}, nil)
		assert.NotRegexp(t, "cannot notify", s.daily(filesStopped).posts)
		assert.Regexp(t, "alerts reach all recipients again", s.daily(filesStopped).posts)
	})
}
