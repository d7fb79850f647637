package platform

import (
	"fmt"
	"path"
	"strconv"
	"strings"
)

// ParseSchemaVersion returns the version number in the schema identifier of a stored file, such as 1 for
// "carbonio-check/report/v1". current is the newest identifier that this program knows for that kind of file.
// The caller must convert an older version. A newer version is an error that advises an update.
func ParseSchemaVersion(schema, current string) (int, error) {
	version := schemaVersionNumber(schema)
	if path.Dir(schema) != path.Dir(current) || version < 1 {
		return 0, fmt.Errorf("unsupported schema %q: expected %s", schema, current)
	}

	if newest := schemaVersionNumber(current); version > newest {
		return 0, fmt.Errorf(
			"%s was written by a newer carbonio-check, but this version supports only v%d; upgrade carbonio-check to read it",
			schema, newest,
		)
	}
	return version, nil
}

// schemaVersionNumber returns the number at the end of a schema identifier, or 0 if there is none.
func schemaVersionNumber(schema string) int {
	digits, _ := strings.CutPrefix(path.Base(schema), "v")
	version, _ := strconv.Atoi(digits)
	return version
}
