// Uses the Go library's support for gRPC servers, and its default address. The contract checks the counts.
// groups/programs/libraries.ts describes its arguments and environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	quorate "quorate/client"
)

// code is like gRPC's codes.Code.
type code uint32

type handler = func(context.Context, any) (any, error)

// A call would still compile after some changes of a signature, but these assignments would not.
var (
	_ func(*quorate.Client, func(error) code) *quorate.RPCCounter                   = quorate.NewRPCCounter[code]
	_ func(*quorate.RPCCounter, context.Context, string, any, handler) (any, error) = (*quorate.RPCCounter).Unary
	_ func(*quorate.RPCCounter, context.Context, string, func(func()) error) error  = (*quorate.RPCCounter).Stream
	_ func(*quorate.Client) quorate.Instance                                        = (*quorate.Client).Instance
)

var errHandler = errors.New("the handler failed")

func codeOf(err error) code {
	if err != nil {
		return 2
	}
	return 0
}

func equal(actual, expected any) {
	if actual != expected {
		panic(fmt.Sprintf("%+v is not %+v", actual, expected))
	}
}

func main() {
	ctx, service := context.Background(), os.Args[1]+"/web"
	client, err := quorate.New(quorate.Config{Instance: quorate.InstanceFromEnv(service)})
	equal(err, nil)
	counter := quorate.NewRPCCounter(client, codeOf)

	failed := 0
	step := func(name string, run func()) {
		defer func() {
			if cause := recover(); cause != nil {
				failed++
				fmt.Printf("FAIL %s: %v\n", name, cause)
			}
		}()
		run()
		fmt.Println("ok", name)
	}
	step("a unary call", func() {
		echo := func(_ context.Context, request any) (any, error) { return request, nil }
		response, err := counter.Unary(ctx, "/shop.Orders/Get", "hello", echo)
		equal(err, nil)
		equal(response, "hello")
	})
	step("a stream", func() {
		equal(counter.Stream(ctx, "/shop.Orders/List", func(onSend func()) error {
			onSend()
			return errHandler
		}), errHandler)
	})
	step("the own instance", func() {
		equal(client.Instance().Service, service)
		equal(client.Instance().Address, "127.0.0.1")
	})
	step("the shutdown", func() { equal(client.Shutdown(ctx, nil), nil) })
	fmt.Println("end", failed)
}
