package upgrade

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// knownIssues is where the manual lists what interrupts the package manager.
var knownIssues = platform.Upgrade.On("known issues")

// generator conflicts with service-discover-template, which replaced it in 24.5.
const generator = "config-generator"

// questions are the configuration files that dpkg asks about, with the manual's answer.
var questions = []struct{ pkg, file, answer string }{
	{"carbonio-prometheus", "/etc/carbonio/carbonio-prometheus/prometheus.yml", "answer Y, for the new file; the playbook keeps the old one, so replace it by prometheus.yml.dpkg-dist afterwards"},
	{"carbonio-message-dispatcher", "/etc/carbonio/message-dispatcher/mongooseim.toml", "answer N, to keep the file, as the playbook does"},
}

// modified finds those of the files that differ from what their package installed.
func modified(ctx context.Context, host checks.Host, installed []string) ([]string, error) {
	var out []string
	for _, q := range questions {
		at := slices.IndexFunc(installed, func(name string) bool { return strings.TrimSuffix(name, "-ce") == q.pkg })
		if at < 0 {
			continue
		}
		differs, err := differsFromPackage(ctx, host, installed[at], q.file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // no such file; or no dpkg, and rpm never asks
			return out, err
		}
		if differs {
			out = append(out, q.file)
		}
	}
	return out, nil
}

// differsFromPackage compares a conffile with the MD5 sum that dpkg keeps of it.
func differsFromPackage(ctx context.Context, host checks.Host, pkg, file string) (bool, error) {
	text, err := host.ReadFile(file)
	if err != nil {
		return false, err
	}
	conffiles, err := host.Run(ctx, "dpkg-query", "-W", "-f", "${Conffiles}", pkg)
	for line := range strings.Lines(conffiles) {
		if f := strings.Fields(line); len(f) == 2 && f[0] == file { // a third word is "obsolete"
			return f[1] != fmt.Sprintf("%x", md5.Sum([]byte(text))), err
		}
	}
	return false, err
}

// judgeIssues judges what would interrupt the package manager on a node.
func judgeIssues(scope checks.Scope, s serverSight, seen server) []checks.Finding {
	var out []checks.Finding
	if seen.Generator {
		fix := "apt-get install service-discover-template"
		if scope.Vantage(s.Vantage).OS.Family() == "rhel" {
			fix = "rpm -e --nodeps " + generator
		}
		out = append(out, steps.Fail(s, generator, "%s has the package %s, which conflicts with its successor and stops the upgrade", s.Vantage, generator).
			WithRemedy(checks.RunHere(fix+"     # right before the upgrade")).WithSources(knownIssues))
	}
	for _, q := range questions {
		if slices.Contains(seen.Modified, q.file) {
			out = append(out, steps.Warn(s, path.Base(q.file), "%s: %s was modified: if the new package changes it too, an upgrade by hand waits for an answer", s.Vantage, q.file).
				WithRemedy(checks.Advise(""+q.answer)).WithSources(knownIssues))
		}
	}
	if seen.ModifiedUnseen.Code != "" {
		out = append(out, steps.CouldNotCheck(s, "configuration files", "%s", seen.ModifiedUnseen))
	}
	return out
}
