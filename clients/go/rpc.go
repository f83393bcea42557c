package quorate

import (
	"context"
	"errors"
	"regexp"
	"sync"
	"sync/atomic"
	"time"
)

// These services say nothing about real calls, and would dilute their error rate.
var monitorMethod = regexp.MustCompile(`^/grpc\.(health|reflection|channelz)\.`)

// gRPC's status codes.
const (
	codeOK                 = 0
	codeCanceled           = 1
	codeUnknown            = 2
	codeInvalidArgument    = 3
	codeNotFound           = 5
	codeAlreadyExists      = 6
	codePermissionDenied   = 7
	codeResourceExhausted  = 8
	codeFailedPrecondition = 9
	codeAborted            = 10
	codeOutOfRange         = 11
	codeUnauthenticated    = 16
)

// A caller's timer starts before the server's, so its cancellation can arrive ahead of the deadline.
const deadlineShare = 0.9

// outcomeOfCode follows the HTTP equivalents in google.rpc.Code.
func outcomeOfCode(code uint32) outcome {
	switch code {
	case codeOK:
		return succeeded
	case codeCanceled, codeInvalidArgument, codeNotFound, codeAlreadyExists, codePermissionDenied,
		codeResourceExhausted, codeFailedPrecondition, codeAborted, codeOutOfRange, codeUnauthenticated:
		return refused
	}
	return failed
}

// An RPCCounter counts the calls of a gRPC server for canary analysis, as Handler does for HTTP. Call its methods from
// the server's first interceptors, so that it sees the errors of the others.
type RPCCounter struct {
	client *Client
	codeOf func(error) uint32
}

// NewRPCCounter returns a counter that reports through client. Pass gRPC's status.Code as codeOf.
func NewRPCCounter[Code ~uint32](client *Client, codeOf func(error) Code) *RPCCounter {
	return &RPCCounter{client, func(err error) uint32 {
		code := uint32(codeOf(err))
		// The server converts this error, but status.Code does not.
		if code == codeUnknown && errors.Is(err, context.Canceled) {
			return codeCanceled
		}
		return code
	}}
}

// Unary runs the handler of a unary call, and counts the call. method is the full name, such as "/shop.Orders/Get".
func (c *RPCCounter) Unary(
	ctx context.Context, method string, request any, handler func(context.Context, any) (any, error),
) (response any, err error) {
	call := &rpc{client: c.client, ctx: ctx, arrived: time.Now()}
	err = c.run(call, method, func() (err error) {
		response, err = handler(ctx, request)
		return err
	})
	return response, err
}

// Stream runs the handler of a streaming call, and counts the call. The handler calls onSend whenever it sends a message.
func (c *RPCCounter) Stream(ctx context.Context, method string, handler func(onSend func()) error) error {
	call := &rpc{client: c.client, ctx: ctx, isStream: true}
	return c.run(call, method, func() error { return handler(call.onSend) })
}

func (c *RPCCounter) run(call *rpc, method string, handler func() error) error {
	if monitorMethod.MatchString(method) {
		return handler()
	}
	if !call.isStream {
		// A handler that hangs may never return.
		defer time.AfterFunc(c.client.hangLimit.get(), func() { call.count(hung, untimed) }).Stop()
	}
	defer context.AfterFunc(call.ctx, call.onCancel)()
	result := failed // A panic leaves this value.
	defer func() { call.onEnd(result) }()
	err := handler()
	result = outcomeOfCode(c.codeOf(err))
	return err
}

// An rpc decides the outcome of one call, and counts it at most once.
type rpc struct {
	client    *Client
	ctx       context.Context
	arrived   time.Time
	isStream  bool
	canceled  sync.Once
	hasSent   atomic.Bool
	isDecided atomic.Bool
}

func (r *rpc) count(result outcome, took time.Duration) {
	if !r.isDecided.Swap(true) {
		r.client.countServed(result, took)
	}
}

func (r *rpc) onSend() {
	if !r.hasSent.Load() && r.ctx.Err() == nil {
		r.hasSent.Store(true)
	}
}

func (r *rpc) onEnd(result outcome) {
	switch {
	case r.ctx.Err() != nil:
		r.onCancel()
		r.isDecided.Store(true)
	case result != succeeded || r.isStream:
		r.count(result, untimed)
	default:
		took := time.Since(r.arrived)
		r.client.hangLimit.learn(took)
		r.count(result, took)
	}
}

// onCancel leaves a unary call pending after an early cancellation, because its handler may still hang.
func (r *rpc) onCancel() {
	r.canceled.Do(func() {
		if r.hasSent.Load() {
			r.count(succeeded, untimed)
		} else if !r.isStream && r.hasTimedOut() {
			r.count(hung, untimed)
		}
	})
}

func (r *rpc) hasTimedOut() bool {
	waited := time.Since(r.arrived)
	deadline, hasDeadline := r.ctx.Deadline()
	return (hasDeadline && waited.Seconds() >= deadlineShare*deadline.Sub(r.arrived).Seconds()) ||
		r.client.hangLimit.noteDisconnect(waited)
}
