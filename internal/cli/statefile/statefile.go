// Package statefile reads and writes the small JSON files in the state directory. The caller holds a lock that covers the file.
package statefile

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"os"
	"syscall"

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

// ErrLocked is the error of [Lock] if another run has the lock.
var ErrLocked = errors.New("another run has the lock")

// Lock locks the named file in the directory at path, without waiting. It creates both if they are missing.
func Lock(path, name string) (unlock func(), err error) {
	dir, err := safepath.MakeDir(path)
	if err != nil {
		return nil, err
	}
	defer dir.Close()

	file, err := dir.OpenFile(name, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, err
	}

	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		file.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			err = ErrLocked
		}
		return nil, err
	}
	return func() { file.Close() }, nil
}

func withDir(path string, use func(*safepath.Dir) error) error {
	dir, err := safepath.OpenDir(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return use(dir)
}
