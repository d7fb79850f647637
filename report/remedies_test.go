package report

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

// These functions build steps without package shell, because a report must cope with any text in a stored file.

func remedyAnywhere(commands string) checks.Remedy { return checks.Remedy{{Run: commands}} }

func remedyHere(commands string) checks.Remedy { return checks.Remedy{{Run: commands, Here: true}} }

func remedyOn(node, commands string) checks.Remedy { return checks.Remedy{{Run: commands, Node: node}} }

func adviceRemedy(sentence string) checks.Remedy { return checks.Remedy{{Advice: sentence}} }

func TestFixStartsWithItsSentence(t *testing.T) {
	fixture := localFaultScenario(func(string) checks.Remedy {
		return checks.Fixf("Start the time service.").RunHere("timedatectl set-ntp true")
	})

	assert.Regexp(t, `fix +Start the time service\. Run on all 15 nodes:\n +timedatectl`, renderOnScreen(t, fixture))
	assert.Contains(t, render(t, WriteHTML, fixture.report(Options{})), "<p>Start the time service. <b>Run on all 15 nodes:</b></p><pre>timedatectl")
}
