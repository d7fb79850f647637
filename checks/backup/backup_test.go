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

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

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
func backupInfoOutput(age time.Duration) string {
	return carbonio.Output("carbonio/backup-info", "1798675200000",
		strconv.FormatInt(time.Now().Add(-age).UnixMilli(), 10))
}

// servicesOutput returns the output of getServices in which the named services are stopped.
func servicesOutput(names ...string) string {
	var replacements []string
	for _, name := range names {
		replacements = append(replacements, name+`":{"running":true`, name+`":{"running":false`)
	}
	return carbonio.Output("carbonio/backup-services", replacements...)
}

// healthyOutputs returns the output of each command on a healthy mailstore.
func healthyOutputs() map[string]string {
	return map[string]string{
		getServicesCommand: servicesOutput(),
		getInfoCommand:     backupInfoOutput(8 * time.Hour),
		checkDumpCommand:   carbonio.Output("carbonio/ldap-dump"),
		getPathCommand:     carbonio.Output("carbonio/backup-path"),
		listBucketsCommand: carbonio.Output("carbonio/buckets-with-backup"),
		dfCommand: "File Filesystem 1B-blocks Avail\n" +
			"/mnt/backup /dev/sdc1 900000000000 500000000000\n" +
			"/opt/zextras/store /dev/sdb1 1000000000000 600000000000\n" +
			"/opt/zextras/db /dev/sdb1 1000000000000 600000000000\n",
	}
}

// backupFiles returns a backup directory whose archives have the given age.
func backupFiles(age time.Duration) fstest.MapFS {
	modTime := time.Now().Add(-age)
	return fstest.MapFS{
		"mnt/backup/server/customizations_1.tar.gz": {ModTime: modTime, Mode: 0o644},
		"mnt/backup/server/ldap_dump_1.gz":          {ModTime: modTime, Mode: 0o644},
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

	tests := map[string]struct {
		command, output string
		files           fs.FS
		want            string // want lists the findings that do not pass.
	}{
		"healthy": {files: fresh, want: ""},
		"module stopped": {
			command: getServicesCommand,
			output:  carbonio.Output("carbonio/module-stopped"),
			files:   fresh,
			want:    "fail module",
		},
		"no scanner": {
			command: getServicesCommand,
			output:  servicesOutput("smartscan-cron", "backup-realtime"),
			files:   fresh,
			want:    "fail module",
		},
		"no realtime scanner": {
			command: getServicesCommand,
			output:  servicesOutput("backup-realtime"),
			files:   fresh,
			want:    "warn module",
		},
		"services in an unknown format": {
			command: getServicesCommand,
			output:  carbonio.JSONListing(),
			files:   fresh,
			want:    "unknown module",
		},
		"services as text": {
			command: getServicesCommand,
			output:  "services\n  module\n",
			files:   fresh,
			want:    "unknown module",
		},
		"old SmartScan": {
			command: getInfoCommand,
			output:  backupInfoOutput(50 * time.Hour),
			files:   fresh,
			want:    "fail smartscan",
		},
		"SmartScan by its archive": {
			command: getInfoCommand,
			output:  carbonio.Output("carbonio/empty"),
			files:   fresh,
			want:    "",
		},
		"no SmartScan time anywhere": {
			command: getInfoCommand,
			output:  carbonio.Output("carbonio/empty"),
			files:   fstest.MapFS{},
			want:    "unknown smartscan, unknown ldap",
		},
		"old dump": {files: backupFiles(50 * time.Hour), want: "fail ldap"},
		"no dump possible": {
			command: checkDumpCommand,
			output:  carbonio.Output("carbonio/refused"),
			files:   fresh,
			want:    "warn ldap",
		},
		"same file system": {
			command: dfCommand,
			output: "File Filesystem 1B-blocks Avail\n" +
				"/mnt/backup /dev/sdb1 9 5\n" +
				"/opt/zextras/store /dev/sdb1 9 5\n" +
				"/opt/zextras/db /dev/sdb1 9 5\n",
			files: fresh,
			want:  "warn filesystem, skip space",
		},
		"beside the database": {
			command: dfCommand,
			output:  "/mnt/backup /dev/sdb1 9 5\n/opt/zextras/store /dev/sdc1 9 5\n/opt/zextras/db /dev/sdb1 9 5\n",
			files:   fresh,
			want:    "warn filesystem",
		},
		"too small": {
			command: dfCommand,
			output:  "/mnt/backup /dev/sdc1 300000000000 5\n/opt/zextras/store /dev/sdb1 1000000000000 600000000000\n",
			files:   fresh,
			want:    "warn space",
		},
		"not mounted": {
			command: dfCommand,
			output:  "exit 1: df: /mnt/backup: No such file or directory",
			files:   fresh,
			want:    "unknown filesystem, unknown space",
		},
		"an inherited path": {
			command: getPathCommand,
			output:  carbonio.Output("carbonio/backup-path-inherited", "/opt/zextras/backup/zextras", "/mnt/backup"),
			files:   fresh,
			want:    "",
		},
		"no path": {
			command: getPathCommand,
			output:  carbonio.JSONListing(),
			files:   fresh,
			want:    "unknown filesystem, unknown space, unknown ldap",
		},
		"one bucket": {
			command: listBucketsCommand,
			output:  carbonio.Output("carbonio/buckets", "unused", "srv1"),
			files:   fresh,
			want:    "fail bucket",
		},
		"one bucket under two names": {
			command: listBucketsCommand,
			output:  carbonio.Output("carbonio/buckets-with-backup", "archive", "carbonio-ha"),
			files:   fresh,
			want:    "fail bucket",
		},
		"buckets under another key": {
			command: listBucketsCommand,
			output:  carbonio.Output("carbonio/buckets-with-backup", "values", "connectors"),
			files:   fresh,
			want:    "unknown bucket",
		},
		"a bucket's use under another key": {
			command: listBucketsCommand,
			output:  carbonio.Output("carbonio/buckets-with-backup", "usage in external backup", "backups"),
			files:   fresh,
			want:    "unknown bucket",
		},
		"appserver down": {
			command: getServicesCommand,
			output:  carbonio.Output("carbonio/no-mailbox"),
			files:   fresh,
			want:    "unknown module",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			outputs := healthyOutputs()
			if test.command != "" {
				outputs[test.command] = test.output
			}

			findings := checkMailstore(t, outputs, test.files)

			var got []string
			for _, finding := range findings {
				if finding.Status != checks.Pass {
					got = append(got, string(finding.Status)+" "+strings.TrimPrefix(finding.Check.ID, "backup."))
				}
			}

			assert.Equal(t, test.want, strings.Join(got, ", "), checkstest.RenderFindings(findings))
			assert.NotContains(t, checkstest.RenderFindings(findings), "AKIDLEAKED")
		})
	}
}

