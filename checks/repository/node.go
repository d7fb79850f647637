package repository

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// A nodeSources holds one node's apt or dnf repository configuration, parsed and ready to be judged.
type nodeSources struct {
	checks.LocalResult[sourcesData]
	sourcesData
	packageSystem
	node checks.Vantage
	// isOneOfListed is set if a list of names leaves the node's roles open.
	isOneOfListed bool

	// entries holds the entries of all recorded files that the node's package manager reads.
	entries []repoEntry
	// carbonioFiles holds the files that are named after Carbonio or contain a Carbonio entry.
	carbonioFiles []parsedFile
	// carbonioEntries holds the Carbonio entries that are valid and enabled.
	carbonioEntries []repoEntry
	// postgresEntries holds the PostgreSQL (PGDG) entries that are valid and enabled.
	postgresEntries []repoEntry
	// incompleteReason explains why the probe may have missed some entries. It is empty if every file was read.
	incompleteReason string
	// channel is the same on all nodes.
	channel platformChannel
}

// A parsedFile is a source file together with its entries.
type parsedFile struct {
	sourceFile
	entries []repoEntry
}

func newNodeSources(result checks.LocalResult[sourcesData], scope checks.Scope) nodeSources {
	node := scope.Vantage(result.Vantage)
	data, _ := result.Data()
	n := nodeSources{LocalResult: result, sourcesData: data, packageSystem: packageSystemFor(scope, node), node: node}
	n.isOneOfListed = soleserver.IsOneOfListed(scope, result.Vantage)

	files := xslices.Filter(data.Files, func(file sourceFile) bool { return n.readsFile(file.Path) })
	n.incompleteReason = n.incompleteEntriesReason(files)

	if n.usesApt {
		entries := parseAptLists(files)
		markOtherVendors(entries, n.EntriesOfferingCarbonio)
		n.entries = n.reconcileWithApt(entries)
	} else {
		n.entries = n.reconcileWithDNF(parseRepoFiles(files))
		markOtherVendors(n.entries, nil)
	}

	for _, file := range files {
		file.markFlawedEntries(n.entries)
		n.classifyEntries(file)
	}
	return n
}

// incompleteEntriesReason returns the first reason why the recorded source files may lack some of the node's repository
// entries, or "".
func (n nodeSources) incompleteEntriesReason(files []sourceFile) string {
	for _, file := range files {
		switch file.ReadErr.Code {
		case checks.CodePermissionDenied:
			return n.describeDeniedFile(file.Path)
		case checks.CodeOverloaded, checks.CodeTooLarge:
			return fmt.Sprintf("%s could not be read because %s", file.Path, errortext.Clause(file.ReadErr.String()))
		}
	}

	if n.ListErr.Code != "" {
		return fmt.Sprintf("some repository files could not be listed because %s", errortext.Clause(n.ListErr.String()))
	}
	return ""
}

// classifyEntries adds a file and its usable entries to the lists for Carbonio and PostgreSQL.
func (n *nodeSources) classifyEntries(file sourceFile) {
	entries := xslices.Filter(n.entries, func(entry repoEntry) bool { return entry.File == file.Path })
	if isNamedAfterCarbonio(file.Path) || slices.ContainsFunc(entries, repoEntry.isCarbonio) {
		n.carbonioFiles = append(n.carbonioFiles, parsedFile{file, entries})
	}

	for _, entry := range entries {
		if entry.Problem != "" || !entry.providesPackages() {
			continue
		}

		if entry.isCarbonio() {
			n.carbonioEntries = append(n.carbonioEntries, entry)
		} else if entry.isPostgres() {
			n.postgresEntries = append(n.postgresEntries, entry)
		}
	}
}

// isFullyObserved reports whether the probe has recorded every Carbonio entry of the node.
func (n nodeSources) isFullyObserved() bool {
	return n.Proof().IsComplete() && n.node.OS.ID != "" && n.incompleteReason == ""
}

