package checkstest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"
)

// A caseEditor derives a variant of a recorded test case by editing its sections; see [Case.Variants].
type caseEditor struct {
	sections []txtar.File
	// selection matches the titles of the sections that the most recent edit command "in SECTION" selected.
	selection *regexp.Regexp
}

func (e *caseEditor) apply(edit string) error {
	verb, arguments, _ := strings.Cut(edit, " ")
	if verb == "in" {
		return e.selectSections(arguments)
	}
	if e.selection == nil {
		return errors.New(`select a section with "in" first`)
	}

	switch verb {
	case "drop":
		e.sections = slices.DeleteFunc(e.sections, e.isSelected)
		return nil

	case "delete":
		return e.editSelected(arguments, nil)

	case "set":
		path, value, _ := strings.Cut(arguments, " ")
		if !json.Valid([]byte(value)) {
			return fmt.Errorf("%q is not JSON", value)
		}
		return e.editSelected(path, json.RawMessage(value))
	}
	return errors.New("want in, set, delete or drop")
}

func (e *caseEditor) isSelected(section txtar.File) bool {
	return e.selection.MatchString(section.Name)
}

func (e *caseEditor) selectSections(title string) error {
	e.selection = regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(title), `\*`, ".*") + "$")
	if slices.ContainsFunc(e.sections, e.isSelected) {
		return nil
	}

	if strings.Contains(title, "*") {
		return errors.New("no section matches")
	}
	e.sections = append(e.sections, txtar.File{Name: title})
	return nil
}

// editSelected sets the value at a path in all selected sections. A nil value deletes it.
func (e *caseEditor) editSelected(path string, value json.RawMessage) error {
	var keys []string
	if path != "." {
		keys = strings.Split(path, "/")
	}

	for i, section := range e.sections {
		if !e.isSelected(section) {
			continue
		}

		edited, err := editJSON(section.Data, keys, value)
		if err != nil {
			return fmt.Errorf("%s: %w", section.Name, err)
		}
		e.sections[i].Data = edited
	}
	return nil
}

// editJSON returns the document with the value at a path replaced, or deleted if value is nil.
// It creates the objects and arrays on the path that do not exist yet.
func editJSON(document json.RawMessage, path []string, value json.RawMessage) (json.RawMessage, error) {
	if len(path) == 0 {
		return value, nil
	}

	document = bytes.TrimSpace(document)
	if len(document) == 0 {
		document = json.RawMessage("null")
	}

	if document[0] == '[' || path[0] == "-" {
		return editJSONArray(document, path, value)
	}
	return editJSONObject(document, path, value)
}

func editJSONObject(document json.RawMessage, path []string, value json.RawMessage) (json.RawMessage, error) {
	var object map[string]json.RawMessage
	if err := json.Unmarshal(document, &object); err != nil {
		return nil, err
	}
	if object == nil {
		object = map[string]json.RawMessage{}
	}

	key := strings.ReplaceAll(path[0], "~1", "/")
	if value == nil && object[key] == nil {
		return nil, fmt.Errorf("there is no key %q", key)
	}

	edited, err := editJSON(object[key], path[1:], value)
	if err != nil {
		return nil, err
	}

	if edited == nil {
		delete(object, key)
	} else {
		object[key] = edited
	}
	return json.Marshal(object)
}

func editJSONArray(document json.RawMessage, path []string, value json.RawMessage) (json.RawMessage, error) {
	var array []json.RawMessage
	if err := json.Unmarshal(document, &array); err != nil {
		return nil, err
	}

	index, err := strconv.Atoi(path[0])
	if path[0] == "-" {
		index = len(array)
		array = append(array, nil)
	} else if err != nil || index < 0 || index >= len(array) {
		return nil, fmt.Errorf("%q is not an index of an array with %d elements", path[0], len(array))
	}

	if array[index], err = editJSON(array[index], path[1:], value); err != nil {
		return nil, err
	}
	if array[index] == nil {
		array = slices.Delete(array, index, index+1)
	}
	return json.Marshal(array)
}
