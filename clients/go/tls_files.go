package quorate

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
)

// tlsFiles holds the CA certificates to trust and the client's certificate, each of which is optional. The files are
// reread for each connection, so that they can be renewed.
type tlsFiles struct {
	ca, cert, key string
	pool          atomic.Pointer[x509.CertPool]
	pair          atomic.Pointer[tls.Certificate]
}

func tlsFilesFromEnv() (*tlsFiles, error) {
	f := &tlsFiles{ca: os.Getenv("QUORATE_CACERT"), cert: os.Getenv("QUORATE_CERT"), key: os.Getenv("QUORATE_KEY")}
	if (f.cert == "") != (f.key == "") {
		return nil, errors.New("set both QUORATE_CERT and QUORATE_KEY, or neither")
	}
	f.pair.Store(&tls.Certificate{})
	return f, cmp.Or(f.readCA(), f.readPair())
}

func (f *tlsFiles) readCA() error {
	if f.ca == "" {
		return nil
	}
	pool := x509.NewCertPool()
	if pem, err := os.ReadFile(f.ca); !pool.AppendCertsFromPEM(pem) {
		return cmp.Or(err, fmt.Errorf("no certificate in %s", f.ca))
	}
	f.pool.Store(pool)
	return nil
}

func (f *tlsFiles) readPair() error {
	if f.cert == "" {
		return nil
	}
	pair, err := tls.LoadX509KeyPair(f.cert, f.key)
	if err != nil {
		return fmt.Errorf("cannot use %s with %s: %w", f.cert, f.key, err)
	}
	f.pair.Store(&pair)
	return nil
}

// config returns the settings for a new connection.
func (f *tlsFiles) config() *tls.Config {
	// The last certificates stay if a file is a pipe, or is unusable in the middle of a rotation.
	if isRegular(f.ca) {
		_ = f.readCA()
	}
	if isRegular(f.cert) && isRegular(f.key) {
		_ = f.readPair()
	}
	// Certificates would leave out one from a CA that the member does not name, and the member could not say why.
	present := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return f.pair.Load(), nil }
	return &tls.Config{RootCAs: f.pool.Load(), GetClientCertificate: present}
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
