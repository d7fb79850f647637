// Package systemd asks systemd for the state of units.
package systemd

import (
	"context"
	"errors"
	"strings"

	"carbonio-check/checks"
)

// A Unit is one of systemd, in systemd's own words.
type Unit struct {
	Name   string `json:"name"`
	Load   string `json:"load"`           // "loaded", "masked", [Missing]
	File   string `json:"file,omitempty"` // "enabled", "disabled", "masked", …
	Active string `json:"active"`         // "active", "activating", "inactive", "failed", …
	Sub    string `json:"sub"`            // "running", "exited", "dead", …
}

// LoadNotFound is the load state of a unit that does not exist.
const LoadNotFound = "not-found"

// Show asks for units by name or pattern. A name that systemd does not know is [Missing];
// a pattern finds only units that are loaded.
func Show(ctx context.Context, host checks.Host, names ...string) ([]Unit, error) {
	return show(ctx, host, unitProperties, parseUnit, names)
}

const unitProperties = "Id,LoadState,UnitFileState,ActiveState,SubState"

func parseUnit(of map[string]string) Unit {
	return Unit{of["Id"], of["LoadState"], of["UnitFileState"], of["ActiveState"], of["SubState"]}
}

// show asks for properties of units, in one call.
func show[T any](ctx context.Context, host checks.Host, properties string, parse func(map[string]string) T, names []string) ([]T, error) {
	out, err := host.Run(ctx, "systemctl", append([]string{"show", "--property=" + properties}, names...)...)
	var units []T
	for _, of := range blocks(out) {
		units = append(units, parse(of))
	}
	if err == nil && len(units) == 0 {
		err = errors.New("systemctl show lists no unit")
	}
	return units, err
}

// blocks reads blocks of NAME=value, with an empty line between them.
func blocks(show string) []map[string]string {
	var out []map[string]string
	for block := range strings.SplitSeq(show, "\n\n") {
		of := map[string]string{}
		for line := range strings.Lines(block) {
			key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
			of[key] = value
		}
		if of["Id"] != "" {
			out = append(out, of)
		}
	}
	return out
}
