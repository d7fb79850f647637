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

// These are the commands that the probes run on a mailstore.
const (
	getServicesCommand = "carbonio --json backup getServices"
	getInfoCommand     = "carbonio --json backup getBackupInfo"
	checkDumpCommand   = "carbonio --json backup check-ldap-dump"
	getPathCommand     = "carbonio --json config get server mbox1.example.com ZxBackup_DestPath"
	listBucketsCommand = "carbonio --json core listBuckets all"
	dfCommand          = "df -B1 --output=file,source,size,avail /mnt/backup /opt/zextras/store /opt/zextras/db"
)

// backupInfoOutput returns the output of getBackupInfo for a SmartScan of the given age.
func backupInfoOutput(ago time.Duration) string {
	return carbonio.Output("carbonio/backup-info", "1798675200000", strconv.FormatInt(time.Now().Add(-ago).UnixMilli(), 10))
}

// servicesOutput returns the output of getServices in which the named services are stopped.
func servicesOutput(names ...string) string {
	var oldnew []string
	for _, name := range names {
		oldnew = append(oldnew, name+`":{"running":true`, name+`":{"running":false`)
	}
	return carbonio.Output("carbonio/backup-services", oldnew...)
}

// healthyOutputs returns the output of each command on a healthy mailstore.
func healthyOutputs() map[string]string {
	return map[string]string{
		getServicesCommand: servicesOutput(),
		getInfoCommand:     backupInfoOutput(8 * time.Hour),
		checkDumpCommand:   carbonio.Output("carbonio/ldap-dump"),
		getPathCommand:     carbonio.Output("carbonio/backup-path"),
		listBucketsCommand: carbonio.Output("carbonio/buckets-with-backup"),
		dfCommand:          "File Filesystem 1B-blocks Avail\n/mnt/backup /dev/sdc1 900000000000 500000000000\n/opt/zextras/store /dev/sdb1 1000000000000 600000000000\n/opt/zextras/db /dev/sdb1 1000000000000 600000000000\n",
	}
}

// backupFiles returns a backup directory whose archives have the given age.
func backupFiles(ago time.Duration) fstest.MapFS {
	at := time.Now().Add(-ago)
	return fstest.MapFS{
		"mnt/backup/server/customizations_1.tar.gz": {ModTime: at, Mode: 0o644},
		"mnt/backup/server/ldap_dump_1.gz":          {ModTime: at, Mode: 0o644},
		"mnt/backup/backupstat":                     {ModTime: time.Now(), Mode: 0o644},
	}
}

// checkMailstore returns the findings for a mailstore with these command outputs and files.
// An output that starts with "exit 1: " makes the command fail.
func checkMailstore(t *testing.T, outputs map[string]string, files fs.FS) []checks.Finding {
	t.Helper()
	run := func(ctx context.Context, name string, args ...string) (string, error) {
		text, err := checkstest.FakeCommands(outputs)(ctx, name, args...)
		if stderr, failed := strings.CutPrefix(text, "exit 1: "); failed {
			return "", &checks.ExitError{Name: name, Code: 1, Stderr: stderr}
		}
		return text, err
	}
	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "10.0.0.1", platform.ComponentMailstore))
	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{Files: files, Run: run, Zextras: run})
}

