package remote

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"
)

// minSecret is the length of the shortest secret. Anyone who can connect sees the public key, and can test guesses
// against it offline.
const minSecret = 32

var errOtherSecret = errors.New("the other side has a different remote_tables.secret_file")

// TLS returns settings for both ends of a connection. Each end proves that it knows the first of its secrets, and
// accepts a peer that knows any of them, so that secrets can be rotated. The secrets are never sent.
func TLS(secrets []string) (*tls.Config, error) {
	if len(secrets) == 0 {
		return nil, errors.New("there is no secret")
	}
	var keys []ed25519.PrivateKey
	for _, secret := range secrets {
		if len(secret) < minSecret {
			return nil, fmt.Errorf("a secret has %d characters, but needs at least %d; create one with "+
				"`openssl rand -hex 32`", len(secret), minSecret)
		}
		seed, err := hkdf.Key(sha256.New, []byte(secret), nil, "weir remote tables", ed25519.SeedSize)
		if err != nil {
			return nil, err
		}
		keys = append(keys, ed25519.NewKeyFromSeed(seed))
	}
	template := &x509.Certificate{NotAfter: time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, keys[0].Public(), keys[0])
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		NextProtos:   []string{"h2"},
		Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: keys[0]}},
		// There are no names or authorities to check. The handshake proves that the peer has the private key of its
		// certificate, and VerifyConnection that the key comes from a secret.
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			isPeer := func(key ed25519.PrivateKey) bool {
				return key.Public().(ed25519.PublicKey).Equal(state.PeerCertificates[0].PublicKey)
			}
			if len(state.PeerCertificates) == 0 || !slices.ContainsFunc(keys, isPeer) {
				return errOtherSecret
			}
			return nil
		},
	}, nil
}
