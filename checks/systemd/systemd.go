// Package systemd queries the state of systemd units for probes. Each function runs "systemctl show" once for all
// units, which needs no root.
package systemd

import (
	"context"
	"errors"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// A Unit is the state of a systemd unit, in systemd's own terms.
type Unit struct {
	Name   string `json:"name"`
	Load   string `json:"load"`           // LoadState, such as "loaded", "masked" or "not-found"
	File   string `json:"file,omitempty"` // UnitFileState, such as "enabled", "disabled" or "masked"
	Active string `json:"active"`         // ActiveState, such as "active", "activating", "inactive" or "failed"
	Sub    string `json:"sub"`            // SubState, such as "running", "exited" or "dead"
}

// LoadStateNotFound is the load state of a unit that does not exist.
const LoadStateNotFound = "not-found"

const unitStatePropertyNames = "Id,LoadState,UnitFileState,ActiveState,SubState"

// unitProperties holds the output of "systemctl show" for one unit, by property name.
type unitProperties map[string]string

// Show returns the state of units, given by name or glob pattern. A name that systemd does not know gives a unit in
// the state [LoadStateNotFound]. A pattern matches only units that are loaded.
func Show(ctx context.Context, host checks.Host, names ...string) ([]Unit, error) {
	units, err := queryProperties(ctx, host, unitStatePropertyNames, names)
	return xslices.Map(units, parseUnit), err
}

func parseUnit(properties unitProperties) Unit {
	return Unit{
		Name:   properties["Id"],
		Load:   properties["LoadState"],
		File:   properties["UnitFileState"],
		Active: properties["ActiveState"],
		Sub:    properties["SubState"],
	}
}

// queryProperties runs "systemctl show" and returns the properties of each named unit. The parameter properties lists
// the wanted property names, separated by commas.
func queryProperties(ctx context.Context, host checks.Host, properties string, names []string) ([]unitProperties, error) {
	output, err := host.Run(ctx, "systemctl", append([]string{"show", "--property=" + properties}, names...)...)

	units := parsePropertyBlocks(output)
	if err == nil && len(units) == 0 {
		err = errors.New("systemctl show returned no units")
	}
	return units, err
}

// parsePropertyBlocks parses the output of "systemctl show": NAME=value lines, with an empty line between units.
func parsePropertyBlocks(output string) []unitProperties {
	var units []unitProperties
	for block := range strings.SplitSeq(output, "\n\n") {
		properties := unitProperties{}
		for line := range strings.Lines(block) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
			properties[name] = value
		}

		if properties["Id"] != "" {
			units = append(units, properties)
		}
	}
	return units
}
