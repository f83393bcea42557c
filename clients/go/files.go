package quorate

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
)

const temporaryPrefix = ".quorate-"

// replaceFile replaces a file atomically. Only the owner can read it, which matters because documents may hold secrets.
func replaceFile(path string, content []byte) error {
	file, err := os.CreateTemp(filepath.Dir(path), temporaryPrefix)
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.Write(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}

// A caFile holds the CA certificates to trust. It is reread for each connection, so that it can be rotated.
type caFile struct {
	path string
	pool atomic.Pointer[x509.CertPool]
}

func (f *caFile) read() error {
	pool := x509.NewCertPool()
	if pem, err := os.ReadFile(f.path); !pool.AppendCertsFromPEM(pem) {
		return cmp.Or(err, fmt.Errorf("no certificate in %s", f.path))
	}
	f.pool.Store(pool)
	return nil
}

func (f *caFile) dial(ctx context.Context, network, address string) (net.Conn, error) {
	// The last certificates stay if the file is a pipe, or is unusable in the middle of a rotation.
	if info, err := os.Stat(f.path); err == nil && info.Mode().IsRegular() {
		_ = f.read()
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: requestTimeout}, Config: &tls.Config{RootCAs: f.pool.Load()}}
	return dialer.DialContext(ctx, network, address)
}