func TestTheCommunityEditionHasNoBackup(t *testing.T) {
	for _, finding := range checkMailstore(t, nil, fstest.MapFS{}) {
		assert.Equal(t, checks.Skip, finding.Status, finding.Message)
	}
}

func TestStoppedBackupFailsOnlyIfLicensed(t *testing.T) {
	for feature, want := range map[string]string{"backup_basic": "fail backup.module", "other": "skip backup.module"} {
		outputs := healthyOutputs()
		outputs[getServicesCommand] = carbonio.Output("carbonio/module-stopped")
		outputs["carbonio --json core getLicenseInfo"] = carbonio.Output("carbonio/licence", "backup_realtime", feature)
		assert.Contains(t, checkstest.RenderFindings(checkMailstore(t, outputs, fstest.MapFS{})), want)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("/mnt/backup /dev/sdc1 900 500\n")

	f.Fuzz(func(t *testing.T, text string) {
		for _, volume := range parseDFOutput(text) {
			if volume.Path == "" || volume.Source == "" {
				t.Error("a volume without a name")
			}
		}
	})
}

func TestBucketsAsConnectors(t *testing.T) {
	advanced := fstest.MapFS{"usr/share/carbonio-advanced-cli/carbonio-advanced-cli.jar": {}}
	for _, oldOutput := range []string{"exit 1: usage", "usage", carbonio.Output("carbonio/refused")} {
		outputs := healthyOutputs()
		outputs[listBucketsCommand] = oldOutput
		assert.Contains(t, checkstest.RenderFindings(checkMailstore(t, outputs, advanced)), "unknown backup.bucket")
		outputs["carbonio --json powerstore s3Connector list"] = carbonio.Output("carbonio/connectors", "unused",
			"srv1")
		assert.Contains(t, checkstest.RenderFindings(checkMailstore(t, outputs, advanced)), "fail backup.bucket")
	}
}

func TestDumpIsPossibleButMissing(t *testing.T) {
	findings := checkMailstore(t, healthyOutputs(), fstest.MapFS{})
	assert.Contains(t, checkstest.RenderFindings(findings), "no LDAP dump was found")
}
