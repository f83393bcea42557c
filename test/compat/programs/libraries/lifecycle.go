// Uses the Go library's listeners, server and shutdown.
// groups/programs/libraries.ts describes its arguments and environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	quorate "quorate/client"
)

// A call would still compile after some changes of a signature, but these assignments would not.
var (
	_ func(*quorate.Client, int, int)                                          = (*quorate.Client).Count
	_ func(*quorate.Client, context.Context) error                             = (*quorate.Client).RegisterContext
	_ func(*quorate.Client, context.Context) error                             = (*quorate.Client).Drain
	_ func(*quorate.Client, context.Context, error) error                      = (*quorate.Client).Shutdown
	_ func(*quorate.Client, context.Context, *http.Server, net.Listener) error = (*quorate.Client).Serve
	_ func(*quorate.Client, http.Handler) http.Handler                         = (*quorate.Client).Handler
	_ func(*quorate.Service, http.RoundTripper) http.RoundTripper              = (*quorate.Service).Transport
	_ func(*quorate.Document[int], func(int) error) func()                     = (*quorate.Document[int]).OnChange
	_ error                                                                    = quorate.ErrUnreachable
)

var (
	namespace       = os.Args[1]
	endpoint, token = os.Getenv("QUORATE_ENDPOINTS"), os.Getenv("QUORATE_TOKEN")
	ctx             = context.Background()
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func equal[T any](actual, expected T) {
	if !reflect.DeepEqual(actual, expected) {
		panic(fmt.Sprintf("%+v is not %+v", actual, expected))
	}
}

func until(what string, probe func() bool) {
	for deadline := time.Now().Add(time.Minute); !probe(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			panic("timed out waiting until " + what)
		}
	}
}

func text(response *http.Response, err error) string {
	check(err)
	defer response.Body.Close()
	equal(response.StatusCode, http.StatusOK)
	return string(must(io.ReadAll(response.Body)))
}

func api(method, path, body string) string {
	request := must(http.NewRequest(method, "http://"+endpoint+"/api/v1/"+path, strings.NewReader(body)))
	request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	return text(http.DefaultClient.Do(request))
}

func put(key, value string) {
	api("PUT", "documents/"+namespace+"/"+key, fmt.Sprintf(`{"value":{"text":%q}}`, value))
}

func count(service string) int {
	var list struct{ Instances []any }
	check(json.Unmarshal([]byte(api("GET", "services/"+namespace+"/"+service, "")), &list))
	return len(list.Instances)
}

func parse(body []byte) (int, error) { return strconv.Atoi(string(body)) }

func listeners() {
	put("heard", "1")
	client := must(quorate.New(quorate.Config{Transport: &http.Transport{}}))
	document := must(quorate.Watch(ctx, client, namespace+"/heard", parse, ""))
	var heard atomic.Int64
	remove := document.OnChange(func(value int) error { heard.Store(int64(value)); return nil })
	put("heard", "2")
	until("the listener is called", func() bool { return heard.Load() == 2 })
	remove()
	document.Close()
	_, err := client.Service(namespace + "/none").Pick(ctx)
	equal(errors.Is(err, quorate.ErrNoInstance), true)
	check(client.Shutdown(ctx, nil))
}

func serving() {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	me := quorate.Instance{Service: namespace + "/own", Address: "127.0.0.1", Port: listener.Addr().(*net.TCPAddr).Port}
	client := must(quorate.New(quorate.Config{Instance: me, Grace: time.Second}))
	hello := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "hello") })
	running, stop := context.WithCancel(ctx)
	served := make(chan error)
	go func() { served <- client.Serve(running, &http.Server{Handler: hello}, listener) }()
	until("the server is registered", func() bool { return count("own") == 1 })
	caller := http.Client{Transport: client.Service(me.Service).Transport(&http.Transport{})}
	equal(text(caller.Get("http://own/")), "hello")
	stop()
	check(<-served)
	equal(count("own"), 0)
}

func main() {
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
	step("listeners", listeners)
	step("serving", serving)
	fmt.Println("end", failed)
}
