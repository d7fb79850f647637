package report

import (
	"encoding/json"
	"io"

	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/x/xslices"
)

// A jsonSubject is the state of a subject in the JSON format.
type jsonSubject struct {
	Name       string       `json:"name"`
	State      subjectState `json:"state"`
	AffectedBy []Ref        `json:"affected_by,omitempty"`
	Facts      string       `json:"facts,omitempty"`
}

// A jsonResult is a result in the JSON format. It has the error lines, which a stored [Result] must not have.
type jsonResult struct {
	*Result
	ErrorLines []string `json:"error_lines,omitempty"`
}

// WriteJSON writes the report in the format that docs/report.schema.json describes.
func WriteJSON(w io.Writer, report Report) error {
	subjects := xslices.Map(report.overview().subjects, func(subject *resultTotals) jsonSubject {
		return jsonSubject{Name: subject.Name, State: subject.State(), AffectedBy: subject.Causes, Facts: report.facts[subject.Name]}
	})
	findings := make([]jsonResult, len(report.Findings))
	for i := range findings {
		findings[i] = jsonResult{&report.Findings[i], report.Findings[i].errorLines}
	}

	report.Entries = append([]incident.Incident{}, report.Entries...)

	document := struct {
		Report
		Findings []jsonResult  `json:"findings"`
		Subjects []jsonSubject `json:"subjects,omitempty"`
	}{report, findings, subjects}
	return writeIndentedJSON(w, document)
}

func writeIndentedJSON(w io.Writer, document any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false) // People read this output, and <, > and & are harmless in JSON.
	encoder.SetIndent("", "  ")
	return encoder.Encode(document)
}
