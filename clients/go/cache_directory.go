package quorate

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	settleTime = time.Minute            // Leases that have expired in an outage return well within this time after it.
	sweepStep  = 200 * time.Millisecond // How long a sweep may delay the next poll.
)

// A cacheDirectory deletes the files of services that this client does not follow and that have no instances. Only the
// goroutine that polls uses it.
type cacheDirectory struct {
	path      string
	process   *process
	table     *serviceTable
	sweepAt   time.Time // Zero until a member has sent a current response.
	unchecked []os.DirEntry
	rejected  map[string]bool // Asking about these again would only fill the audit log.
}

// sweep checks some files, if a sweep is due. It returns true if files remain.
func (d *cacheDirectory) sweep(isCurrent bool) bool {
	now := time.Now()
	if d.sweepAt.IsZero() {
		d.sweepAt = now.Add(min(settleTime, d.table.idleTime))
	} else if isCurrent && len(d.unchecked) == 0 && now.After(d.sweepAt) {
		d.sweepAt = now.Add(d.table.idleTime)
		d.unchecked, _ = os.ReadDir(d.path)
	}
	for isCurrent && len(d.unchecked) > 0 && time.Since(now) < sweepStep {
		isCurrent = d.check(d.unchecked[0].Name()) == nil
		d.unchecked = d.unchecked[1:]
	}
	if !isCurrent {
		d.sweepAt = time.Time{}
	}
	if !isCurrent || len(d.unchecked) == 0 {
		d.unchecked = nil
	}
	return d.unchecked != nil
}

// check fails only if no member responds. The directory may hold anything, and another process may delete a file first.
func (d *cacheDirectory) check(fileName string) error {
	file := filepath.Join(d.path, fileName)
	name, _ := url.QueryUnescape(strings.TrimSuffix(fileName, ".json"))
	isUnused := func() bool { return d.table.find(name) == nil && d.isOld(file) }
	if d.rejected[name] || !isUnused() {
		return nil
	} else if strings.HasPrefix(fileName, temporaryPrefix) {
		// A process was killed during a write.
		_ = os.Remove(file)
		return nil
	} else if fileName != cacheFileName(name) || !d.isOwn(file, name) {
		return nil
	}
	type listing struct{ Instances []struct{} }
	var found listing
	read := into(&found, func(l *listing) bool { return l.Instances != nil })
	t := d.process.transport
	req := request{method: http.MethodGet, path: "services/" + name + "/instances", read: read}
	switch err := t.do(d.process.ctx, t.polls, req); {
	case statusOf(err) != 0:
		d.rejected[name] = true
	case err != nil:
		return err
	case len(found.Instances) > 0:
		// Other processes that share the directory need not ask too.
		_ = os.Chtimes(file, time.Now(), time.Now())
	case isUnused():
		_ = os.Remove(file)
	}
	return nil
}

func (d *cacheDirectory) isOld(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) >= d.table.idleTime
}

// isOwn is false for a file without a label, which may belong to any cluster.
func (d *cacheDirectory) isOwn(file, name string) bool {
	var list cachedList
	content, err := os.ReadFile(file)
	isLabeled := err == nil && json.Unmarshal(content, &list) == nil && list.Instances != nil && list.Endpoints != nil
	return isLabeled && list.mismatch(d.process.transport.label(name, time.Time{})) == ""
}
