package checks

import "maps"

// An Input is a value that a command hands to a module for one run, such as the outcome of the SSH logins of
// carbonio-check fleet. Unlike a [Setting], a user cannot configure it, and it is not documented.
// Inputs are available while probes are planned. They are not stored in observations.
type Input[T any] struct {
	// Name identifies the input among all others.
	Name string
}

// Inputs holds the values of a run's inputs. The zero value is empty and ready to use.
type Inputs struct {
	byName map[string]any
}

// Set gives the input a value. It leaves the copies of inputs as they are.
func (in Input[T]) Set(inputs *Inputs, value T) {
	byName := map[string]any{}
	maps.Copy(byName, inputs.byName)
	byName[in.Name] = value
	inputs.byName = byName
}

// Value returns the input's value in scope, and whether it was set.
func (in Input[T]) Value(scope Scope) (T, bool) {
	value, ok := scope.Inputs.byName[in.Name].(T)
	return value, ok
}
