package cachalot

import (
	"bytes"
	"context"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
)

// The rules for certificates are those of contract.md, section 6.

const rsaBitsMin = 2048

// credentialFiles are read for each connection, so renewed files take effect.
type credentialFiles struct {
	config Config
	mutex  sync.Mutex
	last   *credentials
}

func (f *credentialFiles) load() (*credentials, error) {
	loaded, err := loadCredentials(resolveFolder(f.config))
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if err == nil {
		f.last = loaded
	} else if f.last == nil { // files that are being replaced may not match for a moment
		return nil, failure(ErrInvalid, "%v", err)
	}
	return f.last, nil
}

// resolveFolder takes the certificate, and the files that are not set, from
// CertFile if that is a folder.
func resolveFolder(config Config) *Config {
	folder := config.CertFile
	if status, err := os.Stat(folder); err != nil || !status.IsDir() {
		return &config
	}
	config.CertFile = filepath.Join(folder, "client.pem")
	if config.KeyFile == "" {
		config.KeyFile = filepath.Join(folder, "client.key")
	}
	if config.CAFile == "" {
		config.CAFile = filepath.Join(folder, "ca.pem")
	}
	if config.CRLFile == "" {
		// A broken link is an error, and not the absence of a list.
		list := filepath.Join(folder, "crl.pem")
		if _, err := os.Lstat(list); !errors.Is(err, os.ErrNotExist) {
			config.CRLFile = list
		}
	}
	return &config
}

type serial struct{ issuer, number string }

type credentials struct {
	own         tls.Certificate
	authorities []*x509.Certificate
	revoked     map[serial]bool
}

// readFile drops byte order marks, which editors put before a file's first block.
func readFile(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	return bytes.ReplaceAll(text, []byte("\uFEFF"), nil), err
}

// readPEM parses the blocks of one type, of which the file must have some.
func readPEM[T any](path, blockType string, parse func([]byte) (T, error)) ([]T, error) {
	rest, err := readFile(path)
	if err != nil {
		return nil, err
	}
	var all []T
	for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != blockType {
			continue
		}
		parsed, err := parse(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, parsed)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no %s in PEM format", path, blockType)
	}
	return all, nil
}

func loadCredentials(config *Config) (*credentials, error) {
	if config.CertFile == "" || config.KeyFile == "" || config.CAFile == "" {
		text := "an agent at HOST:PORT needs a folder as CertFile or CACHALOT_CLIENT_CERT, " +
			"or else CertFile, KeyFile and CAFile (CACHALOT_CLIENT_CERT, _KEY and _CA)"
		if config.CertFile != "" {
			text += "; " + config.CertFile + " is not a folder"
		}
		return nil, errors.New(text)
	}
	c := &credentials{revoked: map[serial]bool{}}
	var err error
	if c.own, err = readKeyPair(config.CertFile, config.KeyFile); err != nil {
		return nil, err
	}
	if c.authorities, err = readPEM(config.CAFile, "CERTIFICATE", x509.ParseCertificate); err != nil {
		return nil, err
	}
	if config.CRLFile != "" {
		if err = c.readRevocations(config); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func readKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	certificates, err := readFile(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := readFile(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := tls.X509KeyPair(certificates, key)
	if err != nil {
		return pair, fmt.Errorf("%s and %s: %w", certFile, keyFile, err)
	}
	if key, isRSA := pair.PrivateKey.(*rsa.PrivateKey); isRSA && key.N.BitLen() < rsaBitsMin {
		return pair, fmt.Errorf("%s is an RSA key of less than %d bits", keyFile, rsaBitsMin)
	}
	return pair, nil
}

// readRevocations honors a list even after it has expired. It uses the deprecated
// parser, because x509.ParseRevocationList refuses lists of version 1.
func (c *credentials) readRevocations(config *Config) error {
	lists, err := readPEM(config.CRLFile, "X509 CRL", x509.ParseDERCRL)
	if err != nil {
		return err
	}
	for _, list := range lists {
		isSigned := false
		for _, authority := range c.authorities {
			if authority.CheckCRLSignature(list) != nil {
				continue
			}
			isSigned = true
			for _, entry := range list.TBSCertList.RevokedCertificates {
				c.revoked[serial{string(authority.RawSubject), entry.SerialNumber.String()}] = true
			}
		}
		if !isSigned {
			return fmt.Errorf("%s is not signed by an authority in %s", config.CRLFile, config.CAFile)
		}
	}
	return nil
}

func hasUsage(certificate *x509.Certificate, wanted x509.ExtKeyUsage) bool {
	for _, usage := range certificate.ExtKeyUsage {
		if usage == wanted {
			return true
		}
	}
	return false
}

// verify compares no host names: a certificate names a member, and not its host.
func (c *credentials) verify(presented []*x509.Certificate) error {
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	for _, authority := range c.authorities {
		options.Roots.AddCert(authority)
	}
	for _, intermediate := range presented[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	chains, err := presented[0].Verify(options)
	if err != nil {
		return err
	}
	if !hasUsage(presented[0], x509.ExtKeyUsageServerAuth) || !hasUsage(presented[0], x509.ExtKeyUsageClientAuth) {
		return errors.New("its certificate is not a member's, which has serverAuth and clientAuth")
	}
	for _, chain := range chains {
		for _, certificate := range chain {
			if c.revoked[serial{string(certificate.RawIssuer), certificate.SerialNumber.String()}] {
				return fmt.Errorf("the certificate of %q is revoked", certificate.Subject.CommonName)
			}
			if key, isRSA := certificate.PublicKey.(*rsa.PublicKey); isRSA && key.N.BitLen() < rsaBitsMin {
				return fmt.Errorf("the key of %q is too weak", certificate.Subject.CommonName)
			}
		}
	}
	return nil
}

func (c *credentials) dial(ctx context.Context, address, host string) (net.Conn, error) {
	dialer := tls.Dialer{Config: &tls.Config{
		MinVersion:           tls.VersionTLS13,
		ServerName:           host,
		NextProtos:           []string{"http/1.1"},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &c.own, nil },
		InsecureSkipVerify:   true, // VerifyConnection replaces the default check
		VerifyConnection: func(state tls.ConnectionState) error {
			if err := c.verify(state.PeerCertificates); err != nil {
				return failure(ErrDenied, "it is not trusted: %v", err)
			}
			return nil
		},
	}}
	return dialer.DialContext(ctx, "tcp", address)
}

// isAlert reports whether the agent ended the connection with a TLS alert. In
// TLS 1.3 that is how a client learns, at its first read, that its certificate
// was refused.
func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}
