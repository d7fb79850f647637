package packages

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/x/xslices"
)

func TestBlocked(t *testing.T) {
	const (
		conf  = "etc/dnf/dnf.conf"
		repo  = "etc/yum.repos.d/a.repo"
		entry = "[zextras]\nbaseurl=https://repo.zextras.io/release/rhel9\n"
	)

	tests := map[string]struct {
		file, content string
		want          []string
	}{
		"two patterns": {
			conf, "[main]\nexclude=kernel* carbonio* postgresql*\n",
			[]string{"exclude=carbonio* in /" + conf, "exclude=postgresql* in /" + conf},
		},
		"other packages":        {conf, "[main]\nexclude=kernel*\n", nil},
		"one version":           {conf, "[main]\nexclude=carbonio-core-26.3*\n", nil},
		"filters switched off":  {conf, "[main]\nexclude=carbonio*\ndisable_excludes=all\n", nil},
		"in its own repository": {repo, entry + "excludepkgs=*-core\n", []string{"excludepkgs=*-core in /" + repo}},
		"not included":          {repo, entry + "includepkgs=*-mta\n", []string{"includepkgs=*-mta in /" + repo}},
		"in one of two":         {repo, entry + "[zextras-rc]\nexclude=*\n", nil},
		"in the system's":       {repo, "[pgdg16]\n[appstream]\nexclude=postgresql*\n", nil},
		"held before installation": {
			dpkgStatusPath, "Package: carbonio-core\nStatus: hold ok not-installed\n", []string{"apt's hold on carbonio-core"},
		},
		"held and installed": {dpkgStatusPath, "Package: carbonio-core\nStatus: hold ok installed\n", nil},
	}

	for name, test := range tests {
		host := rhelHost(map[string]string{test.file: test.content}, nil)

		blocks, err := ManagerOf(host).Blocked([]string{"carbonio-core", "postgresql16-server"})

		require.NoError(t, err, name)
		assert.ElementsMatch(t, test.want, xslices.Map(blocks, Block.String), name)
	}
}
