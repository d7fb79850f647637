package system

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
)

var leftoverLook = of("leftovers", observeLeftovers)

// marks are the files by which the installer takes a step for done, and what comes of each.
var marks = []struct{ file, effect string }{
	{"/opt/zextras/conf/localconfig.xml", "the playbook skips carbonio-bootstrap"},
	{"/etc/zextras/service-discover/cluster-credentials.tar.gpg", "the playbook skips the setup of the mesh"},
	{"/etc/zextras/service-discover/main.json", "service-discover refuses its setup as already performed"},
}

// homes are where purging the packages leaves their data.
var homes = []string{"/opt/zextras", "/etc/zextras", "/etc/carbonio", "/var/lib/service-discover"}

// remains are what is there of an earlier installation.
type remains struct {
	Paths     []string `json:"paths,omitempty"`     // of the marks and homes
	Installed bool     `json:"installed,omitempty"` // so are packages of Carbonio
}

func observeLeftovers(ctx context.Context, host checks.Host) (remains, error) {
	names, err := packages.InstalledNames(ctx, host)
	if err != nil || slices.ContainsFunc(names, packages.IsCarbonioName) {
		return remains{Installed: err == nil}, err
	}
	paths := slices.Clone(homes)
	for _, m := range marks {
		paths = append(paths, m.file)
	}
	var r remains
	for _, p := range paths {
		there, unseen := host.Exists(p)
		if err = cmp.Or(err, unseen); there {
			r.Paths = append(r.Paths, p)
		}
	}
	return r, err
}

func judgeLeftovers(s sight[remains]) checks.Finding {
	var saw, folders []string
	for _, m := range marks {
		if slices.Contains(s.saw.Paths, m.file) {
			saw = append(saw, m.file+": "+m.effect)
		}
	}
	for _, home := range homes {
		if slices.Contains(s.saw.Paths, home) {
			folders = append(folders, home)
		}
	}
	switch {
	case s.saw.Installed:
		return leftovers.Skip(s, s.Vantage, "packages of Carbonio are installed")
	case len(saw) == 0:
		return leftovers.Pass(s, s.Vantage, "no configuration of an earlier installation is left")
	}
	move := "for d in " + strings.Join(folders, " ") + "; do [ ! -e $d ] || mv -T --backup=numbered $d $d.old; done"
	return leftovers.Fail(s, s.Vantage, "an earlier installation of Carbonio has left its configuration").Got("%s", strings.Join(saw, "\n")).Want("none of these files").
		WithRemedy(checks.Advise("unless this node should keep its old data; first unmount what is mounted on or below these folders").Then(unlessInstalled(s.node.OS, move)))
}
