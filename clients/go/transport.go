package quorate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const (
	defaultEndpoints = "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103"
	requestTimeout   = 3 * time.Second
	maxResponseBytes = 64 << 20
	// The retries of a member before each one that has never responded, and the time in which they must start.
	maxRetries, retryTime = 3, time.Second
)

var clusterIdentity = regexp.MustCompile(`^[0-9a-z-]{1,64}$`)

type object = map[string]any

type request struct {
	query, etag string
	// If set, this reads the response in place of read.
	readRaw      func(status int, etag string, content []byte) error
	method, path string
	body         any
	read         func([]byte) error   // Returns an error if the response is malformed.
	wait         time.Duration        // How long a member may hold the request.
	timeout      func() time.Duration // If set, replaces requestTimeout for each attempt.
	// If set, this body is sent without a wait after a failed attempt.
	unheld any
}

// A channel is one keep-alive connection, unless Config.Transport decides otherwise.
type channel struct {
	http       http.RoundTripper
	turn       chan struct{} // Holds a token while a request is in progress.
	member     atomic.Int64  // The member of the latest request.
	onFailover func(member int64)
	spares     spares
	stale      map[int64]bool // The members that a retry would not help. Only the goroutine that polls changes it.
}

// A transport sends requests to /api/v1, and fails over between members.
type transport struct {
	polls, control *channel
	members        []url.URL
	current        atomic.Int64
	responsive     []atomic.Bool // True for the members that have responded, and have not timed out since.
	tokenFile      string
	token          atomic.Value
	cluster        atomic.Value // The identity that a member last reported. Members before 0.6.0 report none.
}

func newTransport(config Config) (*transport, error) {
	if len(config.Endpoints) == 0 {
		config.Endpoints = strings.Split(cmp.Or(os.Getenv("QUORATE_ENDPOINTS"), defaultEndpoints), ",")
	}
	if config.Token == "" && config.TokenFile == "" {
		config.Token, config.TokenFile = os.Getenv("QUORATE_TOKEN"), os.Getenv("QUORATE_TOKEN_FILE")
	}
	if config.Token != "" && config.TokenFile != "" {
		return nil, errors.New("specify a token or a token file, not both")
	}
	scheme := "http://"
	if config.TLS != nil || os.Getenv("QUORATE_CACERT") != "" || strings.Contains(strings.Join(config.Endpoints, ","), "https://") {
		scheme = "https://"
	}
	var files *tlsFiles
	if scheme == "https://" && config.TLS == nil {
		var err error
		if files, err = tlsFilesFromEnv(); err != nil {
			return nil, err
		}
	}
	t := &transport{polls: newChannel(config, files), control: newChannel(config, files), tokenFile: config.TokenFile}
	for _, endpoint := range config.Endpoints {
		if endpoint = strings.TrimSpace(endpoint); !strings.Contains(endpoint, "://") {
			endpoint = scheme + endpoint
		}
		u, err := url.Parse(endpoint)
		if err != nil || u.Host == "" || u.User != nil || len(u.Path) > 1 || (u.Scheme != "http" && u.Scheme != "https") {
			return nil, errors.New("an endpoint must be host:port, http://host:port or https://host:port")
		}
		t.members = append(t.members, *u)
	}
	t.responsive = make([]atomic.Bool, len(t.members))
	t.current.Store(rand.N(int64(len(t.members))))
	t.token.Store(strings.TrimSpace(config.Token))
	return t, t.readToken()
}

func newChannel(config Config, files *tlsFiles) *channel {
	c := &channel{http: config.Transport, turn: make(chan struct{}, 1), onFailover: func(int64) {}, stale: map[int64]bool{}}
	if c.http == nil {
		// It uses no proxy and follows no redirects, so the token goes only to members.
		direct := &http.Transport{
			TLSClientConfig: config.TLS,
			DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
				return dialerFor(ctx).DialContext(ctx, network, address)
			},
			TLSHandshakeTimeout: spareTimeout,
			MaxIdleConnsPerHost: 1,
			DisableCompression:  true,
		}
		if c.http = direct; files != nil {
			direct.DialTLSContext = files.dial
		}
	}
	return c
}

func (t *transport) close() {
	for _, each := range []*channel{t.polls, t.control} {
		each.spares.clear()
		(&http.Client{Transport: each.http}).CloseIdleConnections()
	}
}

// readToken keeps the current token if the file is unusable, as it may be in the middle of a rotation.
func (t *transport) readToken() error {
	if t.tokenFile == "" {
		return nil
	}
	content, err := os.ReadFile(t.tokenFile)
	if words := strings.Fields(string(content)); err == nil && len(words) == 1 {
		t.token.Store(words[0])
		return nil
	}
	return cmp.Or(err, fmt.Errorf("%s must contain one token", t.tokenFile))
}

// skip moves on to the next member, unless another request already has.
func (t *transport) skip(member int64) {
	t.current.CompareAndSwap(member, (member+1)%int64(len(t.members)))
}

