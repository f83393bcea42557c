// An unmodified grpc-go client. ../driver.ts describes its input and output.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	_ "google.golang.org/grpc/xds"
)

type text struct{}

func (text) Name() string                  { return "proto" }
func (text) Marshal(v any) ([]byte, error) { return []byte(v.(string)), nil }
func (text) Unmarshal(data []byte, v any) error {
	*v.(*string) = string(data)
	return nil
}

func call(channel *grpc.ClientConn, id, timeoutMs, user string) {
	ms, _ := strconv.Atoi(timeoutMs)
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(ms)*time.Millisecond)
	defer cancel()
	ctx = metadata.AppendToOutgoingContext(ctx, "x-user", user)
	var response string
	if err := channel.Invoke(ctx, "/test.Echo/Say", "", &response, grpc.ForceCodec(text{})); err != nil {
		fmt.Println(id, int(status.Code(err)), strings.ReplaceAll(err.Error(), "\n", " "))
	} else {
		fmt.Println(id, 0, response)
	}
}

func main() {
	channels := map[string]*grpc.ClientConn{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		target := words[1]
		if channels[target] == nil {
			channel, err := grpc.NewClient(target, grpc.WithTransportCredentials(insecure.NewCredentials()))
			if err != nil {
				log.Fatal(err)
			}
			channels[target] = channel
		}
		go call(channels[target], words[0], words[2], words[3])
	}
}
