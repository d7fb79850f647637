package main

import (
	"cmp"
	"encoding"
	"fmt"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// A slot is a place for a value in the configuration.
type slot struct {
	reflect.Type
	key  string // "s3.secret_key"
	unit string
	// listed: it is an entry of a list, whose key may be on another line.
	listed bool
}

// inner are the slots within one, or within each entry of a list, and their keys in order.
func (s slot) inner() (keys []string, slots map[string]slot) {
	if s.Kind() == reflect.Slice {
		s.Type = s.Elem()
	}
	if s.Kind() != reflect.Struct {
		return nil, nil
	}
	slots = map[string]slot{}
	for f := range s.Fields() {
		if key, _, _ := strings.Cut(f.Tag.Get("yaml"), ","); key != "" && key != "-" {
			keys, slots[key] = append(keys, key), slot{Type: f.Type, key: s.key + "." + key}
		}
	}
	return keys, slots
}

func holds[T any](s slot) bool { return s.Type == reflect.TypeFor[T]() }

// want says what to write.
func (s slot) want() string {
	unit := ""
	if s.unit != "" {
		unit = " (" + s.unit + ")"
	}
	switch keys, _ := s.inner(); {
	case holds[platform.SecretRef](s):
		return "{env: NAME} or {file: PATH}: the configuration says where a secret is, never what it is"
	case holds[platform.Duration](s):
		return "a duration with its unit, such as 500ms, 30s, 5m, 36h or 2d"
	case s.Kind() == reflect.Slice:
		return `a list: [one, two], or each entry on a line that begins with "- "`
	case len(keys) > 0:
		return "keys and values: " + strings.Join(keys, ", ")
	case holds[int](s):
		return "a whole number, such as 1500" + unit
	case holds[float64](s):
		return "a number, such as 10 or 2.5" + unit
	case holds[bool](s):
		return "true or false"
	}
	return "one value, in quotes if it begins with [ or {, or holds a colon"
}

// misfit repeats nothing of the value: it may be a secret in the wrong place.
func (c config) misfit(s slot, node *platform.YAMLNode) error {
	return fmt.Errorf("%s:%d: %s: want %s", c.file, node.Line, s.key, s.want())
}

// fit gives a value as the library wants it, where only one thing can be meant. Otherwise it
// says what to write.
func (c config) fit(s slot, node *platform.YAMLNode) (*platform.YAMLNode, error) {
	if node.Alias != nil && platform.IsScalar(node.Alias) {
		node = node.Alias
	}
	switch keys, _ := s.inner(); {
	case node.Alias != nil, node.ShortTag() == "!!null": // the one was fitted where it is written
		return node, nil
	case s.Kind() == reflect.Slice:
		return c.fitList(s, node)
	case s.Kind() == reflect.Struct && platform.IsMapping(node):
		return node, c.fitKeys(s, node)
	case len(keys) > 0 || !platform.IsScalar(node):
		return nil, c.misfit(s, node)
	}
	return c.fitScalar(s, node)
}

// oneWord is a value that cannot be meant as several.
var oneWord = regexp.MustCompile(`^[^\s\p{Z}\p{Pd},;][^\s\p{Z},;]*$`)

func (c config) fitList(s slot, node *platform.YAMLNode) (*platform.YAMLNode, error) {
	if platform.IsScalar(node) && !oneWord.MatchString(node.Value) {
		return nil, c.misfit(s, node)
	}
	if !platform.IsList(node) {
		node = platform.ListOf(node)
	}
	s.Type, s.listed = s.Elem(), true
	for i, entry := range node.Content {
		fitted, err := c.fit(s, entry)
		if err != nil {
			return nil, err
		}
		node.Content[i] = fitted
	}
	return node, nil
}

func (c config) fitKeys(s slot, node *platform.YAMLNode) error {
	keys, slots := s.inner()
	if len(keys) == 0 { // a date or a release, which is written as one value
		return nil
	}
	given := map[string]bool{}
	for pair := range slices.Chunk(node.Content, 2) {
		key := cmp.Or(pair[0].Alias, pair[0])
		inner, known := slots[key.Value]
		switch {
		case key.ShortTag() == "!!merge", key.ShortTag() == "!!null":
			continue
		case !known && holds[platform.SecretRef](s) && pair[1].Value == "": // a secret in braces
			return c.misfit(s, node)
		case !known:
			return fmt.Errorf("%s:%d: unknown key %q%s", c.file, key.Line, key.Value, cmp.Or(nearest(key.Value, keys), in(s.key)+": want "+s.want()))
		case given[key.Value]:
			return c.twice(s.key, key)
		}
		fitted, err := c.fit(inner, pair[1])
		if err != nil {
			return err
		}
		pair[1], given[key.Value] = fitted, true
	}
	return nil
}

func (c config) fitScalar(s slot, node *platform.YAMLNode) (*platform.YAMLNode, error) {
	if value := s.respelled(node.Value); value != "" {
		node = &platform.YAMLNode{Kind: node.Kind, Line: node.Line, Value: value}
	}
	into := reflect.New(s.Type)
	_, ownWords := into.Interface().(encoding.TextUnmarshaler)
	switch {
	case s.Kind() == reflect.String:
		prose := slices.Contains([]string{".reason", ".why", ".title", ".remedy"}, path.Ext(s.key))
		if flaw, ok := text.InLine(node.Line, node.Value); ok && !prose {
			c.doubt(s, node, flaw.Name()+" is part of the value; to mend it: "+c.mend(s, flaw))
		}
	case ownWords && !holds[platform.Duration](s):
	case platform.DecodeYAML(node, into.Interface()) != nil:
		return nil, c.misfit(s, node)
	case holds[int](s) && strings.Contains(node.Value, "."): // in much of Europe 1.000 is a thousand
		c.doubt(s, node, fmt.Sprintf("%s counts as %d", node.Value, into.Elem().Int()))
	}
	return node, nil
}

// mend says how to take a flaw out of a value, and leave alone the prose of other lines.
func (c config) mend(s slot, flaw text.Flaw) string {
	if s.listed {
		return "type it again"
	}
	return flaw.MendAt(c.file, s.key[strings.LastIndex(s.key, ".")+1:])
}

// doubt notes a value that counts, and may not be what was meant.
func (c config) doubt(s slot, node *platform.YAMLNode, what string) {
	c.notes[s.key] = fmt.Sprintf("%s:%d: %s: %s", c.file, node.Line, s.key, what)
}

var (
	// A zero before a number does not make it octal.
	numberAndUnit = regexp.MustCompile(`^ *0*(\d+(?:\.\d+)?) *(.*?) *$`)
	timeAndUnit   = regexp.MustCompile(`([\d.]+) *([A-Za-z]+) *`)
	timeUnits     = map[string]string{
		"sec": "s", "second": "s", "seconds": "s", "min": "m", "minute": "m", "minutes": "m",
		"H": "h", "hour": "h", "hours": "h", "day": "d", "days": "d",
	}
)

// respelled is a value as the library spells it; empty where it stays as it is.
func (s slot) respelled(value string) string {
	switch lower := strings.ToLower(value); {
	case holds[checks.Status](s), holds[bool](s) && (lower == "true" || lower == "false"):
		return lower
	case holds[platform.Duration](s) && timeAndUnit.MatchString(value):
		return timeAndUnit.ReplaceAllStringFunc(value, goDuration)
	case holds[int](s), holds[float64](s):
		unit, _, _ := strings.Cut(strings.Replace(s.unit, "per cent", "%", 1), " of ")
		if m := numberAndUnit.FindStringSubmatch(value); m != nil && (m[2] == "" || m[2] == unit) {
			return m[1]
		}
	}
	return ""
}

// goDuration makes "48h" of "2 days".
func goDuration(part string) string {
	m := timeAndUnit.FindStringSubmatch(part)
	unit := cmp.Or(timeUnits[m[2]], m[2])
	if days, err := strconv.ParseFloat(m[1], 64); err == nil && unit == "d" {
		return fmt.Sprintf("%fh", days*24)
	}
	return m[1] + unit
}
