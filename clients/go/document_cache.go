package quorate

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// A document's label has a file of its own, so that the cache file holds the bare value.
const labelSuffix = ".origin"

type documentLabel struct {
	label
	SHA256   string `json:"sha256"`
	Version  int64  `json:"version,omitempty"`
	Revision int64  `json:"revision,omitempty"`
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
	c := &cache{label: l.label, name: d.state.Name, transport: d.process.transport, log: d.log.With("file", d.cacheFile)}
	// The parser would only complain about another document's content.
	if l.Name != c.name && !c.check() {
		return nil
	}
	// The file does not say whether it holds a secret.
	if err = d.use(update{Value: content, Secret: true}); err == nil {
		d.cache, d.cached = c, d.value.Swap(nil)
		d.stable = update{Version: l.Version, Revision: l.Revision, Value: content}
	}
	return err
}

// readLabel returns only the time for a file that 0.5.0 or a person has written.
func readLabel(file string, content []byte) (documentLabel, error) {
	var stored documentLabel
	text, err := os.ReadFile(file + labelSuffix)
	if err != nil && !os.IsNotExist(err) {
		return documentLabel{}, err
	} else if err == nil && (json.Unmarshal(text, &stored) != nil || stored.SHA256 == "" || stored.AsOfMs <= 0) {
		return documentLabel{}, fmt.Errorf("%s is damaged", file+labelSuffix)
	} else if stored.SHA256 == digest(content) {
		return stored, nil
	}
	info, err := os.Stat(file)
	if err != nil {
		return documentLabel{}, err
	}
	return documentLabel{label: label{AsOfMs: info.ModTime().UnixMilli()}}, nil
}

func (d *Document[T]) saveCache(u update) error {
	// A release may be rolled back while this process is down.
	if d.cacheFile == "" || u.Release != 0 {
		return nil
	}
	own := d.process.transport.label(u.Name, time.Now())
	text, err := json.Marshal(documentLabel{own, digest(u.Value), u.Version, u.Revision})
	if err != nil {
		return err
	}
	// In the other order, a crash would leave the previous cluster's value without a label.
	if err := replaceFile(d.cacheFile, u.Value); err != nil {
		return err
	}
	return replaceFile(d.cacheFile+labelSuffix, text)
}

// keepIfLost warns if the cluster has gone back to before the stable version, which may now exist only in this process.
// A document that was purged and created again has a lower version too, but a higher revision.
func (d *Document[T]) keepIfLost(u update) {
	held := d.stable
	if u.Version >= held.Version || u.Revision >= held.Revision {
		return
	}
	d.stable = update{}
	if held.Tag == "" && d.cache != nil && !d.cache.check() {
		return
	}
	message := fmt.Sprintf("quorate: the cluster has lost version %d, probably in a restore; ", held.Version)
	file := fmt.Sprintf("%s.lost-%d", d.cacheFile, held.Revision)
	if d.cacheFile == "" {
		d.log.Warn(message + "there is no cache file, so no copy is kept")
	} else if err := replaceFile(file, held.Value); err != nil {
		d.log.Warn(message+"cannot keep a copy", "error", err)
	} else {
		d.log.Warn(message + "keeping a copy in " + file)
	}
}
