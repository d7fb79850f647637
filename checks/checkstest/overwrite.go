package checkstest

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"carbonio-check/checks"
)

// sentencePattern matches text that does not start in lower case, and ends with a full stop.
var sentencePattern = regexp.MustCompile(`(?s)^[^a-z].*\.$`)

// RequireHarmlessRemedy fails the test if a remedy overwrites a file that it reads, or if its advice starts with "#".
func RequireHarmlessRemedy(t *testing.T, check *checks.Check, remedy checks.Remedy) {
	t.Helper()
	scriptByNode := map[string]string{}
	for _, step := range remedy {
		scriptByNode[step.Node] += step.Run + "\n"
		if step.Summary != "" && !sentencePattern.MatchString(step.Summary) {
			t.Errorf("%s: a fix starts with a sentence: %q", check.ID, step.Summary)
		}
		if strings.Contains("\n"+step.Advice, "\n#") {
			t.Errorf("%s: advice is given without #, which a report adds where it is needed: %q", check.ID, step.Advice)
		}
	}

	for _, script := range scriptByNode {
		if file := findOverwrittenInput(script); file != "" {
			t.Errorf("%s: a remedy writes over %s, which it reads: write to another name, then && mv\n%s",
				check.ID, file, remedy)
		}
	}
}

// requireHarmlessUnderAnyFileName fails the test if a remedy could overwrite its own input because two file names
// happen to be equal. Suppose that a remedy reads /root/a.pem and creates new.pem in the current directory. The
// function then renames the input to /root/new.pem in the test case, judges the case again, and checks the new
// remedies.
func requireHarmlessUnderAnyFileName(
	t *testing.T, module *checks.Module, suite checks.Suite, testCase Case, findings []checks.Finding,
) {
	t.Helper()
	for clash := range remedyInputOutputPairs(findings) {
		renamed, ok := testCase.replaceString(t, suite, clash.input, path.Join(path.Dir(clash.input), clash.output))
		if !ok {
			continue
		}

		renamedFindings, _ := RunJudge(module, renamed.Scope, renamed.Seen)
		for _, finding := range renamedFindings {
			RequireHarmlessRemedy(t, finding.Check, finding.Remedy)
		}
	}
}

// An inputOutputFilePair holds an absolute path that a remedy reads, and a relative path that the same remedy writes.
type inputOutputFilePair struct{ input, output string }

func remedyInputOutputPairs(findings []checks.Finding) map[inputOutputFilePair]bool {
	clashes := map[inputOutputFilePair]bool{}
	for _, finding := range findings {
		var inputs, outputs []string
		for _, command := range parseShellCommands(finding.Remedy.String()) {
			inputs = append(inputs, command.reads...)
			outputs = append(outputs, command.writes...)
		}

		for _, output := range slices.DeleteFunc(outputs, path.IsAbs) {
			for _, input := range inputs {
				if path.IsAbs(input) {
					clashes[inputOutputFilePair{input, output}] = true
				}
			}
		}
	}
	return clashes
}

// guardMessagePattern matches the part of a guard that prints its reason. The guard fails exactly if its test does.
var guardMessagePattern = regexp.MustCompile(`\s*\|\|\s*\{ echo Stopped[^;]*;\s+false;[\s\\]*\};[\s\\]*\}`)

// findOverwrittenInput returns the first file that a script reads and later overwrites, or "". Two patterns are allowed.
// In "convert FILE > NEW && mv NEW FILE", mv or cp replaces the file only if every command since the read has
// succeeded. In "cp --backup=numbered FILE COPY && convert COPY > FILE", a copy remains.
func findOverwrittenInput(script string) string {
	lastReadInChain := map[string]int{}
	backedUpInChain := map[string]int{}
	var created []string
	for _, command := range parseShellCommands(guardMessagePattern.ReplaceAllString(script, "")) {
		if command.isBackup {
			backedUpInChain[command.reads[0]] = command.chain
			continue
		}

		for _, input := range command.reads {
			lastReadInChain[input] = command.chain
		}

		for _, output := range command.writes {
			for input, chain := range lastReadInChain {
				readsItself := slices.Contains(command.reads, input)
				isSafeReplacement := command.isCopy && chain == command.chain && !readsItself
				isOwnTemporary := slices.Contains(created, output) && !readsItself
				backupChain, isBackedUp := backedUpInChain[output]
				hasBackup := isBackedUp && backupChain == command.chain && !readsItself
				if mayBeSameFile(input, output) && !isSafeReplacement && !isOwnTemporary && !hasBackup {
					return output
				}
			}
			created = append(created, output)
		}

		// A file that was moved away is safe under its new name.
		if command.name == "mv" && len(command.reads) > 0 {
			delete(lastReadInChain, command.reads[0])
		}
	}
	return ""
}

// mayBeSameFile reports whether two paths could name the same file, given that the current directory is unknown.
func mayBeSameFile(a, b string) bool {
	a, b = path.Clean(a), path.Clean(b)
	return a == b || strings.HasSuffix(a, "/"+b) || strings.HasSuffix(b, "/"+a)
}