// reconcileWithApt returns the repository entries with their Problem fields corrected. The errors that the probe
// recorded on the node, and apt's own output, override the result of this package's parser.
func (n nodeSources) reconcileWithApt(entries []repoEntry) []repoEntry {
	for i := range entries {
		entry := &entries[i]

		if rejected, ok := n.rejectionForFile(entry.File); ok {
			if rejected.coversLine(entry.Line) {
				entry.Problem, entry.ProblemWord = rejected.Code, rejected.Word
			}
			continue
		}
		if n.Apt == nil {
			continue
		}

		// apt accepted this file. If our parser found a problem anyway, the entry uses syntax that apt understands and
		// our parser does not.
		if entry.Problem != "" {
			entry.Problem = problemSyntaxOnlyAptKnows
		} else if len(n.Rejected) == 0 && entry.providesCarbonioOrPostgres() && !n.Apt.fetchesEntry(*entry) {
			entry.Problem = problemNotReadByManager
		}
	}
	return entries
}

// rejectionForFile returns the first error for which the package manager rejects the file, as the probe recorded it.
func (n nodeSources) rejectionForFile(file string) (rejectedSourceList, bool) {
	i := slices.IndexFunc(n.Rejected, func(rejected rejectedSourceList) bool { return rejected.Path == file })
	if i < 0 {
		return rejectedSourceList{}, false
	}
	return n.Rejected[i], true
}

// coversLine reports whether the rejection applies to the given line, because it is about that line or about the whole
// file.
func (r rejectedSourceList) coversLine(line int) bool { return r.Line == line || r.Line == 0 }

// fetchesEntry reports whether apt would fetch at least one package index for the repository entry. One index is
// enough, because apt skips an architecture or a component if it knows that the repository lacks it.
func (r aptReport) fetchesEntry(entry repoEntry) bool {
	components := entry.Components[:min(len(entry.Components), maxRecordedIndexURLs)]
	if len(components) == 0 {
		components = []string{""}
	}

	var candidates []string
	for _, archive := range entry.archiveIdentifiers() {
		for _, component := range components {
			for _, arch := range append([]string{"amd64", "all"}, entry.Arches...) {
				candidates = append(candidates, archive+path.Join(component, "binary-"+arch, "Packages"))
			}
			candidates = append(candidates, archive+"Packages")
		}
	}

	return slices.ContainsFunc(r.Indexes, func(index string) bool {
		return slices.Contains(candidates, stripSchemeAndLogin(index))
	})
}

// reconcileWithDNF returns the parsed entries, with their values replaced by those that dnf reported.
// If dnf did not answer, it applies the defaults from dnf.conf and expands the well-known variables itself.
func (n nodeSources) reconcileWithDNF(entries []repoEntry) []repoEntry {
	variables := strings.NewReplacer(
		"$releasever", n.osRelease, "${releasever}", n.osRelease, "$basearch", "x86_64", "${basearch}", "x86_64")

	for i := range entries {
		entry := &entries[i]

		for option, defaultValue := range n.DNFDefaults {
			if parseDNFBool(entry.options[option]) == "" && parseDNFBool(defaultValue) == "yes" {
				entry.Unsigned = false
			}
		}

		if n.DNF == nil {
			entry.URIs = xslices.Map(entry.URIs, variables.Replace)
		} else {
			n.DNF.overrideEntry(entry)
		}
	}
	return entries
}

// overrideEntry replaces the entry's values with dnf's, or marks the entry as one that dnf does not read.
func (r dnfReport) overrideEntry(entry *repoEntry) {
	i := slices.IndexFunc(r.Repos, func(repo dnfRepo) bool { return repo.Path == entry.File && repo.ID == entry.ID })
	if i < 0 {
		if entry.Problem == "" && entry.providesCarbonioOrPostgres() {
			entry.Problem = problemNotReadByManager
		}
		return
	}

	repo := r.Repos[i]
	entry.URIs = repo.URLs
	entry.Keys = repo.Keys
	entry.Disabled = !repo.Enabled
	entry.Unsigned = !repo.ChecksSignatures

	entry.Problem = ""
	if repo.Enabled && len(repo.URLs) == 0 {
		entry.Problem = problemNoBaseURL
	}
}
