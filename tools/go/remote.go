package cachalot

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
)

// The rules for certificates are those of io/secure/certificates.h.

// credentials are read for each connection, so renewed files take effect.
type credentials struct {
	own         tls.Certificate
	authorities []*x509.Certificate
	revocations []*x509.RevocationList
}

// readPEM parses the blocks of one type, of which the file must have some.
func readPEM[T any](path, blockType string, parse func([]byte) (T, error)) ([]T, error) {
	rest, err := os.ReadFile(path)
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

func loadCredentials(config *Config) (c credentials, err error) {
	if config.CertFile == "" || config.KeyFile == "" || config.CAFile == "" {
		return c, errors.New("an agent at HOST:PORT needs CertFile, KeyFile and CAFile, " +
			"or CACHALOT_CLIENT_CERT, CACHALOT_CLIENT_KEY and CACHALOT_CLIENT_CA")
	}
	if c.own, err = tls.LoadX509KeyPair(config.CertFile, config.KeyFile); err != nil {
		return c, err
	}
	if c.authorities, err = readPEM(config.CAFile, "CERTIFICATE", x509.ParseCertificate); err != nil {
		return c, err
	}
	if config.CRLFile == "" {
		return c, nil
	}
	if c.revocations, err = readPEM(config.CRLFile, "X509 CRL", x509.ParseRevocationList); err != nil {
		return c, err
	}
	for _, list := range c.revocations {
		if !c.hasSigned(list) {
			return c, fmt.Errorf("%s is not signed by an authority in %s", config.CRLFile, config.CAFile)
		}
	}
	return c, nil
}

func (c *credentials) hasSigned(list *x509.RevocationList) bool {
	for _, authority := range c.authorities {
		if authority.CheckSignature(list.SignatureAlgorithm, list.RawTBSRevocationList, list.Signature) == nil {
			return true
		}
	}
	return false
}

// isRevoked honors a list even after it has expired.
func (c *credentials) isRevoked(certificate *x509.Certificate) bool {
	for _, list := range c.revocations {
		if !bytes.Equal(list.RawIssuer, certificate.RawIssuer) {
			continue
		}
		for _, entry := range list.RevokedCertificates {
			if entry.SerialNumber.Cmp(certificate.SerialNumber) == 0 {
				return true
			}
		}
	}
	return false
}

func hasUsage(certificate *x509.Certificate, wanted x509.ExtKeyUsage) bool {
	for _, usage := range certificate.ExtKeyUsage {
		if usage == wanted {
			return true
		}
	}
	return false
}

// verifyAgent accepts every member of the cluster. A member's certificate names
// the member and not its host, so host names are not compared.
func (c *credentials) verifyAgent(presented []*x509.Certificate) error {
	if len(presented) == 0 {
		return errors.New("it has no certificate")
	}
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
		return errors.New("a member's certificate needs serverAuth and clientAuth")
	}
	for _, chain := range chains {
		for _, certificate := range chain {
			if c.isRevoked(certificate) {
				return fmt.Errorf("the certificate of %q is revoked", certificate.Subject.CommonName)
			}
		}
	}
	return nil
}

func dialRemote(ctx context.Context, address string, config *Config) (net.Conn, *Error) {
	c, err := loadCredentials(config)
	if err != nil {
		return nil, failure(ErrInvalid, "%v", err)
	}
	var distrust error
	dialer := tls.Dialer{Config: &tls.Config{
		MinVersion:           tls.VersionTLS13,
		NextProtos:           []string{"http/1.1"},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &c.own, nil },
		InsecureSkipVerify:   true, // VerifyConnection replaces the default check
		VerifyConnection: func(state tls.ConnectionState) error {
			distrust = c.verifyAgent(state.PeerCertificates)
			return distrust
		},
	}}
	socket, err := dialer.DialContext(ctx, "tcp", address)
	if distrust != nil {
		return nil, failure(ErrDenied, "the agent at %s is not trusted: %v", address, distrust)
	}
	if err != nil {
		return nil, failure(ErrUnavailable, "%s: %v", address, err)
	}
	return socket, nil
}

// isAlert reports whether the agent ended the connection with a TLS alert. In
// TLS 1.3 that is how a client learns, at its first read, that its certificate
// was refused.
func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}
