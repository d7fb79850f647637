package repository

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/platform"
)

func TestParseListLineProblems(t *testing.T) {
	tests := map[string]entryProblem{
		"deb ":                          problemTooFewWords,
		"deb [arch=amd64]":              problemTooFewWords,
		`deb "" noble main`:             problemNotURL,
		"deb [=x] http://a/ noble main": problemBadOption,
	}

	for line, want := range tests {
		assert.Equal(t, want, parseAptListLine(line).Problem, line)
	}
}

func TestConflictingOptions(t *testing.T) {
	tests := map[string]struct {
		first, second string
		want          entryProblem
	}{
		"neither has a key":            {"arch=amd64", "arch=i386", ""},
		"a minimum age is added later": {"arch=amd64", "valid-until-min=5", ""},
		"a maximum age is added later": {"arch=amd64", "valid-until-max=5", ""},
		"trust is added later":         {"arch=amd64", "trusted=yes", problemConflictingOptions},
	}

	for name, test := range tests {
		list := fmt.Sprintf("deb [%s] http://a/ noble main\ndeb [%s] http://a/ noble main\n", test.first, test.second)
		second := parseAptLists([]sourceFile{{Path: "a.list", Text: list}})[1]

		assert.Equal(t, test.want, second.Problem, name)
		assert.Equal(t, test.want != "", second.ConflictsWith != "", name)
	}
}

// apt does not validate the key of an entry that is disabled or that it has already rejected.
func TestInvalidSignedByComesLast(t *testing.T) {
	entries := parseAptLists([]sourceFile{
		{Path: "a.list", Text: "deb [signed-by=key] http://a/ noble\n"},
		{Path: "b.sources", Text: "Types: deb\nEnabled: no\nSigned-By: key\n"},
	})

	assert.Equal(t, problemNoComponent, entries[0].Problem)
	assert.Empty(t, entries[1].Problem)
}

func TestSplitSignedBy(t *testing.T) {
	assert.Equal(t, []string{"/a.gpg", "/b.gpg", "/c.gpg"}, splitSignedBy("/a.gpg,/b.gpg /c.gpg"))
}

func TestEntryLimit(t *testing.T) {
	tests := map[string]string{
		"a.list":    "deb http://a/%d noble main\n",
		"a.sources": "Types: deb\nURIs: http://a/%d\nSuites: noble\nComponents: main\n\n",
		"a.repo":    "[r%d]\nbaseurl=http://a/\n",
	}

	for file, format := range tests {
		var content strings.Builder
		for i := range maxEntriesPerFile {
			fmt.Fprintf(&content, format, i)
		}

		entries := parseSourceFile(file, content.String())
		require.Len(t, entries, maxEntriesPerFile, file)
		assert.Empty(t, entries[maxEntriesPerFile-1].Problem, file)

		fmt.Fprintf(&content, format, maxEntriesPerFile)
		entries = parseSourceFile(file, content.String())
		require.Len(t, entries, maxEntriesPerFile+1, file)
		assert.True(t, entries[maxEntriesPerFile].Problem.isLimitOfOurParser(), file)
	}
}

// The parsers stop one entry after the limit, so that a huge file costs little memory.
func TestParsersStopAfterEntryLimit(t *testing.T) {
	assert.Len(t, parseOneLineAptList(strings.Repeat("deb\n", maxEntriesPerFile+5)), maxEntriesPerFile+1)
	assert.Len(t, parseDeb822(strings.Repeat("Types: deb\n\n", maxEntriesPerFile+5)), maxEntriesPerFile+1)
}

func TestParseDeb822EdgeCases(t *testing.T) {
	assert.Len(t, parseDeb822("\n\n\nTypes: deb\n"), 1, "leading blank lines are no stanza")

	entries := parseDeb822("no field\n")
	require.Len(t, entries, 1)
	assert.Equal(t, problemMalformedField, entries[0].Problem)

	entries = parseDeb822("Types:\n")
	require.Len(t, entries, 1)
	assert.True(t, entries[0].Disabled)
}

