package reporting

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"carbonio-check/fixtures/need"
)

const diskBytes = 1 << 20

// A smallDisk is a file system that only the test's goroutine sees.
type smallDisk struct {
	t   *testing.T
	dir string
}

func mountDisk(t *testing.T, dir string) smallDisk {
	t.Helper()
	runtime.LockOSThread() // The thread ends with the goroutine, and takes its mounts along.
	require.NoError(t, unix.Unshare(unix.CLONE_NEWNS))
	require.NoError(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))

	require.NoError(t, os.Mkdir(dir, 0o700))
	require.NoError(t, unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprint("mode=700,size=", diskBytes)))
	return smallDisk{t, dir}
}

func (d smallDisk) fill() {
	require.ErrorIs(d.t, os.WriteFile(filepath.Join(d.dir, "filler"), make([]byte, diskBytes+1), 0o600), unix.ENOSPC)
}

func (d smallDisk) makeReadOnly() {
	require.NoError(d.t, unix.Mount("", d.dir, "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
}

func (d smallDisk) repair() {
	require.NoError(d.t, unix.Mount("", d.dir, "", unix.MS_REMOUNT, ""))
	require.NoError(d.t, os.RemoveAll(filepath.Join(d.dir, "filler")))
}

// The alerts and the printed changes must be those of a run whose disk has never failed.
func TestAnUnwritableStateChangesNoMessage(t *testing.T) {
	need.Root(t)
	need.Namespaces(t)

	for seed := range uint64(4) {
		var told [2][]string
		for i, hasFaults := range []bool{false, true} {
			simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
				disk := mountDisk(t, s.opts.StateDir)
				s.daily(healthy)
				s.outages(healthy)

				random := rand.New(rand.NewPCG(seed, 0))
				const runs = 10
				for range runs {
					fault := []func(){disk.repair, disk.fill, disk.makeReadOnly}[random.IntN(3)]
					if disk.repair(); hasFaults {
						fault()
					}

					s.wait(time.Hour)
					run := []func(...scene) runResult{s.daily, s.outages}[random.IntN(2)]
					result := run([]scene{healthy, postfixStopped}[random.IntN(2)])
					told[i] = append(told[i], fmt.Sprint(result.subjects(), result.heartbeats, result.stdout, result.err))
				}

				stored, _, err := NewStateDir(s.opts.StateDir).ReadDays(nil)
				require.NoError(t, err)
				assert.Len(t, stored, runs+2)

				disk.repair()
				s.daily(healthy)
				assert.Empty(t, globRuns(t, os.Getenv(spareStateVariable)), "the runs are back on the disk")
				assert.Len(t, globRuns(t, s.opts.StateDir), runs+3)
			})
		}
		assert.Equal(t, told[0], told[1], "seed %d", seed)
	}
}

func TestAnErrorOnAFullDiskIsOneTrouble(t *testing.T) {
	need.Root(t)
	need.Namespaces(t)
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		disk := mountDisk(t, s.opts.StateDir)
		s.daily(healthy)

		disk.fill()
		s.configure("[")
		assert.Equal(t, []string{"1 " + invalidConfig}, s.every(time.Hour, s.daily, healthy, healthy))

		disk.repair()
		assert.Empty(t, s.daily(healthy).mails)

		require.NoError(t, os.RemoveAll(os.Getenv(spareStateVariable)), "as a reboot does")
		s.configure(mailOnlyConfig)
		assert.Equal(t, []string{"1 " + checksRun}, s.every(time.Hour, s.daily, healthy, healthy))
	})
}

func TestASpareDirectoryThatOthersCanWriteIsNotUsed(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		s.write("state", "not a directory")
		require.Len(t, s.outages(postfixStopped).mails, 1)

		require.NoError(t, os.Chmod(os.Getenv(spareStateVariable), 0o777))
		assert.Len(t, s.outages(postfixStopped).mails, 1)
	})
}

func TestCronSharesTheSpareDirectoryWithTheTimers(t *testing.T) {
	need.Root(t)
	units, err := filepath.Glob("../../../packaging/*.service")
	require.NoError(t, err)
	require.NotEmpty(t, units)

	for _, path := range units {
		unit, err := os.ReadFile(path)
		require.NoError(t, err)

		_, rest, _ := strings.Cut(string(unit), "\nStateDirectory=")
		name, _, _ := strings.Cut(rest, "\n")
		assert.Contains(t, strings.ReplaceAll(string(unit), "%t", "/run"), spareStateVariable+"="+defaultSpareDir("/var/lib/"+name)+"\n")
	}
	assert.NotEqual(t, defaultSpareDir("/srv/a/carbonio-check"), defaultSpareDir("/srv/b/carbonio-check"))
}

func globRuns(t *testing.T, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "run-*"))
	require.NoError(t, err)
	return names
}
