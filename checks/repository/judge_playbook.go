package repository

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// byPlaybook holds the nodes to the rule of the playbook that is run next, if it has one: it
// compares whole URLs, not channels. Its refusal takes the place of a milder finding; a
// failure stays, for it names the same fault.
func byPlaybook(scope checks.Scope, views []view, found []checks.Finding) []checks.Finding {
	for _, refusal := range refusals(scope, views, found) {
		at := slices.IndexFunc(found, func(f checks.Finding) bool {
			return f.Check == mixed && f.Vantage == refusal.Vantage
		})
		switch {
		case at < 0:
			found = append(found, refusal)
		case found[at].Status != checks.Fail:
			found[at] = refusal
		}
	}
	return found
}

// refusals are where the playbook stops: at a node, or at the difference between them.
func refusals(scope checks.Scope, views []view, found []checks.Finding) []checks.Finding {
	upgrade := !scope.Upgrade.IsZero()
	views = xslices.Filter(views, func(v view) bool {
		return v.complete() && v.known != nil && (upgrade || v.self.Phase == checks.Preinstall) &&
			cmp.Or(scope.Upgrade, v.self.Release).Requires(platform.OneRepository)
	})
	var out []checks.Finding
	who := map[string][]string{}
	for _, v := range views {
		switch urls := v.playbookURLs(); {
		case len(urls) == 1:
			who[urls[0]] = append(who[urls[0]], v.Vantage)
		case len(urls) > 1:
			out = append(out, mixed.Fail(v, v.Vantage, "the node has %d URLs for Carbonio, and the playbook stops unless there is one", len(urls)).
				Got("%s", some(urls)).Want("one entry").WithRemedy(v.keepOne()))
		case upgrade && len(v.carbonio) == 0:
			out = append(out, v.withoutRepository(found))
		case upgrade, slices.ContainsFunc(v.carbonio, func(e entry) bool { return hasVendorName(e.ID + e.File) }) && !v.apt: // dnf prints both
			out = append(out, mixed.Fail(v, v.Vantage, "the playbook finds no URL of Carbonio's repository, and stops: it takes only one of HTTP or HTTPS with zextras in it").
				Got("%s", clip(strings.Join(v.carbonio[0].URIs, " "))).WithRemedy(checks.Advise("serve the mirror under a host name or a path with zextras in it, and use that URL on every node")))
		default:
			who[v.defaultURL()] = append(who[v.defaultURL()], v.Vantage)
		}
	}
	if len(who) > 1 {
		out = append(out, differentURLs(views, who))
	}
	return out
}

// withoutRepository is the refusal of a node that has no usable entry, which other checks explain.
func (v view) withoutRepository(found []checks.Finding) checks.Finding {
	f := mixed.Fail(v, v.Vantage, "the node has no repository of Carbonio, and the playbook stops").WithRemedy(file.Remedy)
	for _, other := range found {
		if other.Vantage == v.Vantage && other.Status == checks.Fail && (other.Check == file || other.Check == syntax) {
			f = f.CausedBy(other.Check.Ref(other.Target))
		}
	}
	return f
}

func differentURLs(views []view, who map[string][]string) checks.Finding {
	var saw []string
	for _, url := range slices.Sorted(maps.Keys(who)) {
		saw = append(saw, clip(url)+" on "+some(who[url]))
	}
	return mixed.Fail(checks.Combine(views...).PlatformWide(), "all nodes", "the nodes take Carbonio from %d URLs, and the playbook stops unless all have the same", len(who)).
		Got("%s", strings.Join(saw, "\n")).Want("one URL on all nodes")
}

// webURL captures a URL without its login and its last slash, as apt update prints it.
var webURL = regexp.MustCompile(`^(https?://)(?:[^/]*@)?(.*?)/?$`)

func hasVendorName(s string) bool { return strings.Contains(strings.ToLower(s), "zextras") }

// playbookURLs are those that the playbook takes for Carbonio's, sorted, each once.
func (v view) playbookURLs() []string {
	var out []string
	expand := strings.NewReplacer("$releasever", v.is, "${releasever}", v.is)
	for _, e := range v.carbonio {
		if !v.apt && len(e.URIs) > 1 && slices.ContainsFunc(e.URIs, hasVendorName) {
			return e.URIs // dnf prints them on one line, and the playbook counts them all
		}
		for _, uri := range e.URIs {
			if m := webURL.FindStringSubmatch(expand.Replace(uri)); m != nil && hasVendorName(m[2]) {
				out = append(out, m[1]+m[2])
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// defaultURL is what the installer assumes for a node on which it finds none.
func (v view) defaultURL() string {
	if v.apt {
		return "https://repo.zextras.io/release/ubuntu"
	}
	return "https://repo.zextras.io/release/rhel" + v.is
}
