package dns

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestResolvConfWithInvisibleCharacters(t *testing.T) {
	judgeFiles := func(files fs.FS) checks.Finding {
		module := &checks.Module{
			Name:   Module.Name,
			Checks: []*checks.Check{{Probes: []checks.AnyProbe{resolvConfProbe}}},
		}

		observations := checkstest.Observe(t, module, checkstest.Scope(checkstest.Node("core.example.com", "")),
			checks.Host{Files: files})
		return judgeResolvConf(slices.Collect(resolvConfProbe.Results(checks.NewObservations(observations)))[0], false)
	}

	tests := map[string]string{
		"# ours\r\nnameserver 10.0.0.1\r\nnameserver 10.0.0.2\r\n": "a carriage return at line 2, column 20",
		"\ufeffnameserver 10.0.0.1\nnameserver 10.0.0.2\n":         "a byte order mark at line 1, column 1",
		"nameserver 10.0.0.1\nnameserver\u00a010.0.0.2\n":          "a no-break space at line 2, column 11",
		"\ufeff# ours\nnameserver 10.0.0.1 10.0.0.2 # 10.0.0.3":    "never queries 10.0.0.2",
	}

	for content, want := range tests {
		disk := checkstest.NewDisk(t, map[string]string{"etc/resolv.conf": content})
		if f := judgeFiles(disk.Files()); assert.Contains(t, f.Message.String(), want) {
			disk.RunRemedy(t, f.Remedy.Then(f.Remedy).String())
			repaired, _ := fs.ReadFile(disk.Files(), "etc/resolv.conf")
			assert.Equal(t, 2, strings.Count(string(repaired), nameserverKeyword),
				"running the remedy twice must be harmless")
			assert.Equal(t, "DNS queries go to 10.0.0.1 and 10.0.0.2", judgeFiles(disk.Files()).Message.String())
		}
	}

	messageTests := map[string]string{ // These cases check only the message, not the remedy.
		"nameserver\xa010.0.0.1\n":                         "not UTF-8 at line 1, column 11",
		"nameserver 10.0.0.1\n\u00a0nameserver 10.0.0.2\n": "a no-break space at line 2, column 1",
		"# caf\xe9\xa0\nnameserver 10.0.0.1\n":             "DNS queries go to 10.0.0.1",
	}

	for content, want := range messageTests {
		assert.Contains(t,
			judgeFiles(checkstest.FakeFiles(map[string]string{"etc/resolv.conf": content})).Message.String(), want)
	}
}
