package quorate

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// A document's label has a file of its own, because 0.5.0 reads the whole cache file as the value.
const labelSuffix = ".origin"

type documentLabel struct {
	label
	SHA256 string `json:"sha256"`
}

func digest(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }

func (d *Document[T]) loadCache() error {
	content, err := os.ReadFile(d.cacheFile)
	if err != nil {
		return err
	}
	l, err := readLabel(d.cacheFile, content)
	if err != nil {
		return err
	}
	c := &cache{label: l, name: d.state.Name, transport: d.process.transport, log: d.log.With("file", d.cacheFile)}
	// The parser would only complain about another document's content.
	if l.Name != c.name && !c.check() {
		return nil
	}
	if err = d.use(update{Value: content}); err == nil {
		d.cache, d.cached = c, d.value.Swap(nil)
	}
	return err
}

// readLabel returns only the time for a file that 0.5.0 or a person has written.
func readLabel(file string, content []byte) (label, error) {
	var stored documentLabel
	text, err := os.ReadFile(file + labelSuffix)
	if err != nil && !os.IsNotExist(err) {
		return label{}, err
	} else if err == nil && (json.Unmarshal(text, &stored) != nil || stored.SHA256 == "" || stored.AsOfMs <= 0) {
		return label{}, fmt.Errorf("%s is damaged", file+labelSuffix)
	} else if stored.SHA256 == digest(content) {
		return stored.label, nil
	}
	info, err := os.Stat(file)
	if err != nil {
		return label{}, err
	}
	return label{AsOfMs: info.ModTime().UnixMilli()}, nil
}

func (d *Document[T]) saveCache(u update) error {
	// A release may be rolled back while this process is down.
	if d.cacheFile == "" || u.Release != 0 {
		return nil
	}
	text, err := json.Marshal(documentLabel{d.process.transport.label(u.Name, time.Now()), digest(u.Value)})
	if err != nil {
		return err
	}
	// In the other order, a crash would leave the previous cluster's value without a label.
	if err := replaceFile(d.cacheFile, u.Value); err != nil {
		return err
	}
	return replaceFile(d.cacheFile+labelSuffix, text)
}
