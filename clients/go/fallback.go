package quorate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Members that run 0.4.0 have only the plain routes. After fallbackRetry, a poll checks whether they have been upgraded.
const fallbackInterval, fallbackRetry = time.Second, time.Minute

// send sends a poll, or does its work with the plain routes, which take neither counts nor exit causes.
func (p *process) send(ctx context.Context, next poll) (received updates, err error) {
	until := p.fallbackUntil
	if !time.Now().Before(until) {
		req := request{method: http.MethodPost, path: p.path + "/poll", body: next, read: into(&received, isValid)}
		req.wait, req.timeout = time.Duration(next.WaitMs)*time.Millisecond, p.timeout
		unheld := next
		unheld.WaitMs = 0
		req.unheld = unheld
		err = p.transport.do(ctx, p.transport.polls, req)
		if !errors.Is(err, ErrUnreachable) || !strings.Contains(err.Error(), "404 page not found") {
			return received, err
		}
		until = time.Now().Add(fallbackRetry)
	}
	p.fallbackUntil = time.Time{}
	if received, err = p.fallBack(ctx, next); err != nil {
		return updates{}, err
	} else if !isValid(&received) {
		return updates{}, errMalformed
	}
	p.fallbackUntil = until
	return received, nil
}

func (p *process) fallBack(ctx context.Context, next poll) (updates, error) {
	received := updates{Documents: []update{}, Services: []update{}}
	for _, r := range next.Services {
		query := url.Values{"balanced": {"true"}, "zone": {next.Zone}}
		if next.Leaving {
			break
		} else if err := p.fetch(ctx, "services/", r, query, "", &received.Services); err != nil {
			return received, err
		}
	}
	for _, r := range next.Documents {
		// The ETag confirms a version, and so does a request that has neither an ETag nor a wait.
		query, etag := url.Values{"consumer": {next.Consumer}}, ""
		if _, err := strconv.ParseUint(r.Tag, 10, 53); err == nil && !r.Pending {
			etag = r.Tag
		}
		if etag != "" && r.Rejected != "" {
			query.Set("rejected", r.Rejected)
			query.Set("using", strconv.FormatInt(r.Using, 10))
		}
		if next.Leaving && next.Exit.Cause != "crash" {
			query.Set("leaving", "true")
		} else if etag == "" {
			query.Set("wait", "1ms")
		}
		if err := p.fetch(ctx, "config/", r, query, etag, &received.Documents); err != nil {
			return received, err
		}
	}
	for at, u := range received.Documents {
		// These routes do not name the release, so compare with the stable version.
		var stable []update
		if u.Error != nil {
			continue
		} else if err := p.fetch(ctx, "config/", report{Name: u.Name, Tag: u.Tag}, nil, u.Tag, &stable); err != nil {
			return received, err
		}
		received.Documents[at].Release = int64(len(stable))
	}
	return received, nil
}

// fetch appends the update, if there is one.
func (p *process) fetch(ctx context.Context, route string, r report, query url.Values, etag string, to *[]update) error {
	var u update
	req := request{method: http.MethodGet, path: route + r.Name, query: query.Encode(), etag: etag}
	req.readRaw = func(status int, tag string, content []byte) (err error) {
		u = update{}
		switch {
		case status == http.StatusOK && route == "config/":
			u.Value = append([]byte{}, content...)
			u.Version, err = strconv.ParseInt(tag, 10, 54)
		case status == http.StatusOK:
			err = json.Unmarshal(content, &u)
		case status != http.StatusNotModified:
			var rejected *StatusError
			if err = req.check(status, content); errors.As(err, &rejected) {
				u.Error, tag, err = &failure{status, rejected.Reason, rejected.Message}, cmp.Or(tag, "!"+rejected.Reason), nil
			}
		}
		u.Name, u.Tag = r.Name, tag
		return err
	}
	err := p.transport.do(ctx, p.transport.polls, req)
	if err == nil && u.Tag != r.Tag {
		*to = append(*to, u)
	}
	return err
}
