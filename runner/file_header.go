package runner

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/outages"
	"carbonio-check/platform"
)

// maxHeaderNameBytes limits the names in a header. No DNS name is longer.
const maxHeaderNameBytes = 255

// parseHeader returns the run that a header line describes, still without topology and observations.
func parseHeader(line []byte) (Node, error) {
	if err := validateSchema(line); err != nil {
		return Node{}, err
	}

	var header FileHeader
	if err := json.Unmarshal(line, &header); err != nil {
		return Node{}, unreadableHeaderError(err)
	}
	if err := header.validate(); err != nil {
		return Node{}, unreadableHeaderError(err)
	}
	header.Scope.Vantages[0].Node = normalizeNodeName(header.Node)

	planned := PlannedTargets{}
	for _, kind := range header.Looks {
		planned[kind] = nil
	}

	return Node{
		Run:      header.Run,
		Asked:    header.selection(),
		Scope:    header.Scope,
		Planned:  planned,
		Settings: header.Settings,
	}, nil
}

// validateSchema returns an error unless the header line declares the current [Schema].
func validateSchema(line []byte) error {
	var header struct{ Schema string }
	if err := json.Unmarshal(line, &header); err != nil {
		return unreadableHeaderError(err)
	}

	version, err := platform.ParseSchemaVersion(header.Schema, Schema)
	if err != nil {
		return err
	}
	if header.Schema != Schema {
		return fmt.Errorf("observations format version %d does not exist", version)
	}
	return nil
}

func unreadableHeaderError(err error) error {
	return fmt.Errorf("unreadable header: %w", DescribeJSONError(err))
}

func (h FileHeader) validate() error {
	vantages := h.Scope.Vantages
	switch {
	case len(vantages) != 1 || vantages[0].Node != h.Node:
		return errors.New("the header must list exactly one node under vantages")
	case h.Node == "" || len(h.Node) > maxHeaderNameBytes:
		return errors.New("the header has no node name")
	case len(h.Run.ID) > maxHeaderNameBytes || len(h.Run.Tool) > maxHeaderNameBytes:
		return errors.New("the run ID is not valid")
	case vantages[0].Phase != checks.Preinstall && vantages[0].Phase != checks.Health:
		return fmt.Errorf("the phase %q does not exist", vantages[0].Phase)
	}
	return nil
}

// selection returns the selected checks that the header records, with old check IDs translated to current ones.
func (h FileHeader) selection() Selection {
	for _, names := range [][]string{h.Asked, h.With, h.Skipped} {
		for i := range names {
			names[i], _ = checks.TranslateOldCheckName(names[i], "")
		}
	}

	selection := Selection{requested: h.Asked, dependencies: h.With, skipped: h.Skipped, kind: outages.KindOf(h.Kind, h.Asked)}
	selection.runsAnywhere = selection.HasOnlyModules(offPlatformModuleNames...)
	return selection
}

// DescribeJSONError rewords an error from decoding a file that carbonio-check wrote, because the errors of
// encoding/json refer to Go types. It returns any other error unchanged.
func DescribeJSONError(err error) error {
	const cause = "the file was truncated or modified after it was written"

	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("%s: %s has a value of the wrong type", cause, cmp.Or(typeErr.Field, "a field"))
	}
	if timeErr, ok := errors.AsType[*time.ParseError](err); ok {
		return fmt.Errorf("%s: the time %.40q is not in RFC 3339 format", cause, timeErr.Value)
	}
	if syntaxErr, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("%s: at byte %d, %w", cause, syntaxErr.Offset, syntaxErr)
	}
	return err
}
