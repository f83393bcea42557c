package quorate

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// A label says where the content of a cache file came from. The files of 0.5.0 have no endpoints.
type label struct {
	Name      string   `json:"name"`
	Cluster   string   `json:"cluster,omitempty"`
	Endpoints []string `json:"endpoints"`
	AsOfMs    int64    `json:"asOfMs"`
}

func (t *transport) label(name string, asOf time.Time) label {
	l := label{Name: name, AsOfMs: asOf.UnixMilli()}
	l.Cluster, _ = t.cluster.Load().(string)
	for _, each := range t.endpoints {
		l.Endpoints = append(l.Endpoints, strings.ToLower(each.url.Host))
	}
	return l
}

// mismatch says why a client with the label own must not use the file, or returns "".
func (l label) mismatch(own label) string {
	switch {
	case l.Endpoints == nil:
	case l.Name != own.Name:
		return "it holds another document, " + l.Name
	case l.Cluster != "" && own.Cluster != "":
		if l.Cluster != own.Cluster {
			return "it is from another cluster"
		}
	case !slices.ContainsFunc(l.Endpoints, func(each string) bool { return slices.Contains(own.Endpoints, each) }):
		return "it shares no endpoint with this client, and was written for " + strings.Join(l.Endpoints, ",")
	}
	return ""
}

// A cache decides whether a file that was read at startup may stand in for the cluster.
type cache struct {
	label     label
	name      string
	transport *transport
	log       *slog.Logger
	isIgnored atomic.Bool
}

// check returns false, and warns once, if the file belongs elsewhere. Any response may reveal that.
func (c *cache) check() bool {
	if reason := c.label.mismatch(c.transport.label(c.name, time.Time{})); reason != "" && !c.isIgnored.Swap(true) {
		c.log.Warn("quorate: ignoring the cache file: " + reason)
	}
	return !c.isIgnored.Load()
}

func (c *cache) logUse(cause error) {
	age := max(0, time.Since(time.UnixMilli(c.label.AsOfMs))) / time.Second
	c.log.Warn("quorate: starts from the cache file", "age", fmt.Sprintf("%ds", age), "cause", cause)
}
