package quorate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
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
	member     atomic.Value  // The member of the latest request.
	onFailover func(member)
	spares     spares
	stale      map[member]bool // The members that a retry would not help. Only the goroutine that polls changes it.
}

// A transport sends requests to /api/v1, and fails over between members.
type transport struct {
	polls, control     *channel
	endpoints          []*endpoint
	current            atomic.Int64
	lifetime           context.Context // Ends the lookups.
	end                context.CancelFunc
	tokenFile          string
	token              atomic.Value
	hasCheckedLoopback atomic.Bool
	cluster            atomic.Value // The identity that a member last reported.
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
	hasHTTPS := strings.Contains(strings.ToLower(strings.Join(config.Endpoints, ",")), "https://")
	if config.TLS != nil || os.Getenv("QUORATE_CACERT") != "" || hasHTTPS {
		scheme = "https://"
	}
	tlsConfig := func() *tls.Config { return config.TLS }
	if scheme == "https://" && config.TLS == nil {
		files, err := tlsFilesFromEnv()
		if err != nil {
			return nil, err
		}
		tlsConfig = files.config
	}
	t := &transport{polls: newChannel(config, tlsConfig), control: newChannel(config, tlsConfig), tokenFile: config.TokenFile}
	for _, endpoint := range config.Endpoints {
		if endpoint = strings.TrimSpace(endpoint); !strings.Contains(endpoint, "://") {
			endpoint = scheme + endpoint
		}
		u, err := url.Parse(endpoint)
		if err != nil || u.Host == "" || u.User != nil || len(u.Path) > 1 || (u.Scheme != "http" && u.Scheme != "https") {
			return nil, errors.New("an endpoint must be host:port, http://host:port or https://host:port")
		}
		t.endpoints = append(t.endpoints, newEndpoint(*u, config.Transport != nil))
	}
	t.lifetime, t.end = context.WithCancel(context.Background())
	t.current.Store(rand.N(int64(len(t.endpoints))))
	t.token.Store(strings.TrimSpace(config.Token))
	return t, t.readToken()
}

func newChannel(config Config, tlsConfig func() *tls.Config) *channel {
	c := &channel{http: config.Transport, turn: make(chan struct{}, 1), onFailover: func(member) {}, stale: map[member]bool{}}
	if c.member.Store(member{}); c.http == nil {
		c.http = newDirectTransport(tlsConfig)
	} else {
		c.http = &probingTransport{inner: c.http}
	}
	return c
}

