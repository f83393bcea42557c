// The tests' gRPC server. ../../calls.ts describes it. The build appends the guide's newServer.
package main

import (
	"context"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	quorate "quorate/client"
)

var document *quorate.Document[string]

func main() {
	client, err := quorate.New(quorate.Config{Instance: quorate.InstanceFromEnv(os.Getenv("QUORATE_SERVICE"))})
	check(err)
	parse := func(body []byte) (string, error) { return string(body), nil }
	document, err = quorate.Watch(context.Background(), client, os.Getenv("DOCUMENT"), parse, "")
	check(err)
	server := newServer(client)
	for _, name := range strings.Fields(os.Getenv("SERVICES")) {
		server.RegisterService(&grpc.ServiceDesc{
			ServiceName: name,
			Methods:     []grpc.MethodDesc{{MethodName: "Unary", Handler: handleUnary}},
			Streams: []grpc.StreamDesc{
				{StreamName: "ClientStream", Handler: handleClientStream, ClientStreams: true},
				{StreamName: "ServerStream", Handler: handleStream, ServerStreams: true},
				{StreamName: "Bidi", Handler: handleStream, ClientStreams: true, ServerStreams: true},
			},
		}, nil)
	}
	listener, err := net.Listen("tcp", client.Instance().Authority())
	check(err)
	check(client.Register())
	check(server.Serve(listener))
}

func handleUnary(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (_ any, err error) {
	// A panic passes through the interceptor, and would end the process.
	defer func() {
		if recover() != nil {
			err = status.Error(codes.Unknown, "the handler panicked")
		}
	}()
	request := new(emptypb.Empty)
	if err := decode(request); err != nil {
		return nil, err
	}
	method, _ := grpc.Method(ctx)
	return intercept(ctx, request, &grpc.UnaryServerInfo{FullMethod: method}, func(ctx context.Context, _ any) (any, error) {
		plan := planOf(ctx)
		if plan.Get("mode") == "throw" {
			panic("the handler failed")
		}
		return request, work(ctx, plan)
	})
}

func handleClientStream(_ any, stream grpc.ServerStream) error {
	if err := work(stream.Context(), planOf(stream.Context())); err != nil {
		return err
	}
	return stream.SendMsg(new(emptypb.Empty))
}

func handleStream(_ any, stream grpc.ServerStream) error {
	plan := planOf(stream.Context())
	if plan.Has("send") {
		_ = stream.SendMsg(new(emptypb.Empty))
	}
	return work(stream.Context(), plan)
}

func planOf(ctx context.Context) url.Values {
	query := strings.Join(metadata.ValueFromIncomingContext(ctx, "plan"), "")
	log.Print("handling ", query)
	plan, _ := url.ParseQuery(query)
	return plan
}

func work(ctx context.Context, plan url.Values) error {
	switch plan.Get("mode") {
	case "wait":
		<-ctx.Done()
		return ctx.Err()
	case "throw":
		return os.ErrInvalid
	case "context":
		return context.Canceled
	}
	ms, _ := strconv.Atoi(plan.Get("ms"))
	time.Sleep(time.Duration(ms) * time.Millisecond)
	if backend := os.Getenv("BACKEND"); backend != "" {
		return status.Error(ask(backend), "the backend's status")
	}
	code, _ := strconv.Atoi(plan.Get("code"))
	return status.Error(codes.Code(code), "as planned")
}

func ask(backend string) codes.Code {
	response, err := http.Get(backend + "/" + document.Value() + "/")
	if err != nil {
		return codes.Internal
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return codes.OK
	case http.StatusTooManyRequests:
		return codes.ResourceExhausted
	}
	return codes.Internal
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
