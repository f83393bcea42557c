package quorate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"
)

var (
	// ErrNoInstance means that a service has no usable instance.
	ErrNoInstance = errors.New("quorate: no usable instance")
	// ErrUnreachable means that no member of the cluster has served a request.
	ErrUnreachable = errors.New("no member has responded")
	// ErrClosed means that the client is closed. It also matches context.Canceled.
	ErrClosed = fmt.Errorf("the client is closed: %w", context.Canceled)
)

var (
	errStale    = fmt.Errorf("%w with current data: no quorum", ErrUnreachable)
	errTimedOut = fmt.Errorf("%w: timed out: %w", ErrUnreachable, context.DeadlineExceeded)
)

// withContext returns the context's error if it has ended, with the cause in its message.
func withContext(ctx context.Context, cause error) error {
	if ctx.Err() == nil {
		return cause
	}
	return fmt.Errorf("%w (%v)", ctx.Err(), cause)
}

// StatusError means that the cluster rejected a request. Reason is a stable name, such as "PERMISSION_DENIED".
type StatusError struct {
	Status          int `json:"-"`
	Reason, Message string
}

func (e *StatusError) Error() string { return fmt.Sprintf("HTTP %d: %s", e.Status, e.Message) }

func statusOf(err error) int {
	rejected := &StatusError{}
	errors.As(err, &rejected)
	return rejected.Status
}

// retries holds the last error of a background task, and logs each new one once.
type retries struct {
	log  *slog.Logger
	last atomic.Pointer[error]
}

func (r *retries) err() error {
	if last := r.last.Load(); last != nil {
		return *last
	}
	return nil
}

// note returns how long to wait before the next attempt: the given time, unless this one has failed.
func (r *retries) note(err error, pause time.Duration) time.Duration {
	previous := r.err()
	if r.last.Store(&err); err == nil {
		if previous != nil {
			r.log.Info("quorate: the request has recovered")
		}
		return pause
	}
	if fmt.Sprint(previous) != err.Error() {
		r.log.Warn("quorate: request failed; retrying", "error", err)
	}
	return time.Second/2 + rand.N(time.Second)
}

// await waits until the context ends, the channel is ready or the time is up.
func await(ctx context.Context, event <-chan struct{}, limit time.Duration) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-event:
	case <-ctx.Done():
	case <-timer.C:
	}
}

// sleep returns false if the context has ended.
func sleep(ctx context.Context, duration time.Duration) bool {
	await(ctx, nil, duration)
	return ctx.Err() == nil
}

// panicError is a panic in the program's parser or listener.
type panicError struct{ cause any }

func (e panicError) Error() string { return fmt.Sprintf("panicked: %v", e.cause) }

// withheldError shows only the type of an error about a secret.
type withheldError struct{ cause error }

func (e withheldError) Unwrap() error { return e.cause }

func (e withheldError) Error() string {
	root := e.cause
	for errors.Unwrap(root) != nil {
		root = errors.Unwrap(root)
	}
	return fmt.Sprintf("%T (message withheld: it may quote a secret)", root)
}
