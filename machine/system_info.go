package machine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// packageQueryTimeout limits the query for the installed packages. rpm normally needs well under a second.
const packageQueryTimeout = 10 * time.Second

// carbonioVersionFilePath is the file that holds a node's Carbonio release in one line, such as "26.6.0".
// It belongs to the package carbonio-core, which not every node has.
const carbonioVersionFilePath = "/opt/zextras/.version"

// ReadOS returns the host's distribution, as described by os-release(5).
func ReadOS(host checks.Host) (checks.OS, error) {
	content, err := host.ReadFile("/etc/os-release")
	if errors.Is(err, fs.ErrNotExist) {
		content, err = host.ReadFile("/usr/lib/os-release")
	}
	if err != nil {
		return checks.OS{}, err
	}

	os := parseOSRelease(content)
	if os.ID == "" {
		return os, errors.New("/etc/os-release does not identify the distribution")
	}
	return os, nil
}

func parseOSRelease(content string) checks.OS {
	var os checks.OS
	fieldsByKey := map[string]*string{
		"ID":               &os.ID,
		"VERSION_ID":       &os.Version,
		"VERSION_CODENAME": &os.Codename,
		"ID_LIKE":          &os.Like,
		"PRETTY_NAME":      &os.Pretty,
	}

	for line := range strings.Lines(content) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if field, ok := fieldsByKey[key]; ok {
			*field = trimQuotes(value)
		}
	}
	return os
}

// trimQuotes returns value without its enclosing quotes. In practice, os-release files use no other shell escapes.
func trimQuotes(value string) string {
	if len(value) >= 2 && (value[0] == '"' || value[0] == '\'') && value[len(value)-1] == value[0] {
		return value[1 : len(value)-1]
	}
	return value
}

// ReadRelease returns the installed Carbonio release, and the path of the file from which it was read.
// If that file does not exist, as on a node without carbonio-core, it returns the zero release and no error.
func ReadRelease(host checks.Host) (platform.Release, string, error) {
	content, err := host.ReadFile(carbonioVersionFilePath)
	if errors.Is(err, fs.ErrNotExist) {
		return platform.Release{}, "", nil
	}
	if err != nil {
		return platform.Release{}, "", err
	}

	release, err := platform.ParseRelease(content)
	if err != nil {
		return platform.Release{}, "", fmt.Errorf("%s: %w", carbonioVersionFilePath, err)
	}
	return release, carbonioVersionFilePath, nil
}

// InstalledComponents returns the Carbonio components whose packages are installed on the host. It returns nil if no
// Carbonio package is installed. If Carbonio packages are installed but none of them identifies a component, the result
// holds only platform.ComponentAny.
func InstalledComponents(ctx context.Context, host checks.Host) ([]platform.Component, error) {
	ctx, cancel := context.WithTimeout(ctx, packageQueryTimeout)
	defer cancel()

	installed, err := packages.InstalledNames(ctx, host)
	if err != nil {
		return nil, fmt.Errorf("cannot list the installed Carbonio packages: %w", err)
	}
	return componentsFromPackages(installed), nil
}

// componentsFromPackages returns the components that a machine with the installed packages has.
func componentsFromPackages(installed []string) []platform.Component {
	if !slices.ContainsFunc(installed, packages.IsCarbonioName) {
		return nil
	}

	isInstalled := func(name string) bool {
		communityEditionName := strings.TrimSuffix(name, "-advanced") + "-ce"
		return slices.Contains(installed, name) || slices.Contains(installed, communityEditionName)
	}
	database, _ := platform.ComponentDatabase.Info()

	var components []platform.Component
	for _, info := range platform.Components {
		// Only the PostgreSQL server package identifies a database node.
		// Carbonio's "-db" packages do not, because a high-availability setup moves them to the database connector
		// nodes (sources: the variables of zextras/carbonio-install-ansible; zextras/sps-carbonio-ha-ansible-setup).
		var isPresent bool
		switch info.Component {
		case platform.ComponentDatabase:
			isPresent = hasPostgresServer(installed)
		case platform.ComponentDBConnector:
			isPresent = !hasPostgresServer(installed) && slices.ContainsFunc(database.Packages, isInstalled)
		default:
			isPresent = slices.ContainsFunc(info.Packages, isInstalled)
		}

		if isPresent {
			components = append(components, info.Component)
		}
	}

	if len(components) == 0 {
		return []platform.Component{platform.ComponentAny}
	}
	return components
}

// postgresServerPattern captures the major version in the name of PostgreSQL's server package, on Ubuntu or on RHEL.
var postgresServerPattern = lazyregexp.New(`^postgresql(?:-(\d+)|(\d+)-server)$`)

// hasPostgresServer reports whether the installed packages include a PostgreSQL server of Carbonio's version, or of a
// newer one.
func hasPostgresServer(installed []string) bool {
	return slices.ContainsFunc(installed, func(name string) bool {
		match := postgresServerPattern.FindStringSubmatch(name)
		if match == nil {
			return false
		}

		major, _ := strconv.Atoi(match[1] + match[2])
		return major >= support.PostgresVersion
	})
}
