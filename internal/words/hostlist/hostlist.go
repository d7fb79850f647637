// Package hostlist recognizes and writes the list of host names that -i takes in place of an inventory.
package hostlist

import (
	"os"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// Is reports whether a value of -i is a list. It applies Ansible's rule: the value has a comma, and names no file.
func Is(source string) bool {
	_, err := os.Stat(source)
	return err != nil && strings.Contains(source, ",")
}

// Split returns the items of a list.
func Split(list string) []string {
	return slices.DeleteFunc(xslices.Map(strings.Split(list, ","), strings.TrimSpace), func(item string) bool { return item == "" })
}

// Join returns the list of the items, in a form that needs no quotes in a command.
func Join(items []string) string {
	if len(items) == 1 {
		return items[0] + ","
	}
	return strings.Join(items, ",")
}

// Advice returns a clause that shows the right form of the list. If typed has a user name, it also shows where that belongs.
func Advice(typed string) string {
	const form = `list each node's full name, with commas and no spaces, as in "-i a.example.com,b.example.com" ` +
		`(one node: "-i a.example.com,")`

	if strings.Contains(typed, "@") {
		return form + `; to name the SSH user, end the fleet command with "-- --user NAME"`
	}
	return form
}
