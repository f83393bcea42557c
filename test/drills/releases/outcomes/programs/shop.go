// See shop.ts.
package main

import (
	"context"
	"errors"
	"log"
	"net/http"
	"os"

	quorate "quorate/client"
)

func main() {
	var config quorate.Config
	service, ctx := os.Getenv("QUORATE_SERVICE"), context.Background()
	if service != "" {
		config.Instance = quorate.InstanceFromEnv(service)
	}
	client, err := quorate.New(config)
	check(err)
	parse := func(body []byte) (string, error) { return string(body), nil }
	document, err := quorate.Watch(ctx, client, os.Getenv("DOCUMENT"), parse, "")
	check(err)
	query := func(path string) int {
		response, err := http.Get(os.Getenv("BACKEND") + "/" + document.Value() + path)
		if err != nil {
			return http.StatusBadGateway
		}
		defer response.Body.Close()
		return response.StatusCode
	}
	if service != "" {
		http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(query(r.URL.Path)) })
		check(client.ListenAndServe(&http.Server{}))
		return
	}
	if query("/") != http.StatusOK {
		err = errors.New("the run failed")
	}
	check(errors.Join(err, client.Shutdown(ctx, err)))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
