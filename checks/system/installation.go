package system

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

var installationLook = of("installation", observeInstallation)

// progress is how far the installation of a node has come.
type progress struct {
	Unfinished []packages.Package    `json:"unfinished,omitempty"` // packages of Carbonio
	Busy       []packages.LockHolder `json:"busy,omitempty"`       // who is installing packages now
	Core       bool                  `json:"core,omitempty"`       // carbonio-core is installed
	Advanced   bool                  `json:"advanced,omitempty"`   // carbonio-advanced is
	Version    bool                  `json:"version,omitempty"`    // /opt/zextras/.version is there
	// Stage is the last one that carbonio-bootstrap completed: "END" is all of it.
	Stage string `json:"stage,omitempty"`
	// Named: the node has the name that carbonio-bootstrap gives it.
	Named bool `json:"named,omitempty"`
}

const end = "END"

func observeInstallation(ctx context.Context, host checks.Host) (progress, error) {
	var p progress
	names, err := packages.InstalledNames(ctx, host)
	if err != nil {
		return p, err
	}
	p.Core, p.Advanced = slices.Contains(names, "carbonio-core"), slices.Contains(names, "carbonio-advanced")
	unusual, err := packages.HeldOrIncomplete(host)
	if err != nil {
		return p, err
	}
	p.Unfinished = xslices.Filter(unusual, func(u packages.Package) bool { return !u.IsFullyInstalled() && packages.IsCarbonioName(u.Name) })
	if len(p.Unfinished) > 0 {
		if p.Busy, err = packages.LockHolders(host); err != nil {
			return p, err
		}
	}
	if !p.Core {
		return p, nil
	}
	if p.Version, err = host.Exists("/opt/zextras/.version"); err != nil {
		return progress{}, err
	}
	history, err := host.ReadFile("/opt/zextras/.install_history")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return progress{}, err
	}
	if p.Stage = lastStage(history); p.Stage == "" {
		var name string
		name, err = carbonio.LocalConfig(host, "zimbra_server_hostname")
		p.Named = name != ""
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	return p, err
}

// lastStage reads lines such as "1766000000: CONFIGURED configSetupLdap", as
// carbonio-bootstrap itself does. Once it was completed, it stays so.
func lastStage(history string) string {
	last := ""
	for line := range strings.Lines(history) {
		f := strings.Fields(line)
		if len(f) == 3 && f[1] == "CONFIGURED" && last != end {
			last = f[2]
		}
	}
	return last
}

// bootstrapped are the components that carbonio-bootstrap configures.
var bootstrapped = []platform.Component{platform.Directory, platform.MTA, platform.Proxy, platform.Mailstore}

func judgeInstallation(s sight[progress]) checks.Finding {
	p := s.saw
	half := func(where, fix string) checks.Finding {
		return installation.Fail(s, s.Vantage, "the installation on %s stopped half-way: %s", s.Vantage, where).WithRemedy(checks.RunHere(fix))
	}
	switch needed := s.scope.Node(s.Vantage).Has(bootstrapped...); {
	case len(p.Busy) > 0:
		return installation.Unknown(s, s.Vantage, "packages are being installed on %s right now, by process %d (%s)", s.Vantage, p.Busy[0].PID, p.Busy[0].Name)
	case len(p.Unfinished) > 0:
		var saw []string
		for _, u := range p.Unfinished {
			saw = append(saw, u.Name+" is "+u.State)
		}
		return half(saw[0], "dpkg --configure -a && apt-get -f install").Got("%s", strings.Join(saw, "\n")).Want("installed")
	case p.Core && !p.Version:
		return half("/opt/zextras/.version is missing, which comes with carbonio-core", pick(s.node.OS, "apt-get install --reinstall carbonio-core", "dnf reinstall carbonio-core"))
	case needed && p.Core && p.Stage == "" && !p.Named:
		return half("carbonio-bootstrap has not been run", "carbonio-bootstrap\npending-setups -a")
	case needed && p.Stage != "" && p.Stage != end:
		return half("carbonio-bootstrap did not get beyond "+checks.TruncateDetail(p.Stage), "carbonio-bootstrap\npending-setups -a")
	}
	return installation.Pass(s, s.Vantage, "the installation on %s was completed", s.Vantage)
}

// judgeEdition compares the mailstores: only the Community Edition lacks carbonio-advanced,
// and it does on all of them.
func (v view) judgeEdition() []checks.Finding {
	var seen []checks.ProbeResult[checks.NoParams, progress]
	var with, without []string
	for s := range installationLook.Results(v.seen) {
		p, got := s.Data()
		if !got || !v.scope.Node(s.Vantage).Has(platform.Mailstore) {
			continue
		}
		if seen = append(seen, s); p.Advanced {
			with = append(with, s.Vantage)
		} else {
			without = append(without, s.Vantage)
		}
	}
	const target = "edition"
	switch {
	case len(seen) < 2:
		return nil
	case len(with) > 0 && len(without) > 0:
		var fix checks.Remedy
		var half []checks.FindingRef
		for _, node := range without {
			half = append(half, installation.Ref(node))
			fix = fix.Then(checks.RunOn(node, pick(v.scope.Vantage(node).OS, "apt-get install carbonio-advanced", "dnf install carbonio-advanced")))
		}
		return []checks.Finding{installation.Fail(checks.Combine(seen...).PlatformWide(), target, "carbonio-advanced is missing on %s, and installed on the other mailstores", strings.Join(without, ", ")).
			WithRemedy(fix, without...).CausedBy(half...)}
	}
	return []checks.Finding{installation.Pass(checks.Combine(seen...).PlatformWide(), target, "all mailstores that were checked have the same edition")}
}
