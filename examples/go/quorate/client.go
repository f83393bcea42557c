// Package quorate provides registration, discovery and live configuration with Quorate, using only the standard
// library.
package quorate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

const (
	requestTimeout = 2 * time.Second
	// Short enough to leave an unresponsive member before canary analysis counts the consumer as gone.
	pollWait   = 10 * time.Second
	retryDelay = time.Second
)

// Client sends requests to one member, and fails over to the next. It is safe for concurrent use.
type Client struct {
	members []*url.URL
	token   string
	current atomic.Int64
}

// NewClient takes comma-separated endpoints, each as host:port or as a URL. The token may be empty.
func NewClient(endpoints, token string) (*Client, error) {
	c := &Client{token: strings.TrimSpace(token)}
	for _, endpoint := range strings.Fields(strings.ReplaceAll(endpoints, ",", " ")) {
		if !strings.Contains(endpoint, "://") {
			endpoint = "http://" + endpoint
		}
		member, err := url.Parse(endpoint)
		if err != nil {
			return nil, fmt.Errorf("invalid endpoint: %w", err)
		}
		c.members = append(c.members, member)
	}
	if len(c.members) == 0 {
		return nil, errors.New("at least one endpoint is required")
	}
	return c, nil
}

type request struct {
	method, path string
	query        url.Values
	body         []byte
	etag         string
	wait         time.Duration
}

type response struct {
	status int
	etag   string
	body   []byte
}

type statusError struct {
	status  int
	message string
}

func (e *statusError) Error() string { return fmt.Sprintf("HTTP %d: %s", e.status, e.message) }

// do tries each member once, so the request must be idempotent.
func (c *Client) do(ctx context.Context, r request) (*response, error) {
	var failures []error
	first := int(c.current.Load())
	for attempt := range c.members {
		index := (first + attempt) % len(c.members)
		resp, err := c.send(ctx, *c.members[index], r)
		if err == nil {
			c.current.Store(int64(index))
			return resp, nil
		}
		var rejected *statusError
		if errors.As(err, &rejected) && rejected.status < 500 && rejected.status != http.StatusTooManyRequests {
			return nil, err
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}

func (c *Client) send(ctx context.Context, target url.URL, r request) (*response, error) {
	ctx, cancel := context.WithTimeout(ctx, r.wait+requestTimeout)
	defer cancel()
	target.Path, target.RawQuery = r.path, r.query.Encode()
	req, err := http.NewRequestWithContext(ctx, r.method, target.String(), bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	if r.etag != "" {
		req.Header.Set("If-None-Match", r.etag)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	// The 404 for a missing document has an ETag, and is a result like any other.
	etag := resp.Header.Get("ETag")
	if resp.StatusCode != http.StatusOK && etag == "" {
		return nil, &statusError{resp.StatusCode, strings.TrimSpace(string(body))}
	}
	return &response{resp.StatusCode, etag, body}, nil
}

// poll waits until the resource no longer matches the ETag. The status is 304 if it has not changed.
func (c *Client) poll(ctx context.Context, path string, query url.Values, etag string) (*response, error) {
	r := request{method: http.MethodGet, path: path, query: maps.Clone(query), etag: etag}
	if etag != "" {
		r.wait = pollWait
	}
	r.query.Set("wait", r.wait.String())
	return c.do(ctx, r)
}

// repeat calls step until ctx is canceled. It pauses for interval after a success, and for retryDelay after an error.
func repeat(ctx context.Context, task string, interval time.Duration, step func() error) {
	for ctx.Err() == nil {
		delay := interval
		if err := step(); err != nil && ctx.Err() == nil {
			slog.Warn(task+" failed, retrying", "error", err)
			delay = retryDelay
		}
		select {
		case <-ctx.Done():
		case <-time.After(delay):
		}
	}
}
