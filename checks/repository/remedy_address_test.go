package repository

import (
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/x/xslices"
)

func TestOnlyAGuessedAddressGetsTheDocumentedEntry(t *testing.T) {
	const (
		list, deb822, repo = "zextras.list", "zextras.sources", "zextras.repo"
		denied, missing    = packages.FaultDenied, packages.FaultMissing

		release = "signed-by=/usr/share/keyrings/zextras.gpg] https://repo.zextras.io/release/ubuntu noble main"
		rhel9   = "baseurl=https://repo.zextras.io/release/rhel9"
	)

	for name, test := range map[string]struct {
		file, text, host string
		fault            packages.DownloadFault
		// want is a part of the entry that the fix shows. It is empty if the fix must show none.
		want string
	}{
		"another host":       {list, "deb https://packages.zextras.com/ubuntu noble main", "packages.zextras.com", denied, release},
		"another domain":     {list, "deb https://repo.carbonio.io/ubuntu noble main", "repo.carbonio.io", missing, release},
		"another path":       {list, "deb https://repo.zextras.io/ubuntu noble main", "repo.zextras.io", denied, release},
		"no suite":           {list, "deb https://repo.zextras.io/release/ubuntu ./", "repo.zextras.io", denied, release},
		"RC stays":           {list, "deb https://zextras.com/rc/ubuntu noble main", "zextras.com", missing, "zextras.io/rc/ubuntu"},
		"files not observed": {list, "", "download.zextras.com", denied, release},
		"a stanza": {
			deb822, "Types: deb\nURIs: https://zextras.com/apt\nSuites: noble\nComponents: main", "zextras.com", missing,
			"URIs: https://repo.zextras.io/release/ubuntu\n",
		},
		"dnf": {repo, "[zextras]\nbaseurl=https://repo.zextras.io/el9", "repo.zextras.io", denied, rhel9},

		"the right address":  {list, "deb https://repo.zextras.io/release/ubuntu/ noble main", "repo.zextras.io", denied, ""},
		"unobserved, but ok": {list, "", "repo.zextras.io", denied, ""},
		"a mirror":           {list, "deb https://zextras.example.com/ubuntu noble main", "zextras.example.com", denied, ""},
		"a login":            {list, "deb https://me:secret@acme.zextras.io/ubuntu noble main", "acme.zextras.io", denied, ""},
		"dnf's login":        {repo, "[zextras]\nbaseurl=https://acme.zextras.io/el9\nusername=me", "acme.zextras.io", denied, ""},
		"no refusal":         {list, "deb https://zextras.com/ubuntu noble main", "zextras.com", packages.FaultTimeout, ""},
		"beside the right one": {
			list, "deb https://zextras.com/apt noble main\ndeb https://repo.zextras.io/release/ubuntu noble main", "zextras.com",
			missing, "",
		},
	} {
		os, file := ubuntuNoble, path.Join(aptSourcesDir, test.file)
		if test.file == repo {
			os, file = checks.OS{ID: "rhel", Version: "9.8"}, path.Join(dnfReposDir, test.file)
		}
		scope := singleNodeScope(os)

		node := nodeDownloads{packageSystem: packageSystemFor(scope, scope.Vantages[0])}
		node.sources.carbonioEntries = parseSourceFile(file, stripSecrets(file, test.text))
		remedy := node.correctAddressRemedy(packages.Download{File: file, Server: test.host + ":443", Fault: test.fault})

		shown := strings.Join(xslices.Map(remedy, func(step checks.Step) string { return step.Run }), "\n")
		assert.Contains(t, shown, test.want, name)
		assert.Equal(t, test.want == "", len(remedy) == 0, name)
	}
}
