package fixtext_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/fixtext"
)

func TestArrange(t *testing.T) {
	rename := checks.Fixf("Set the name.")

	for name, test := range map[string]struct {
		remedy checks.Remedy
		want   string
	}{
		"looking and repairing are labelled apart": {
			checks.Fixf("Restart it.").InspectOn("a", "journalctl").RunOn("a", "restart"),
			"Restart it. | Inspect on a: | journalctl\n | Run on a: | restart",
		},
		"a shared sentence stands once": {
			rename.RunOn("a", "name a").Then(rename.RunOn("b", "name b")),
			"Set the name. | Run on a: | name a\n | Run on b: | name b",
		},
		"shared commands stand once": {
			rename.RunOn("a", "name").Then(rename.RunOn("b", "name")),
			"Set the name. | Run on a, b: | name",
		},
		"a further command does not spread to an earlier node": {
			rename.RunOn("a", "name").RunOn("b", "name").RunOn("b", "reboot"),
			"Set the name. | Run on a, b: | name\n | Run on b: | reboot",
		},
		"advice is a step of its own": {
			checks.Fixf("Make a backup.").Then(rename.Run("name")),
			"Make a backup. |  | \nSet the name. | Run: | name",
		},
		"advice for one node names it": {
			checks.Remedy{{Node: "a", Advice: "Edit the file by hand."}, {Node: "b", Advice: "Leave b as it is."}},
			"On a, edit the file by hand. |  | \nLeave b as it is. |  | ",
		},
		"a record is no command": {
			checks.Fixf("Add this record.").Run("# a. IN A 10.0.0.1").AsText(),
			"Add this record. |  | a. IN A 10.0.0.1",
		},
		"a guarded command stays a comment": {
			checks.Fixf("If it is idle, stop it.").Run("# stop"),
			"If it is idle, stop it. | Remove the leading # and run: | # stop",
		},
		"a command that advice quotes is guarded": {
			checks.Fixf("If it is gone, remove it:\nconsul leave"),
			"If it is gone, remove it. | Remove the leading # and run: | # consul leave",
		},
	} {
		var got []string
		for _, block := range fixtext.Arrange(test.remedy) {
			got = append(got, block.Prose+" | "+block.Label()+" | "+strings.Join(block.Lines, "; "))
		}
		assert.Equal(t, test.want, strings.Join(got, "\n"), name)
	}
}

func TestAMaskedLineIsChangedWordByWord(t *testing.T) {
	const entry = "deb [signed-by=/k.gpg] https://…@repo.example.com/ubuntu jammy main"

	for _, test := range []struct{ oldLine, newLine, want string }{
		{entry, strings.Replace(entry, "jammy", "noble", 1), `in it, replace "jammy" with "noble"`},
		{entry, entry + " extra", `in it, replace "main" with "main extra"`},
		{entry, "# " + entry, "put # before it"},
		{
			entry, "deb [arch=amd64 signed-by=/k.gpg] https://…@repo.example.com/ubuntu noble main",
			`in it, replace "[signed-by=/k.gpg]" with "[arch=amd64 signed-by=/k.gpg]", and replace "jammy" with "noble"`,
		},
		{`UUID="dead" /opt ext4 [redacted]`, "UUID=0c6d /opt ext4 [redacted]", "in it, replace `UUID=\"dead\"` with \"UUID=0c6d\""},
		{entry + "\u00a0", entry, "its new form cannot be shown; --verbose has the command that makes the change"},
		{entry, entry + " …", "its new form cannot be shown; --verbose has the command that makes the change"},
	} {
		want := []string{"~ find this line, which is not shown in full:", "  " + test.oldLine, "~ " + test.want}
		assert.Equal(t, want, fixtext.EditLines(checks.Edit{Old: test.oldLine, New: test.newLine}))
	}
}
