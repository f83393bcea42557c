// Reads a document and a service through cache files. See groups/data/caches.ts.
package main

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	quorate "quorate/client"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func areWritten() (found bool) {
	_ = filepath.WalkDir("services", func(file string, _ fs.DirEntry, _ error) error {
		found = found || strings.HasSuffix(file, ".json")
		return nil
	})
	_, err := os.Stat("limit")
	return found && err == nil
}

func main() {
	ctx := context.Background()
	client := must(quorate.New(quorate.Config{CacheDir: "services"}))
	defer client.Close()
	web := client.Service("cached/web")
	parse := func(body []byte) (int, error) { return strconv.Atoi(string(body)) }
	limit := must(quorate.Watch(ctx, client, "cached/limit", parse, "limit")).Value()
	instance := must(web.Pick(ctx))
	if read := fmt.Sprintf("%d %s %s %s", limit, instance.ID, instance.Authority(), instance.Zone); read != "42 w1 127.0.0.8:80 eu-2" {
		panic("read " + read)
	}
	for deadline := time.Now().Add(time.Minute); !areWritten(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			panic("no cache files")
		}
	}
}
