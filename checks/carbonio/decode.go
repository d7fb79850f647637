package carbonio

import (
	"cmp"
	"encoding/json"
	"errors"
	"reflect"
	"strings"

	"carbonio-check/checks"
)

// A RefusedError is an error message that the carbonio command returned instead of a response.
type RefusedError struct {
	Words string

	// unexpected holds a sample of the answer.
	unexpected error
}

func (e *RefusedError) Error() string { return "carbonio: " + e.Words }

// Unwrap returns the [checks.UnexpectedAnswerError] with a sample of the answer.
func (e *RefusedError) Unwrap() error { return e.unexpected }

// Decode decodes the response in {"ok": true, "response": …}. If "ok" is false, it returns a *[RefusedError].
// If into is a *[json.RawMessage], a successful command need not return a response.
//
// A struct field with the tag `carbonio:"required"` must be in the response, also in each element of a list or map.
// Such a field must be a pointer, slice, map or string, so that a missing key can be told from 0 and false.
func (a Answer) Decode(into any) error {
	err := decodeResponseEnvelope(a.Output, into)

	// If Carbonio refused the command, prefer its error message to the less informative exit status.
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		refused.unexpected = a.Unexpected("was refused")
		return refused
	}
	if a.Exit != nil {
		return a.RequireSuccess()
	}

	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return a.Unexpected("returned an unexpected type for %q", cmp.Or(typeErr.Field, "response"))
	}
	if syntaxErr, ok := errors.AsType[*json.SyntaxError](err); ok {
		return a.Unexpected("did not return valid JSON: syntax error at byte %d", syntaxErr.Offset)
	}
	if err != nil {
		return a.Unexpected("did not return valid JSON: %s", checks.TruncateErrorDetail(err.Error()))
	}
	if key := findMissingKey(reflect.ValueOf(into)); key != "" {
		return a.Unexpected("returned a response without the field %q", key)
	}
	return nil
}

// decodeResponseEnvelope decodes the response in {"ok": true, "response": …}, and ignores any text before it.
// If "ok" is false, it returns a *RefusedError with the text of "error" or "message".
func decodeResponseEnvelope(output string, into any) error {
	start := strings.Index(output, "{")
	if start < 0 {
		return errors.New("the output contains no JSON object")
	}

	var envelope struct {
		OK       *bool           `json:"ok"`
		Response json.RawMessage `json:"response"`
		Message  string          `json:"message"`
		Error    json.RawMessage `json:"error"`
	}
	if err := json.Unmarshal([]byte(output[start:]), &envelope); err != nil {
		return err
	}

	if envelope.OK != nil && !*envelope.OK {
		var details struct{ Message string }
		// If the server's error has another structure, decoding fails and the raw JSON is quoted instead.
		_ = json.Unmarshal(envelope.Error, &details)
		return &RefusedError{Words: cmp.Or(details.Message, envelope.Message, string(envelope.Error), "no reason was given")}
	}

	if len(envelope.Response) == 0 {
		if _, isRaw := into.(*json.RawMessage); isRaw && envelope.OK != nil {
			return nil
		}
		return errors.New("the field \"response\" is missing")
	}
	return json.Unmarshal(envelope.Response, into)
}

// findMissingKey returns the JSON key of a required field that is unset anywhere in a decoded value, or "".
func findMissingKey(value reflect.Value) string {
	var missing string

	switch value.Kind() {
	case reflect.Pointer:
		missing = findMissingKey(value.Elem())

	case reflect.Slice:
		for i := 0; i < value.Len() && missing == ""; i++ {
			missing = findMissingKey(value.Index(i))
		}

	case reflect.Map:
		// The greatest key is chosen, so that the result does not depend on the order of the map.
		for _, element := range value.Seq2() {
			missing = max(missing, findMissingKey(element))
		}

	case reflect.Struct:
		for i := 0; i < value.NumField() && missing == ""; i++ {
			field := value.Type().Field(i)
			if field.Tag.Get("carbonio") == "required" && value.Field(i).IsZero() {
				key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
				return cmp.Or(key, field.Name)
			}
			if field.IsExported() {
				missing = findMissingKey(value.Field(i))
			}
		}

	default:
	}
	return missing
}
