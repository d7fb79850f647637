// Package statefile reads and writes the small JSON files in the state directory. The caller holds that directory's lock.
package statefile

import (
	"cmp"
	"encoding/json"
	"io"
	"os"

	"carbonio-check/internal/x/safepath"
)

const maxFileBytes = 4 << 20

// Read decodes the named file in the directory at path.
func Read[T any](path, name string) (T, error) {
	var content T
	err := withDir(path, func(dir *safepath.Dir) error {
		file, err := dir.OpenFile(name, os.O_RDONLY)
		if err != nil {
			return err
		}
		defer file.Close()
		return json.NewDecoder(io.LimitReader(file, maxFileBytes)).Decode(&content)
	})
	return content, err
}

// Write replaces the named file in the directory at path atomically.
func Write[T any](path, name string, content T) error {
	tempName := "." + name

	return withDir(path, func(dir *safepath.Dir) error {
		_ = dir.Remove(tempName) // A run that was killed may have left it.
		file, err := dir.OpenFile(tempName, os.O_WRONLY|os.O_CREATE|os.O_EXCL)
		if err != nil {
			return err
		}

		if err := cmp.Or(json.NewEncoder(file).Encode(content), file.Sync(), file.Close()); err != nil {
			return err
		}
		return dir.Rename(tempName, name)
	})
}

func withDir(path string, use func(*safepath.Dir) error) error {
	dir, err := safepath.OpenDir(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return use(dir)
}