func TestScanStanza(t *testing.T) {
	tests := map[string]bool{
		"A: b\n\n": true,
		"A:\n\n":   true,
		": b\n\n":  true,
		"A: b\n":   false,
		"A: ":      false,
	}

	for content, wantOK := range tests {
		_, _, ok := scanStanza(content)
		assert.Equal(t, wantOK, ok, "%q", content)
	}

	assert.Equal(t, 3, skipToFieldValue("A: b", 2))
	assert.Equal(t, 4, skipToFieldValue("A:\n b", 2))
	assert.Equal(t, 2, skipToFieldValue("A:\nB: c", 2))
}

func TestParseRepoFileEdgeCases(t *testing.T) {
	entries := parseRepoFile("; comment\n[a] ; comment\nbaseurl=http://a/\ngpgcheck=1\n[b]\nenabled=0\n")
	require.Len(t, entries, 2)

	assert.Empty(t, entries[0].Problem)
	assert.False(t, entries[0].Unsigned)
	assert.Empty(t, entries[1].Problem, "a disabled repository needs no URL")
}

func TestEntryOwner(t *testing.T) {
	entry := func(file, uri string) repoEntry { return repoEntry{File: file, URIs: []string{uri}} }

	assert.True(t, entry("pgdg.list", "http://mirror/db").isPostgres())
	assert.True(t, entry("carbonio.list", "http://mirror/mail").isCarbonio())
	assert.False(t, entry("carbonio.list", "http://apt.postgresql.org/").isCarbonio())
	assert.False(t, entry("other.list", "http://mirror/mail").isCarbonio())
}

func TestChannelOnMirror(t *testing.T) {
	assert.Equal(t, channelRelease, channelInURL("https://mirror.example.com/zextras/release/ubuntu"))
}

func TestTruncateQuote(t *testing.T) {
	longest := strings.Repeat("x", 200)
	assert.Equal(t, longest, truncateQuotedText(longest))
	assert.Equal(t, longest+"…", truncateQuotedText(longest+"x"))
}

func TestCorrectURL(t *testing.T) {
	assert.Equal(t, "https://example.com/a", correctURL("<htps://example.com/a>"))
	assert.Empty(t, correctURL("https://example.com/a"), "there is nothing to correct")
	assert.Empty(t, correctURL("<example>"), "the result is still no URL")
}

func TestRepairListLine(t *testing.T) {
	assert.Equal(t, "deb http://repo.zextras.io/a noble main", repairAptListLine("deb http://repo.zextras.io/a noble"))
	assert.Empty(t, repairAptListLine("deb http://a/ noble main"), "there is nothing to repair")
}

func TestCommandsQuoteNothingUnsafe(t *testing.T) {
	assert.Zero(t, replaceLine("/a.list", "deb", "deb https://"+platform.RedactionMarker+"@a/ noble main"))
	assert.Zero(t, replaceLine("/a.list", "deb", "deb https://a/ noble "+omissionMark))
	assert.Equal(t, `.a\. b[\x3b].*`, textPattern("'a. b; reboot"))
	assert.Empty(t, keyFilePath("file:///etc/pki/key-$releasever"))
}

func TestRewriteEntry(t *testing.T) {
	unchanged := func(*repoEntry) {}

	entry := repoEntry{
		File:       "a.list",
		Raw:        "x",
		URIs:       []string{"http://a/"},
		Suites:     []string{"noble"},
		Components: []string{"main"},
	}

	assert.Equal(t, `deb http://a/ noble main\1`, rewriteEntry(entry, unchanged).replacement)

	stanza := entry
	stanza.File = "a.sources"
	assert.Zero(t, rewriteEntry(stanza, unchanged))

	withoutURI := entry
	withoutURI.URIs = nil
	assert.Zero(t, rewriteEntry(withoutURI, unchanged))
}
