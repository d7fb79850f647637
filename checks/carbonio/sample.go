package carbonio

// This file describes an answer that was not understood, so that a user can paste the description into a public bug
// report. The description has the format of the files in fixtures/carbonio:
//
//	# real: carbonio --json core listBuckets all (Carbonio 26.6.0), exit status 0, values removed
//	{"ok":true,"response":{"buckets":[{"bucketName":"","secret":null}]}}

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

const (
	maxSampleLines     = 5
	maxSampleLineBytes = 200
	maxShapeBytes      = 3000
	// dataKeyPlaceholder replaces a key that is itself a value, such as the name of an account or a server.
	dataKeyPlaceholder = "NAME"
)

var (
	// fieldNamePattern matches a key that a programmer chose. Names, addresses and IDs do not match.
	fieldNamePattern = lazyregexp.New(`^[A-Za-z_][A-Za-z_ -]*(\d{1,2}[A-Za-z_ -]*)?$`)
	// jsonStringValuePattern matches a string value in JSON, even if the text ends in the middle of it.
	jsonStringValuePattern = lazyregexp.New(`"\s*:\s*"(?:[^"\\]|\\.)*"?`)
	wordPattern            = lazyregexp.New(`[\w.-]+`)
	// dottedNamePattern matches host names, IPv4 and e-mail addresses, and also versions and the names of Java classes.
	dottedNamePattern = lazyregexp.New(`([\w.+-]+@)?[\w-]+(\.[\w-]+)+`)
	// harmlessDottedNamePattern matches a version, an error code such as service.FAILURE, or a name in Java.
	harmlessDottedNamePattern = lazyregexp.New(`^\d+\.\d+(\.\d+)?$|^[a-z]+\.[A-Z_]{4,}$|^(java|javax|com|org|io)\.[^@]*[A-Z][^@]*$`)
)

// sample returns the command, its exit status and the shape of its output.
func (a Answer) sample() string {
	command := redactLine(commandName + " " + strings.Join(a.args, " "))
	if version := installedVersion(a.host); version != "" {
		command += " (Carbonio " + version + ")"
	}

	status, stderr := 0, ""
	if a.Exit != nil {
		status = a.Exit.Code
		stderr = a.Exit.Stderr
	}

	if shape, isJSON := describeJSON(a.Output); isJSON {
		return fmt.Sprintf("# real: %s, exit status %d, values removed\n%s", command, status, shape)
	}
	lines := slices.Concat(describeText(a.Output), describeText(stderr))
	header := fmt.Sprintf("# real: %s, exit status %d, first lines", command, status)
	return strings.Join(append([]string{header}, lines...), "\n")
}

// describeJSON returns the JSON object in the output with each value replaced by the zero value of its type.
func describeJSON(output string) (shape string, isJSON bool) {
	start := strings.Index(output, "{")
	if start < 0 {
		return "", false
	}

	var envelope map[string]any
	if json.Unmarshal([]byte(output[start:]), &envelope) != nil {
		return "", false
	}

	blank, _ := removeValues(envelope).(map[string]any)
	// This value is part of the form, because it tells a response from a refusal.
	if ok, isFlag := envelope["ok"].(bool); isFlag {
		blank["ok"] = ok
	}

	encoded, err := json.Marshal(blank)
	return truncate(string(encoded), maxShapeBytes), err == nil
}

// removeValues returns the shape of a decoded JSON value. A list keeps one element, which has the keys of all.
func removeValues(value any) any {
	switch value := value.(type) {
	case string:
		return ""
	case float64:
		return 0.0
	case bool:
		return false

	case []any:
		if len(value) == 0 {
			return value
		}
		var element any
		for _, next := range value {
			element = mergeShapes(element, removeValues(next))
		}
		return []any{element}

	case map[string]any:
		object := map[string]any{}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			name := key
			if !fieldNamePattern.MatchString(key) {
				name = dataKeyPlaceholder
			}
			object[name] = mergeShapes(object[name], removeValues(value[key]))

			// The runner would replace even an empty secret with its marker, which is not valid JSON.
			if object[name] == "" && platform.IsSecretName(name) {
				object[name] = nil
			}
		}
		return object
	}
	return nil
}

// mergeShapes returns a shape that has the keys of both. If their types differ, the first one wins.
func mergeShapes(first, second any) any {
	switch first := first.(type) {
	case nil:
		return second

	case []any:
		if list, ok := second.([]any); ok {
			return removeValues(append(first, list...))
		}

	case map[string]any:
		object, _ := second.(map[string]any)
		for key, value := range object {
			first[key] = mergeShapes(first[key], value)
		}
	}
	return first
}

// describeText returns the first lines of a text that are not blank, redacted.
func describeText(text string) []string {
	var lines []string
	for line := range strings.Lines(text) {
		if len(lines) == maxSampleLines {
			break
		}
		if strings.TrimSpace(line) != "" {
			lines = append(lines, redactLine(strings.TrimRight(line, "\r\n")))
		}
	}
	return lines
}

// redactLine returns the start of a line without secrets, host names and addresses.
func redactLine(line string) string {
	// Broken JSON may be one very long line. A secret that this cuts in two lies far behind the part that is kept.
	line = truncate(line, maxShapeBytes)
	line = jsonStringValuePattern.ReplaceAllString(line, `":""`)

	// Carbonio's text format separates a name from its value only by spaces, which platform.Redact does not recognise.
	for _, word := range wordPattern.FindAllStringIndex(line, -1) {
		if platform.IsSecretName(line[word[0]:word[1]]) && word[1] < len(line) {
			line = line[:word[1]] + " " + platform.RedactionMarker
			break
		}
	}

	line = dottedNamePattern.ReplaceAllStringFunc(platform.Redact(line), func(name string) string {
		switch {
		case harmlessDottedNamePattern.MatchString(name):
			return name
		case strings.Contains(name, "@"):
			return "user@example.com"
		}
		return "host.example.com"
	})
	return truncate(line, maxSampleLineBytes)
}

func truncate(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "…"
}
