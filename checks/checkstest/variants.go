package checkstest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// Variants returns the cases that are derived from c by small edits, such as moving a value onto a threshold.
//
// They are the sections of the txtar archive testdata/variants/NAME.txtar, where NAME is the name of c. The title of
// a section says what the variant shows. Its edits come first. After an empty line follows the expected difference
// between the findings of c and those of the variant, which -update writes:
//
//	-- A queue of exactly the limit still passes. --
//	in mta1.example.com queue mta1.example.com
//	set data/deferred 100
//
//	- pass mail.queue [mta1.example.com] from "mta1.example.com"
//	+ …
//
// The edits are:
//
//	in SECTION      selects an observation by the title of its section, or "settings.json", or "scope";
//	                a section that does not exist is added, and * in the title matches any text
//	set PATH JSON   sets a value in the selected sections; PATH lists keys and array indexes, separated by "/"
//	delete PATH     deletes a key or an array element
//	drop            removes the selected sections
//
// In a path, the index "-" appends to an array, and "~1" stands for a slash, as in a JSON pointer (RFC 6901).
// The path "." is the whole section.
func (c Case) Variants(t *testing.T, module *checks.Module) []Case {
	t.Helper()
	var variants []Case
	for _, section := range c.readVariantsArchive(t).Files {
		edits, _ := splitVariantEditsAndWant(section)
		variants = append(variants, c.deriveVariant(t, module, section.Name, edits))
	}
	return variants
}

// runVariants runs a subtest for each variant of the base case. baseOutcome holds the rendered findings of the base
// case, with which those of each variant are compared.
func runVariants(t *testing.T, module *checks.Module, suite checks.Suite, base Case, baseOutcome []string) {
	t.Helper()
	archive := base.readVariantsArchive(t)
	for i, section := range archive.Files {
		t.Run(section.Name, func(t *testing.T) {
			edits, want := splitVariantEditsAndWant(section)
			variant := base.deriveVariant(t, module, section.Name, edits)
			got := diffRenderedFindings(baseOutcome, renderOutcome(judgeCase(t, module, suite, variant)))

			if *updateFlag {
				archive.Files[i].Data = []byte(edits + "\n\n" + got + "\n\n")
				require.NoError(t, os.WriteFile(base.variantsFile(), txtar.Format(archive), 0o644))
				return
			}
			requireSameText(t, base.variantsFile(), want+"\n", got+"\n")
		})
	}
}

func (c Case) variantsFile() string {
	return filepath.Join(filepath.Dir(c.file), "variants", filepath.Base(c.file))
}

// readVariantsArchive returns the archive with the variants of c, which is empty if c has none.
func (c Case) readVariantsArchive(t *testing.T) *txtar.Archive {
	t.Helper()
	archive, err := txtar.ParseFile(c.variantsFile())
	if errors.Is(err, fs.ErrNotExist) {
		return &txtar.Archive{}
	}
	require.NoError(t, err)
	return archive
}

// splitVariantEditsAndWant returns the edits of a variant and its expected difference.
func splitVariantEditsAndWant(section txtar.File) (edits, want string) {
	edits, want, _ = strings.Cut(strings.TrimSpace(string(section.Data)), "\n\n")
	return edits, want
}

// deriveVariant returns the case that results from applying the edits to c.
func (c Case) deriveVariant(t *testing.T, module *checks.Module, description, edits string) Case {
	t.Helper()
	label := fmt.Sprintf("%s: %s", c.variantsFile(), description)

	_, scopeJSON := readCaseHeader(t, c.file, c.archive)
	editor := caseEditor{sections: append([]txtar.File{{Name: "scope", Data: scopeJSON}}, c.archive.Files...)}
	for edit := range strings.Lines(edits) {
		require.NoError(t, editor.apply(strings.TrimSpace(edit)), "%s: %s", label, edit)
	}

	variant := parseCase(t, module, label, editor.sections[0].Data, editor.sections[1:])
	variant.Name = c.Name + "/" + description
	variant.Description = description
	return variant
}

// diffRenderedFindings compares two lists of findings, each finding rendered as a paragraph. It marks removed
// paragraphs with "-" and added ones with "+". Two paragraphs with the same first line count as one changed finding,
// which is shown as that first line and the lines that differ.
func diffRenderedFindings(before, after []string) string {
	removed, added := multisetDifference(before, after), multisetDifference(after, before)

	var diff []string
	mark := func(prefix string, lines []string) {
		for _, line := range lines {
			diff = append(diff, strings.TrimRight(prefix+line, " "))
		}
	}

	for _, paragraph := range removed {
		oldLines := splitLines(paragraph)
		i := slices.IndexFunc(added, func(other string) bool { return splitLines(other)[0] == oldLines[0] })
		if i < 0 {
			// Show only the first line of a removed finding. Its full text is in the unedited test case.
			mark("- ", oldLines[:1])
			continue
		}

		newLines := splitLines(added[i])
		added = slices.Delete(added, i, i+1)
		mark("  ", oldLines[:1])
		mark("- ", multisetDifference(oldLines, newLines))
		mark("+ ", multisetDifference(newLines, oldLines))
	}
	for _, paragraph := range added {
		mark("+ ", splitLines(paragraph))
	}

	if len(diff) == 0 {
		return "no change"
	}
	return strings.Join(diff, "\n")
}

func splitLines(text string) []string { return strings.Split(strings.TrimSuffix(text, "\n"), "\n") }
