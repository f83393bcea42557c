package quorate

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// A recordingTransport stands in for a member, and records the Authorization header of each request.
type recordingTransport struct {
	reason string
	sent   []string
}

func (r *recordingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	r.sent = append(r.sent, req.Header.Get("Authorization"))
	res := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader("{}"))}
	if r.reason != "" {
		res.StatusCode, res.Header["X-Quorate-Reason"] = http.StatusForbidden, []string{r.reason}
	}
	return res, nil
}

func TestCustomTransportGetsTheTokenOnlyAfterAProbe(t *testing.T) {
	member := &recordingTransport{}
	members, err := newTransport(Config{Endpoints: []string{"members.test:7101"}, Token: "secret", Transport: member})
	if err != nil {
		t.Fatal(err)
	}
	defer members.close()
	const token, rejected = "Bearer secret", "CONNECTION_REJECTED"
	for i, step := range []struct {
		reason string
		sent   []string
	}{{rejected, []string{""}}, {"", []string{"", token}}, {"", []string{token}}, {rejected, []string{token}}, {rejected, []string{""}}} {
		member.reason, member.sent = step.reason, nil
		err := members.do(context.Background(), members.control, request{method: http.MethodGet, path: "session"})
		if (err == nil) != (step.reason == "") || !slices.Equal(member.sent, step.sent) {
			t.Fatalf("step %d sent %q and returned %v", i, member.sent, err)
		}
	}
}
