package quorate

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
)

// Consumer identifies a process to canary releases.
type Consumer struct {
	Name     string            `json:"name,omitempty"`
	Service  string            `json:"service,omitempty"`  // namespace/service
	Instance string            `json:"instance,omitempty"` // The registered ID, whose health counts.
	Labels   map[string]string `json:"labels,omitempty"`
}

// ApplyFunc validates a version of a document and puts it into effect. An error rejects the version.
type ApplyFunc func(body []byte, exists bool) error

// WatchDocument calls apply with each version of a document, and reports the result, until ctx is canceled.
func (c *Client) WatchDocument(ctx context.Context, namespace, key string, consumer Consumer, apply ApplyFunc) {
	path := "/api/v1/config/" + namespace + "/" + key
	identity, _ := json.Marshal(consumer) // Marshal cannot fail for strings.
	query := url.Values{"consumer": {string(identity)}}
	etag, applied := "", "0"

	repeat(ctx, "document watch", 0, func() error {
		resp, err := c.poll(ctx, path, query, etag)
		if err != nil || resp.status == http.StatusNotModified {
			return err
		}
		etag = resp.etag
		if err := apply(resp.body, resp.status == http.StatusOK); err != nil {
			slog.Warn("rejected version "+etag, "error", err)
			query.Set("rejected", fmt.Sprintf("%.256s", err))
			query.Set("using", applied)
			return nil
		}
		slog.Info("applied version " + etag)
		applied = etag
		query.Del("rejected")
		query.Del("using")
		return nil
	})

	query.Set("leaving", "true")
	last := request{method: http.MethodGet, path: path, query: query, etag: etag}
	if _, err := c.do(context.WithoutCancel(ctx), last); err != nil {
		slog.Warn("cannot close the document watch", "error", err)
	}
}
