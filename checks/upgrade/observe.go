package upgrade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

// server is what a node runs that a release on the way may no longer support.
type server struct {
	// Advanced: carbonio-advanced is installed, which the Community Edition lacks.
	Advanced bool `json:"advanced,omitempty"`
	// Postgres are the major versions that run here.
	Postgres []int `json:"postgres,omitempty"`
	// ZooKeeper: Kafka keeps its metadata there, and not in KRaft.
	ZooKeeper bool `json:"zookeeper,omitempty"`
	// Generator: the package config-generator is installed.
	Generator bool `json:"generator,omitempty"`
	// Modified are the configuration files that dpkg may ask about, and ModifiedUnseen why there may be more.
	Modified       []string          `json:"modified,omitempty"`
	ModifiedUnseen checks.ProbeError `json:"modified_unseen,omitzero"`
}

func observeServer(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (server, error) {
	var s server
	names, err := packages.InstalledNames(ctx, host)
	if err != nil {
		return s, err
	}
	s.Advanced = slices.Contains(names, "carbonio-advanced")
	s.Generator = slices.Contains(names, generator)
	s.Modified, err = modified(ctx, host, names)
	s.ModifiedUnseen = checks.ClassifyError(err)
	if s.ZooKeeper, err = carbonio.HasZooKeeper(host); err != nil {
		return s, err
	}
	s.Postgres, err = postgres(host)
	return s, err
}

// postgres finds the major versions of PostgreSQL that run: each data directory, which is
// named after the version, has a file with the process then.
func postgres(host checks.Host) ([]int, error) {
	var out []int
	for _, of := range []struct{ root, data string }{{"var/lib/postgresql", "main"}, {"var/lib/pgsql", "data"}} {
		versions, err := fs.ReadDir(host.Files, of.root)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return out, err
		}
		for _, v := range versions {
			major, err := strconv.Atoi(v.Name())
			if err != nil {
				continue
			}
			runs, err := host.Exists(path.Join(of.root, v.Name(), of.data, "postmaster.pid"))
			if err != nil {
				return out, err
			}
			if runs {
				out = append(out, major)
			}
		}
	}
	return out, nil
}

// packageState is what may stop the package manager, or waits for a decision.
type packageState struct {
	Unusual []packages.Package    `json:"unusual,omitempty"` // held, or not whole
	Locked  []packages.LockHolder `json:"locked,omitempty"`  // who is installing packages now
	// Undecided are new versions of configuration files, beside those that were kept.
	Undecided []string `json:"undecided,omitempty"`
	Reboot    bool     `json:"reboot,omitempty"` // pending
	// RebootUnseen is why it is not known whether a reboot is pending.
	RebootUnseen checks.ProbeError `json:"reboot_unseen,omitzero"`
}

func observePackages(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (packageState, error) {
	var s packageState
	unusual, err := packages.HeldOrIncomplete(host)
	s.Unusual = unusual[:min(len(unusual), mostNamed)]
	var lockErr, fileErr, rebootErr error
	s.Locked, lockErr = packages.LockHolders(host)
	s.Undecided, fileErr = undecided(host)
	s.Reboot, rebootErr = rebootPending(ctx, host)
	s.RebootUnseen = checks.ClassifyError(rebootErr)
	return s, errors.Join(err, lockErr, fileErr)
}

const (
	mostEntries = 50_000 // of the directories that are searched; a real node has some thousand
	mostNamed   = 50     // packages, files or repositories that are named
)

// undecided finds new versions of configuration files that dpkg or rpm put beside the
// ones that were kept. The manual says of two of them to keep the old one.
func undecided(host checks.Host) ([]string, error) {
	var out []string
	err := eachFile(host, []string{"etc/carbonio", "etc/zextras", "etc/janus", "opt/zextras/conf"}, func(name string, _ fs.DirEntry) {
		ending := path.Ext(name)
		kept := slices.Contains([]string{"localconfig.xml", "mongooseim.toml"}, strings.TrimSuffix(path.Base(name), ending))
		if slices.Contains([]string{".dpkg-dist", ".ucf-dist", ".rpmnew"}, ending) && !kept && len(out) < mostNamed {
			out = append(out, "/"+name)
		}
	})
	return out, err
}

// eachFile goes through the files of directories. One that does not exist, or no longer,
// is passed over.
func eachFile(host checks.Host, dirs []string, do func(name string, d fs.DirEntry)) error {
	seen := 0
	for _, dir := range dirs {
		err := fs.WalkDir(host.Files, dir, func(name string, d fs.DirEntry, err error) error {
			switch seen++; {
			case errors.Is(err, fs.ErrNotExist):
				return nil
			case err != nil:
				return err
			case seen > mostEntries:
				return fmt.Errorf("%s and the others hold more than %d files", dir, mostEntries)
			case !d.IsDir():
				do(name, d)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// rebootPending asks what the packages of Ubuntu leave behind, else the tool of RHEL.
func rebootPending(ctx context.Context, host checks.Host) (bool, error) {
	if there, err := host.Exists("var/lib/dpkg/status"); there || err != nil {
		if err != nil {
			return false, err
		}
		return host.Exists("run/reboot-required")
	}
	_, err := host.Run(ctx, "needs-restarting", "-r")
	if exit, ok := errors.AsType[*checks.ExitError](err); ok && exit.Code == 1 {
		return true, nil
	}
	return false, err
}

// A repository is one that packages are upgraded from.
type repository struct {
	Name   string `json:"name"` // the address, or dnf's ID
	Origin string `json:"origin,omitempty"`
	File   string `json:"file,omitempty"` // that lists it
}

func observeRepositories(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) ([]repository, error) {
	out, err := host.Run(ctx, "apt-get", "indextargets", "--format", "$(REPO_URI)|$(ORIGIN)|$(SOURCESENTRY)", "Created-By: Packages")
	var all []repository
	if errors.Is(err, fs.ErrNotExist) {
		out, err = host.Run(ctx, "dnf", "-q", "repolist", "--enabled")
		for line := range strings.Lines(out) {
			if f := strings.Fields(line); len(f) > 0 && !strings.HasPrefix(line, "repo id") {
				all = append(all, repository{Name: strings.TrimPrefix(f[0], "*")})
			}
		}
	} else {
		for line := range strings.Lines(out) {
			if f := strings.Split(strings.TrimSpace(line), "|"); len(f) == 3 {
				file, _, _ := strings.Cut(f[2], ":")
				all = append(all, repository{platform.Redact(f[0]), f[1], file})
			}
		}
	}
	var once []repository
	for _, r := range all {
		if !slices.Contains(once, r) && len(once) < mostNamed {
			once = append(once, r)
		}
	}
	if err == nil && len(once) == 0 {
		err = errors.New("the package manager lists no repository: has apt-get update ever run?")
	}
	return once, err
}

// running are the operations of Carbonio on a mailstore.
type running struct {
	Count int `json:"count"`
}

func observeOperations(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (running, error) {
	var answer struct{ OperationList *[]json.RawMessage }
	err := carbonio.RunJSON(ctx, host, &answer, "core", "getAllOperations")
	switch {
	case err != nil:
		return running{}, err
	case answer.OperationList == nil:
		return running{}, errors.New("carbonio core getAllOperations lists no operations, not even none")
	}
	return running{Count: len(*answer.OperationList)}, nil
}
