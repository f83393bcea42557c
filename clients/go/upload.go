package quorate

import (
	"io"
	"sync"
	"time"
)

// An upload records when the handler last read a request's body. A handler need not read up to io.EOF: a JSON decoder
// stops at the end of its value, and only HTTP/1 with a Content-Length returns io.EOF along with the last bytes.
type upload struct {
	io.ReadCloser
	mu         sync.Mutex
	unread     int64 // Negative if the length is unknown.
	isAwaiting bool
	lastRead   time.Time
}

// sinceLastRead returns how long ago the handler read a body that it has started and not finished. That is 0 while it
// waits for the caller, and after the caller has broken the upload off.
func (u *upload) sinceLastRead() (idle time.Duration, isUnfinished bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.isAwaiting {
		return 0, u.unread != 0
	}
	return time.Since(u.lastRead), u.unread != 0 && !u.lastRead.IsZero()
}

func (u *upload) Read(buffer []byte) (int, error) {
	u.mu.Lock()
	u.isAwaiting = true
	u.mu.Unlock()
	n, err := u.ReadCloser.Read(buffer)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.unread -= int64(n)
	if err == io.EOF {
		u.unread = 0
	}
	u.isAwaiting, u.lastRead = err != nil, time.Now()
	return n, err
}
