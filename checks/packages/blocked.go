package packages

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// A Block is a setting that keeps the package manager from installing a package.
type Block struct {
	Package string `json:"package"`
	// Setting is the option of dnf with its relevant patterns, such as "exclude=carbonio*", and File is the file that
	// has it. Both are empty for a hold of apt.
	Setting string `json:"setting,omitempty"`
	File    string `json:"file,omitempty"`
}

// String returns the setting and its place: "exclude=carbonio* in /etc/dnf/dnf.conf".
func (b Block) String() string {
	if b.Setting == "" {
		return "apt's hold on " + b.Package
	}
	return b.Setting + " in " + b.File
}

// Blocked returns the held packages that are not installed. apt-get -y refuses to install those.
func (m aptManager) Blocked(names []string) ([]Block, error) {
	entries, err := readDpkgEntries(m.host.Files, dpkgStatusPath)

	var blocks []Block
	for _, p := range entries {
		if p.Want == wantHold && p.isAbsent() && slices.Contains(names, p.Name) {
			blocks = append(blocks, Block{Package: p.Name})
		}
	}
	return blocks, err
}

// Blocked returns the packages that dnf's general options hide, or the options of every repository that offers them.
func (m dnfManager) Blocked(names []string) ([]Block, error) {
	main, enabled, err := readDNFConfig(m.host)

	disabledFilters := main.list("disable_excludes")
	if slices.Contains(disabledFilters, "all") {
		return nil, err
	}

	var blocks []Block
	for _, name := range names {
		findBlock := func(section dnfSection) Block {
			if slices.Contains(disabledFilters, section.ID) {
				return Block{}
			}
			return section.findBlock(name)
		}

		sources := xslices.Filter(enabled, func(section dnfSection) bool {
			publisher := section.repository().Publisher()
			return publisher != "" && publisher == publisherOfPackage(name) && section.mayServe(Package{Name: name})
		})
		repositoryBlocks := xslices.Map(sources, findBlock)

		if block := findBlock(main); block != (Block{}) {
			blocks = append(blocks, block)
		} else if len(sources) > 0 && !slices.Contains(repositoryBlocks, Block{}) {
			blocks = append(blocks, repositoryBlocks[0])
		}
	}
	return blocks, err
}

// findBlock returns the option of the section that hides all versions of a package, or the zero value.
func (s dnfSection) findBlock(name string) Block {
	for _, option := range []string{"exclude", "excludepkgs"} {
		for _, pattern := range s.list(option) {
			if matchesEveryVersion(pattern, name) {
				return Block{Package: name, Setting: option + "=" + pattern, File: s.file}
			}
		}
	}

	included := s.list("includepkgs")
	matchesAnyVersion := func(pattern string) bool { return matchesNewerVersion(pattern, Package{Name: name}) }
	if len(included) > 0 && !slices.ContainsFunc(included, matchesAnyVersion) {
		return Block{Package: name, Setting: "includepkgs=" + strings.Join(included, " "), File: s.file}
	}
	return Block{}
}

// UnblockRemedy returns the remedy for what [Manager.Blocked] has returned.
// A pattern of dnf may be meant for other packages too, so a person must edit it.
func UnblockRemedy(blocks []Block) checks.Remedy {
	if len(blocks) > 0 && blocks[0].Setting == "" {
		return checks.Fixf("If these packages no longer need to be held, remove the hold.").
			RunHere("apt-mark unhold %s", xslices.Map(blocks, func(b Block) string { return b.Package }))
	}

	files := xslices.SortedUnique(xslices.Map(blocks, func(b Block) string { return b.File }))
	return checks.Fixf("Edit %s so that dnf no longer excludes these packages. You can exclude them again after the "+
		"installation.",
		strings.Join(files, " and "))
}
