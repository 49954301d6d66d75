package docker

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"

	"github.com/docker/cli/cli/connhelper"
	clicontext "github.com/docker/cli/cli/context"
	"github.com/docker/cli/cli/context/store"
	"github.com/docker/docker/client"
)

// The package github.com/docker/cli/cli/context/docker also turns a context into options. This file
// does not use it, because from version 29 on it returns options for another client library. A
// module that depends on raftcheck may select an older or a newer version, and both must compile.

// engineEndpoint is the name of the part of a Docker context that describes the engine.
const engineEndpoint = "docker"

// contextAddress returns the address in a Docker context.
func contextAddress(name string) (address, error) {
	a := address{context: name}
	endpoint, certs, err := readContext(name)
	if err == nil {
		a.host = cmp.Or(endpoint.Host, client.DefaultDockerHost)
		a.opts, err = contextOptions(a.host, endpoint.SkipTLSVerify, certs)
	}
	if err != nil {
		return a, &Error{Problem: fmt.Sprintf("read the Docker context %q", name), Err: err,
			Advice: "choose another context: docker context ls, docker context use NAME"}
	}
	return a, nil
}

// readContext returns the engine of a Docker context, and its certificates; nil for none.
func readContext(name string) (clicontext.EndpointMetaBase, *clicontext.TLSData, error) {
	contexts := store.New(filepath.Join(configDir(), "contexts"), store.NewConfig(
		func() any { return &map[string]any{} },
		store.EndpointTypeGetter(engineEndpoint, func() any { return &clicontext.EndpointMetaBase{} })))
	meta, err := contexts.GetMetadata(name)
	if err != nil {
		return clicontext.EndpointMetaBase{}, nil, err
	}
	endpoint, ok := meta.Endpoints[engineEndpoint].(clicontext.EndpointMetaBase)
	if !ok {
		return endpoint, nil, errors.New("the context names no Docker engine")
	}
	certs, err := clicontext.LoadTLSData(contexts, name, engineEndpoint)
	return endpoint, certs, err
}

// contextOptions returns the options of a client for the engine of a context. Like the docker
// command it uses TLS only over TCP, and only if the context has settings for it.
func contextOptions(host string, skipVerify bool, certs *clicontext.TLSData) ([]client.Opt, error) {
	helper, err := connhelper.GetConnectionHelper(host)
	if err != nil {
		return nil, err
	}
	if helper != nil {
		return helperOptions(helper), nil
	}
	var opts []client.Opt
	if strings.HasPrefix(host, "tcp://") && (certs != nil || skipVerify) {
		cfg, err := tlsConfig(cmp.Or(certs, &clicontext.TLSData{}))
		if err != nil {
			return nil, err
		}
		cfg.InsecureSkipVerify = skipVerify
		opts = append(opts, client.WithHTTPClient(&http.Client{
			Transport: &http.Transport{TLSClientConfig: cfg}, CheckRedirect: client.CheckRedirect}))
	}
	return append(opts, client.WithHost(host), client.WithVersionFromEnv()), nil
}

// tlsConfig returns the settings for the certificates of a context. Without a CA it trusts the CAs
// of the system.
func tlsConfig(certs *clicontext.TLSData) (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if certs.CA != nil {
		cfg.RootCAs = x509.NewCertPool()
		if !cfg.RootCAs.AppendCertsFromPEM(certs.CA) {
			return nil, errors.New("the context's ca.pem contains no certificate")
		}
	}
	if certs.Cert != nil && certs.Key != nil {
		pair, err := tls.X509KeyPair(certs.Cert, certs.Key)
		if err != nil {
			return nil, fmt.Errorf("load the context's cert.pem and key.pem: %w", err)
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	return cfg, nil
}