func (t *transport) close() {
	t.end()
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

// size returns the number of members. A name that has not been resolved yet counts as one.
func (t *transport) size() (size int) {
	for _, each := range t.endpoints {
		size += len(each.known())
	}
	return size
}

// skip moves on to the next endpoint, and this one to its next address, unless another request already has.
func (t *transport) skip(failed member) {
	t.endpoints[failed.endpoint].skip(failed.address)
	t.current.CompareAndSwap(failed.endpoint, (failed.endpoint+1)%int64(len(t.endpoints)))
}

// next returns the first member of an endpoint that is not in tried. If there is none, it returns the one in use.
func (t *transport) next(endpoint int64, tried map[member]bool) (next member, isUntried bool) {
	addresses := t.endpoints[endpoint].known()
	at := slices.IndexFunc(addresses, func(each netip.Addr) bool { return !tried[member{endpoint, each}] })
	return member{endpoint, addresses[max(0, at)]}, at >= 0
}

// attempts yields each endpoint in turn, and before one that has never responded, those that have. A firewall may drop all
// packets to the former, and a load balancer that has just failed may work at the next attempt. It then yields the
// endpoints that have further addresses, until the caller has added all members to tried.
func (t *transport) attempts(ctx context.Context, via *channel, wait time.Duration, tried map[member]bool) iter.Seq2[int64, bool] {
	return func(yield func(endpoint int64, isOutOfTurn bool) bool) {
		first, size := t.current.Load(), int64(len(t.endpoints))
		failed, retryUntil := map[int64]bool{}, time.Time{}
		try := func(endpoint int64, isOutOfTurn bool) bool {
			started := time.Now()
			if !yield(endpoint, isOutOfTurn) {
				return false
			}
			if failed[endpoint] = true; !t.endpoints[endpoint].responsive.Load() {
				retryUntil = time.Now().Add(retryTime)
			} else if retryUntil.IsZero() {
				retryUntil = started.Add(min(wait, time.Since(started)) + retryTime)
			}
			return true
		}
		for attempt := range size {
			next := (first + attempt) % size
			for retries := 0; retries < maxRetries && !t.endpoints[next].responsive.Load(); retries++ {
				for other := range size {
					isDue := !failed[other] || time.Now().Before(retryUntil)
					_, mayBeFresh := t.next(other, via.stale)
					if isDue && t.endpoints[other].responsive.Load() && mayBeFresh && !try(other, true) {
						return
					}
				}
			}
			if !try(next, false) {
				return
			}
		}
		tryRest := func() bool {
			// The bound ends the round if every lookup returns new addresses.
			for range t.size() {
				for attempt := range size {
					next := (first + attempt) % size
					if _, isUntried := t.next(next, tried); isUntried {
						if t.current.Store(next); !yield(next, false) {
							return false
						}
					}
				}
			}
			return true
		}
		// A name may have moved, as when a pod has restarted.
		if tryRest() {
			refresh(ctx, t.lifetime, t.endpoints)
			tryRest()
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
	tokenErr, failures, tried := t.readToken(), []string{}, map[member]bool{}
	for index, isOutOfTurn := range t.attempts(ctx, via, r.wait, tried) {
		to, err := t.send(ctx, via, index, tried, r, body)
		tried[to] = true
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
			t.endpoints[index].responsive.Store(false)
			via.spares.noteTimeout(to)
			err = errors.New("timed out")
		}
		if r.wait > 0 && r.unheld != nil {
			// Until the next member has responded, other requests would keep trying the one that failed first.
			if unheld, err := json.Marshal(r.unheld); err == nil {
				body, r.wait = unheld, 0
			}
		}
		if isOutOfTurn {
			t.endpoints[index].skip(to.address)
			continue
		}
		failures = append(failures, fmt.Sprintf("%s: %v", t.endpoints[index].url.Host, err))
		t.skip(to)
		via.onFailover(to)
	}
	slices.Sort(failures)
	return fmt.Errorf("%w: %s", ErrUnreachable, strings.Join(slices.Compact(failures), "; "))
}

// send tries one member of an endpoint, and returns which.
func (t *transport) send(ctx context.Context, via *channel, endpoint int64, tried map[member]bool, r request, body []byte) (member, error) {
	timeout := requestTimeout
	if r.timeout != nil {
		timeout = r.timeout()
	}
	ctx, cancel := context.WithTimeout(ctx, r.wait+timeout)
	defer cancel()
	err := t.endpoints[endpoint].resolve(ctx, t.lifetime)
	to, _ := t.next(endpoint, tried)
	if via.member.Store(to); err != nil {
		return to, err
	}
	return to, t.exchange(ctx, via, to, r, body)
}

func (t *transport) exchange(ctx context.Context, via *channel, to member, r request, body []byte) error {
	endpoint := t.endpoints[to.endpoint]
	target := endpoint.url
	if target.Path = "/api/v1/" + r.path; r.method == http.MethodGet {
		body = nil
	}
	req, err := http.NewRequestWithContext(ctx, r.method, target.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	// This header is not sent. It lets net/http retry if the member has closed the idle connection.
	req.Header["Idempotency-Key"] = nil
	if token := t.token.Load().(string); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	req = routed(withProbe(req), endpoint, to.address)
	via.spares.start(via.http, to, req)
	res, err := via.http.RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	endpoint.responsive.Store(true)
	if res.StatusCode < http.StatusInternalServerError {
		via.spares.clear()
	} else {
		via.spares.forget(to)
	}
	if cluster := res.Header.Get("Quorate-Cluster"); clusterIdentity.MatchString(cluster) {
		t.cluster.Store(cluster)
	}
	content, err := io.ReadAll(http.MaxBytesReader(nil, res.Body, maxResponseBytes))
	if err != nil {
		return err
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
