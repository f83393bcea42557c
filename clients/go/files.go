package quorate

import (
	"errors"
	"os"
	"path/filepath"
)

const temporaryPrefix = ".quorate-"

// replaceFile replaces a file atomically. Only the owner can read it, which matters because documents may hold secrets.
func replaceFile(path string, content []byte) error {
	file, err := os.CreateTemp(filepath.Dir(path), temporaryPrefix)
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.Write(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
