package backup

import (
	"context"
	"io/fs"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// The commands that a mailstore is asked with.
const (
	getServices = "carbonio --json backup getServices"
	getInfo     = "carbonio --json backup getBackupInfo"
	checkDump   = "carbonio --json backup check-ldap-dump"
	getPath     = "carbonio --json config get server mbox1.example.com ZxBackup_DestPath"
	listBuckets = "carbonio --json core listBuckets all"
	df          = "df -B1 --output=file,source,size,avail /mnt/backup /opt/zextras/store /opt/zextras/db"
)

func lastScan(ago time.Duration) string {
	return carbonio.Says("carbonio/backup-info", "1798675200000", strconv.FormatInt(time.Now().Add(-ago).UnixMilli(), 10))
}

func servicesWithout(names ...string) string {
	var oldnew []string
	for _, name := range names {
		oldnew = append(oldnew, name+`":{"running":true`, name+`":{"running":false`)
	}
	return carbonio.Says("carbonio/backup-services", oldnew...)
}

// healthy is what they print where all is well.
func healthy() map[string]string {
	return map[string]string{
		getServices: servicesWithout(),
		getInfo:     lastScan(8 * time.Hour),
		checkDump:   carbonio.Says("carbonio/ldap-dump"),
		getPath:     carbonio.Says("carbonio/backup-path"),
		listBuckets: carbonio.Says("carbonio/buckets-with-backup"),
		df:          "File Filesystem 1B-blocks Avail\n/mnt/backup /dev/sdc1 900000000000 500000000000\n/opt/zextras/store /dev/sdb1 1000000000000 600000000000\n/opt/zextras/db /dev/sdb1 1000000000000 600000000000\n",
	}
}

// archives are the files of a backup, of some time ago.
func archives(ago time.Duration) fstest.MapFS {
	at := time.Now().Add(-ago)
	return fstest.MapFS{
		"mnt/backup/server/customizations_1.tar.gz": {ModTime: at, Mode: 0o644},
		"mnt/backup/server/ldap_dump_1.gz":          {ModTime: at, Mode: 0o644},
		"mnt/backup/backupstat":                     {ModTime: time.Now(), Mode: 0o644},
	}
}

func look(t *testing.T, outputs map[string]string, files fs.FS) []checks.Finding {
	t.Helper()
	run := func(ctx context.Context, name string, args ...string) (string, error) {
		text, err := checkstest.FakeCommands(outputs)(ctx, name, args...)
		if words, failed := strings.CutPrefix(text, "exit 1: "); failed {
			return "", &checks.ExitError{Name: name, Code: 1, Stderr: words}
		}
		return text, err
	}
	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "10.0.0.1", platform.Mailstore))
	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{Files: files, Run: run, Zextras: run})
}

func TestBackup(t *testing.T) {
	fresh := archives(8 * time.Hour)
	for name, tt := range map[string]struct {
		command, prints string
		files           fs.FS
		want            string // what does not pass
	}{
		"healthy":                    {"", "", fresh, ""},
		"module stopped":             {getServices, carbonio.Says("carbonio/module-stopped"), fresh, "fail module"},
		"no scanner":                 {getServices, servicesWithout("smartscan-cron", "backup-realtime"), fresh, "fail module"},
		"no realtime scanner":        {getServices, servicesWithout("backup-realtime"), fresh, "warn module"},
		"another form of services":   {getServices, carbonio.Listing(), fresh, "unknown module"},
		"services as text":           {getServices, "services\n  module\n", fresh, "unknown module"},
		"old SmartScan":              {getInfo, lastScan(50 * time.Hour), fresh, "fail smartscan"},
		"SmartScan by its archive":   {getInfo, carbonio.Says("carbonio/empty"), fresh, ""},
		"nothing says when":          {getInfo, carbonio.Says("carbonio/empty"), fstest.MapFS{}, "unknown smartscan, unknown ldap"},
		"old dump":                   {"", "", archives(50 * time.Hour), "fail ldap"},
		"no dump possible":           {checkDump, carbonio.Says("carbonio/refused"), fresh, "warn ldap"},
		"same file system":           {df, "File Filesystem 1B-blocks Avail\n/mnt/backup /dev/sdb1 9 5\n/opt/zextras/store /dev/sdb1 9 5\n/opt/zextras/db /dev/sdb1 9 5\n", fresh, "warn filesystem, skip space"},
		"beside the database":        {df, "/mnt/backup /dev/sdb1 9 5\n/opt/zextras/store /dev/sdc1 9 5\n/opt/zextras/db /dev/sdb1 9 5\n", fresh, "warn filesystem"},
		"too small":                  {df, "/mnt/backup /dev/sdc1 300000000000 5\n/opt/zextras/store /dev/sdb1 1000000000000 600000000000\n", fresh, "warn space"},
		"not mounted":                {df, "exit 1: df: /mnt/backup: No such file or directory", fresh, "unknown filesystem, unknown space"},
		"an inherited path":          {getPath, carbonio.Says("carbonio/backup-path-inherited", "/opt/zextras/backup/zextras", "/mnt/backup"), fresh, ""},
		"no path":                    {getPath, carbonio.Listing(), fresh, "unknown filesystem, unknown space, unknown ldap"},
		"one bucket":                 {listBuckets, carbonio.Says("carbonio/buckets", "unused", "srv1"), fresh, "fail bucket"},
		"one bucket under two names": {listBuckets, carbonio.Says("carbonio/buckets-with-backup", "archive", "carbonio-ha"), fresh, "fail bucket"},
		"appserver away":             {getServices, carbonio.Says("carbonio/no-mailbox"), fresh, "unknown module"},
	} {
		t.Run(name, func(t *testing.T) {
			outputs := healthy()
			if tt.command != "" {
				outputs[tt.command] = tt.prints
			}
			found := look(t, outputs, tt.files)
			var got []string
			for _, f := range found {
				if f.Status != checks.Pass {
					got = append(got, string(f.Status)+" "+strings.TrimPrefix(f.Check.ID, "backup."))
				}
			}
			assert.Equal(t, tt.want, strings.Join(got, ", "), checkstest.RenderFindings(found))
			assert.NotContains(t, checkstest.RenderFindings(found), "AKIDLEAKED")
		})
	}
}

func TestTheCommunityEditionHasNoBackup(t *testing.T) {
	for _, f := range look(t, nil, fstest.MapFS{}) {
		assert.Equal(t, checks.Skip, f.Status, f.Message)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("/mnt/backup /dev/sdc1 900 500\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, v := range parse(text) {
			if v.Path == "" || v.Source == "" {
				t.Error("a volume without a name")
			}
		}
	})
}

func TestBucketsAsConnectors(t *testing.T) {
	advanced := fstest.MapFS{"usr/share/carbonio-advanced-cli/carbonio-advanced-cli.jar": {}}
	for _, old := range []string{"exit 1: usage", "usage", carbonio.Says("carbonio/refused")} {
		outputs := healthy()
		outputs[listBuckets] = old
		assert.Contains(t, checkstest.RenderFindings(look(t, outputs, advanced)), "unknown backup.bucket")
		outputs["carbonio --json powerstore s3Connector list"] = carbonio.Says("carbonio/connectors", "unused", "srv1")
		assert.Contains(t, checkstest.RenderFindings(look(t, outputs, advanced)), "fail backup.bucket")
	}
}

func TestDumpIsPossibleButMissing(t *testing.T) {
	assert.Contains(t, checkstest.RenderFindings(look(t, healthy(), fstest.MapFS{})), "no dump of the directory was found")
}
