// SPDX-License-Identifier: MIT

package dynakv

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// FromAccessFile takes token, certificate and nodes from a file of `dynakv token`. The client reads the token again
// after a 401, unless you set another Token.
func FromAccessFile(path string) (*Client, error) {
	token, addresses, authority, err := readAccessFile(path)
	if err != nil {
		return nil, err
	}
	c := New()
	if c.accessFile, err = filepath.Abs(path); err != nil { // The program may change its directory later.
		return nil, err
	}
	for _, address := range addresses {
		c.Nodes = append(c.Nodes, "https://"+address)
	}
	c.Token, c.firstToken = token, token
	// All nodes share this name, so translated addresses work.
	c.Transport.TLSClientConfig = &tls.Config{RootCAs: authority, ServerName: "node.dynakv.internal"}
	return c, nil
}

func readAccessFile(path string) (token string, addresses []string, authority *x509.CertPool, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", nil, nil, err
	}
	// The file is ASCII, to which Windows can add a byte order mark and zero bytes.
	text = regexp.MustCompile(`[^\t-~]`).ReplaceAll(text, nil)
	found := regexp.MustCompile(`(?i)^\s*Authorization: Bearer (\S+)\s+DynaKV-Nodes: (.*\S)`).
		FindStringSubmatch(string(text))
	authority = x509.NewCertPool()
	if found == nil || !authority.AppendCertsFromPEM(text) {
		return "", nil, nil, fmt.Errorf("%s was not made by `dynakv token`", path)
	}
	return found[1], strings.Split(found[2], ", "), authority, nil
}

func (c *Client) currentToken() string {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.newToken != "" {
		return c.newToken
	}
	return c.Token
}

// reloadToken reads the access file again and returns the token. A missing or damaged file changes nothing.
func (c *Client) reloadToken() string {
	if c.accessFile != "" && c.Token == c.firstToken {
		if token, _, _, err := readAccessFile(c.accessFile); err == nil {
			c.mutex.Lock()
			c.newToken = token
			c.mutex.Unlock()
		}
	}
	return c.currentToken()
}
