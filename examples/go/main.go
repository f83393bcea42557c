package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httputil"

	quorate "quorate/client"
)

func parse(body []byte) (string, error) {
	var settings struct{ Message string }
	if err := json.Unmarshal(body, &settings); err != nil || settings.Message == "" {
		return "", cmp.Or(err, errors.New("message must be a non-empty string"))
	}
	return settings.Message, nil
}

func main() {
	me := quorate.InstanceFromEnv("demo/greeter")
	client, err := quorate.New(quorate.Config{Instance: me, CacheDir: fmt.Sprint(me.Port, ".services")})
	if err != nil {
		log.Fatal(err)
	}
	message, err := quorate.Watch(context.Background(), client, me.Service+".json", parse, fmt.Sprint(me.Port, ".cache"))
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, message.Value(), " from ", me.ID) })
	http.HandleFunc("/call/{name...}", func(w http.ResponseWriter, r *http.Request) {
		toRoot := func(r *httputil.ProxyRequest) { r.Out.URL.Path = "/" }
		(&httputil.ReverseProxy{Transport: client.Service(r.PathValue("name")), Rewrite: toRoot}).ServeHTTP(w, r)
	})
	if err := client.ListenAndServe(&http.Server{}); err != nil {
		log.Fatal(err)
	}
}