func TestBackup(t *testing.T) {
	fresh := backupFiles(8 * time.Hour)
	for name, tt := range map[string]struct {
		command, prints string
		files           fs.FS
		want            string // want lists the findings that do not pass.
	}{
		"healthy":                    {"", "", fresh, ""},
		"module stopped":             {getServicesCommand, carbonio.Output("carbonio/module-stopped"), fresh, "fail module"},
		"no scanner":                 {getServicesCommand, servicesOutput("smartscan-cron", "backup-realtime"), fresh, "fail module"},
		"no realtime scanner":        {getServicesCommand, servicesOutput("backup-realtime"), fresh, "warn module"},
		"another form of services":   {getServicesCommand, carbonio.JSONListing(), fresh, "unknown module"},
		"services as text":           {getServicesCommand, "services\n  module\n", fresh, "unknown module"},
		"old SmartScan":              {getInfoCommand, backupInfoOutput(50 * time.Hour), fresh, "fail smartscan"},
		"SmartScan by its archive":   {getInfoCommand, carbonio.Output("carbonio/empty"), fresh, ""},
		"nothing says when":          {getInfoCommand, carbonio.Output("carbonio/empty"), fstest.MapFS{}, "unknown smartscan, unknown ldap"},
		"old dump":                   {"", "", backupFiles(50 * time.Hour), "fail ldap"},
		"no dump possible":           {checkDumpCommand, carbonio.Output("carbonio/refused"), fresh, "warn ldap"},
		"same file system":           {dfCommand, "File Filesystem 1B-blocks Avail\n/mnt/backup /dev/sdb1 9 5\n/opt/zextras/store /dev/sdb1 9 5\n/opt/zextras/db /dev/sdb1 9 5\n", fresh, "warn filesystem, skip space"},
		"beside the database":        {dfCommand, "/mnt/backup /dev/sdb1 9 5\n/opt/zextras/store /dev/sdc1 9 5\n/opt/zextras/db /dev/sdb1 9 5\n", fresh, "warn filesystem"},
		"too small":                  {dfCommand, "/mnt/backup /dev/sdc1 300000000000 5\n/opt/zextras/store /dev/sdb1 1000000000000 600000000000\n", fresh, "warn space"},
		"not mounted":                {dfCommand, "exit 1: df: /mnt/backup: No such file or directory", fresh, "unknown filesystem, unknown space"},
		"an inherited path":          {getPathCommand, carbonio.Output("carbonio/backup-path-inherited", "/opt/zextras/backup/zextras", "/mnt/backup"), fresh, ""},
		"no path":                    {getPathCommand, carbonio.JSONListing(), fresh, "unknown filesystem, unknown space, unknown ldap"},
		"one bucket":                 {listBucketsCommand, carbonio.Output("carbonio/buckets", "unused", "srv1"), fresh, "fail bucket"},
		"one bucket under two names": {listBucketsCommand, carbonio.Output("carbonio/buckets-with-backup", "archive", "carbonio-ha"), fresh, "fail bucket"},
		"appserver away":             {getServicesCommand, carbonio.Output("carbonio/no-mailbox"), fresh, "unknown module"},
	} {
		t.Run(name, func(t *testing.T) {
			outputs := healthyOutputs()
			if tt.command != "" {
				outputs[tt.command] = tt.prints
			}

			found := checkMailstore(t, outputs, tt.files)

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
	for _, f := range checkMailstore(t, nil, fstest.MapFS{}) {
		assert.Equal(t, checks.Skip, f.Status, f.Message)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("/mnt/backup /dev/sdc1 900 500\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, v := range parseDiskFree(text) {
			if v.Path == "" || v.Source == "" {
				t.Error("a volume without a name")
			}
		}
	})
}

func TestBucketsAsConnectors(t *testing.T) {
	advanced := fstest.MapFS{"usr/share/carbonio-advanced-cli/carbonio-advanced-cli.jar": {}}
	for _, old := range []string{"exit 1: usage", "usage", carbonio.Output("carbonio/refused")} {
		outputs := healthyOutputs()
		outputs[listBucketsCommand] = old
		assert.Contains(t, checkstest.RenderFindings(checkMailstore(t, outputs, advanced)), "unknown backup.bucket")
		outputs["carbonio --json powerstore s3Connector list"] = carbonio.Output("carbonio/connectors", "unused", "srv1")
		assert.Contains(t, checkstest.RenderFindings(checkMailstore(t, outputs, advanced)), "fail backup.bucket")
	}
}

func TestDumpIsPossibleButMissing(t *testing.T) {
	assert.Contains(t, checkstest.RenderFindings(checkMailstore(t, healthyOutputs(), fstest.MapFS{})), "no dump of the directory was found")
}