// attempts yields each member in turn, and before one that has never responded, those that have. A firewall may drop all
// packets to the former, and a load balancer that has just failed may work at the next attempt.
func (t *transport) attempts(via *channel, wait time.Duration) iter.Seq2[int64, bool] {
	return func(yield func(member int64, isOutOfTurn bool) bool) {
		first, size := t.current.Load(), int64(len(t.members))
		failed, retryUntil := map[int64]bool{}, time.Time{}
		try := func(member int64, isOutOfTurn bool) bool {
			started := time.Now()
			if !yield(member, isOutOfTurn) {
				return false
			}
			if failed[member] = true; !t.responsive[member].Load() {
				retryUntil = time.Now().Add(retryTime)
			} else if retryUntil.IsZero() {
				retryUntil = started.Add(min(wait, time.Since(started)) + retryTime)
			}
			return true
		}
		for attempt := range size {
			next := (first + attempt) % size
			for retries := 0; retries < maxRetries && !t.responsive[next].Load(); retries++ {
				for other := range size {
					isDue := !failed[other] || time.Now().Before(retryUntil)
					if isDue && t.responsive[other].Load() && !via.stale[other] && !try(other, true) {
						return
					}
				}
			}
			if !try(next, false) {
				return
			}
		}
	}
}

// do tries every member, so the request must be idempotent.
func (t *transport) do(ctx context.Context, via *channel, r request) error {
	select {
	case via.turn <- struct{}{}:
		defer func() { <-via.turn }()
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUnreachable, ctx.Err())
	}
	body, err := json.Marshal(r.body)
	if err != nil {
		return err
	}
	tokenErr, failures := t.readToken(), []string{}
	for index, isOutOfTurn := range t.attempts(via, r.wait) {
		via.member.Store(index)
		err := t.send(ctx, via, index, r, body)
		if isOutOfTurn && (err == nil || statusOf(err) != 0) {
			t.current.Store(index)
		}
		if err == nil {
			return nil
		} else if statusOf(err) != 0 {
			return errors.Join(err, tokenErr)
		} else if ctx.Err() != nil {
			return fmt.Errorf("%w: %w", ErrUnreachable, ctx.Err())
		}
		if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() {
			// A second timeout would use up the time that a lease leaves for the other members.
			t.responsive[index].Store(false)
			via.spares.noteTimeout(index)
			err = errors.New("timed out")
		}
		if r.wait > 0 && r.unheld != nil {
			// Until the next member has responded, other requests would keep trying the one that failed first.
			if unheld, err := json.Marshal(r.unheld); err == nil {
				body, r.wait = unheld, 0
			}
		}
		if isOutOfTurn {
			continue
		}
		failures = append(failures, fmt.Sprintf("%s: %v", t.members[index].Host, err))
		t.skip(index)
		via.onFailover(index)
	}
	slices.Sort(failures)
	return fmt.Errorf("%w: %s", ErrUnreachable, strings.Join(failures, "; "))
}

func (t *transport) send(ctx context.Context, via *channel, member int64, r request, body []byte) error {
	target, timeout := t.members[member], requestTimeout
	if r.timeout != nil {
		timeout = r.timeout()
	}
	ctx, cancel := context.WithTimeout(ctx, r.wait+timeout)
	defer cancel()
	if target.Path, target.RawQuery = "/api/v1/"+r.path, r.query; r.method == http.MethodGet {
		body = nil
	}
	req, err := http.NewRequestWithContext(ctx, r.method, target.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	// This header is not sent. It lets net/http retry if the member has closed the idle connection.
	req.Header["Idempotency-Key"] = nil
	if r.etag != "" {
		req.Header.Set("If-None-Match", `"`+r.etag+`"`)
	}
	if token := t.token.Load().(string); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	via.spares.start(via.http, member, req)
	res, err := via.http.RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	t.responsive[member].Store(true)
	if res.StatusCode < http.StatusInternalServerError {
		via.spares.clear()
	} else {
		via.spares.forget(member)
	}
	if cluster := res.Header.Get("Quorate-Cluster"); clusterIdentity.MatchString(cluster) {
		t.cluster.Store(cluster)
	}
	content, err := io.ReadAll(http.MaxBytesReader(nil, res.Body, maxResponseBytes))
	if err != nil {
		return err
	}
	if r.readRaw != nil {
		return r.readRaw(res.StatusCode, strings.Trim(res.Header.Get("ETag"), `"`), content)
	}
	return r.check(res.StatusCode, content)
}

// check returns a StatusError for a rejection, and another error for a response that a working member would not send.
func (r request) check(status int, content []byte) error {
	rejected := &StatusError{Status: status}
	switch {
	case status == http.StatusOK:
		if r.read == nil || r.read(content) == nil {
			return nil
		}
	case status/100 == 4 && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests:
		if json.Unmarshal(content, rejected) == nil && rejected.Reason != "" {
			return rejected
		}
	case json.Unmarshal(content, rejected) == nil && rejected.Reason == "NO_QUORUM":
		return errors.New("no quorum")
	}
	return fmt.Errorf("unexpected response: HTTP %d: %.200q", status, content)
}

var errMalformed = errors.New("malformed response")

// into returns a reader that decodes JSON, and stores it only if it is valid.
func into[T any](result *T, isValid func(*T) bool) func([]byte) error {
	return func(content []byte) error {
		var decoded T
		if json.Unmarshal(content, &decoded) != nil || !isValid(&decoded) {
			return errMalformed
		}
		*result = decoded
		return nil
	}
}
