package cli

// This file refuses empty flags. An unset variable, as in --timezone "$ZONE", must not drop an expectation from a gate.

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var errEmptyValue = errors.New("the value is empty")

// rejectEmptyValues makes the flags of cmd, and of all commands below it, refuse an empty value.
func rejectEmptyValues(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if flag.NoOptDefVal == "" {
			flag.Value = nonEmptyValue{flag.Value}
		}
	})

	for _, child := range cmd.Commands() {
		rejectEmptyValues(child)
	}
}

// A nonEmptyValue is the value of a flag that takes one.
type nonEmptyValue struct{ pflag.Value }

func (v nonEmptyValue) Set(typed string) error {
	if strings.TrimSpace(typed) == "" {
		return errEmptyValue
	}
	return v.Value.Set(typed)
}

// listValues returns what a flag holds: each value of a list or a repeated flag, or else its one value.
func listValues(flag *pflag.Flag) []string {
	value := flag.Value
	if guarded, isGuarded := value.(nonEmptyValue); isGuarded {
		value = guarded.Value
	}

	if list, isList := value.(pflag.SliceValue); isList {
		return list.GetSlice()
	}
	return []string{value.String()}
}
