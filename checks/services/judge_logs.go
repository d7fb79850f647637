package services

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
)

// judgeLog returns a warning for each known fault message that was found in a log, or a pass if there is none.
func judgeLog(result checks.ProbeResult[logSource, []logSignatureMatch]) []checks.Finding {
	logName, node := result.Target.Name, result.Vantage
	target := checks.ServiceTarget(logName, node)
	if !result.Proof().IsComplete() {
		return []checks.Finding{logsCheck.UnknownFromProbe(result, target)}
	}

	matches, _ := result.Data()
	var findings []checks.Finding
	for _, signature := range logSignatures {
		i := slices.IndexFunc(matches, func(match logSignatureMatch) bool { return match.Pattern == signature.pattern })
		if i < 0 || signature.log != result.Target.Ask {
			continue
		}

		finding := logsCheck.Warn(result, signature.pattern,
			"%s: %s (logged %s)", node, signature.meaning, formatOccurrences(matches[i].Count)).
			Got("%s", checks.Amount(matches[i].LastLine)).
			WithEvidence("log", "%s", logName).
			Want("no such line").
			WithSources(signature.source).
			WithRemedy(signature.remedy)
		findings = append(findings, finding)
	}

	if len(findings) > 0 {
		return findings
	}
	return []checks.Finding{logsCheck.Pass(result, target, "%s of %s shows no known fault", logName, node)}
}

// formatOccurrences returns "once", or a text such as "3 times".
func formatOccurrences(count int) checks.Amount {
	if count == 1 {
		return "once"
	}
	return checks.Amount(fmt.Sprintf("%d times", count))
}
