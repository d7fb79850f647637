// Package hostlist words the advice for a list of host names that was typed in a form that -i does not take.
package hostlist

import "strings"

// Advice returns a clause that shows the right form of the list. If typed has a user name, it also shows where that belongs.
func Advice(typed string) string {
	const form = `list each node's full name, with commas and no spaces, as in "-i a.example.com,b.example.com" ` +
		`(one node: "-i a.example.com,")`

	if strings.Contains(typed, "@") {
		return form + `; to name the SSH user, end the fleet command with "-- --user NAME"`
	}
	return form
}
