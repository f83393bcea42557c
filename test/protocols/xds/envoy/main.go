// Validates xDS messages against Envoy's own definitions. Each line of the input is "resource" and an Any in base64, or
// "bootstrap" and Envoy's bootstrap file as JSON. Each line of the output is "ok" and the message as JSON, or
// the reason for a rejection.
package main

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"os"
	"strings"

	bootstrap "github.com/envoyproxy/go-control-plane/envoy/config/bootstrap/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/router/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/load_balancing_policies/least_request/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/load_balancing_policies/pick_first/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/load_balancing_policies/round_robin/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/load_balancing_policies/wrr_locality/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/retry/host/previous_hosts/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"
)

func main() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		kind, text, _ := strings.Cut(lines.Text(), " ")
		message, err := parse(kind, text)
		if err == nil {
			err = validate(message)
		}
		if err != nil {
			fmt.Printf("%q\n", err)
		} else {
			fmt.Println("ok", protojson.MarshalOptions{}.Format(message))
		}
	}
}

func parse(kind, text string) (proto.Message, error) {
	if kind == "bootstrap" {
		message := &bootstrap.Bootstrap{}
		return message, protojson.Unmarshal([]byte(text), message)
	}
	bytes, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, err
	}
	message := &anypb.Any{}
	return message, proto.Unmarshal(bytes, message)
}

// validate visits every nested message, including the contents of each Any.
func validate(root proto.Message) error {
	return protorange.Range(root.ProtoReflect(), func(path protopath.Values) error {
		message, ok := path.Index(-1).Value.Interface().(protoreflect.Message)
		if !ok {
			return nil
		}
		if len(message.GetUnknown()) > 0 {
			return fmt.Errorf("%s has unknown fields", path.Path)
		}
		switch typed := message.Interface().(type) {
		case *anypb.Any:
			// Range silently skips an Any that it cannot decode.
			_, err := typed.UnmarshalNew()
			return err
		case interface{ ValidateAll() error }:
			return typed.ValidateAll()
		}
		return nil
	})
}
