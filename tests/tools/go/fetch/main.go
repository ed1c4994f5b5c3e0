// Fetch prints a page that net/http gets with its default checks of the server.
//
//	fetch CERT KEY CA URL
package main

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net/http"
	"os"
)

func check[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	config := &tls.Config{
		Certificates: []tls.Certificate{check(tls.LoadX509KeyPair(os.Args[1], os.Args[2]))},
		RootCAs:      x509.NewCertPool(),
	}
	config.RootCAs.AppendCertsFromPEM(check(os.ReadFile(os.Args[3])))
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true}}
	check(io.Copy(os.Stdout, check(client.Get(os.Args[4])).Body))
}
