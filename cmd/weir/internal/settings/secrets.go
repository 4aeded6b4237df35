package settings

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"sync"
)

// sealed is a value that is encrypted with AES-GCM. JSON has it in base64.
type sealed []byte

// box returns the cipher for stored secrets. It asks for the key on first use, so a weir without secrets needs none.
type box func() (cipher.AEAD, error)

var errOtherKey = errors.New("its secret was saved with another key; enter it again, " +
	"and give all view servers the same access.secret_file")

func newBox(secret func() (string, error)) box {
	return sync.OnceValues(func() (cipher.AEAD, error) {
		if secret == nil {
			return nil, errors.New("only view servers read stored secrets")
		}
		text, err := secret()
		if err != nil {
			return nil, err
		}
		key, err := hkdf.Key(sha256.New, []byte(text), nil, "weir settings", 32)
		if err != nil {
			return nil, err
		}
		block, err := aes.NewCipher(key)
		if err != nil {
			return nil, err
		}
		return cipher.NewGCMWithRandomNonce(block)
	})
}

// seal encrypts a value for one entry of the book. It can't be opened as another entry's.
func (b box) seal(id string, value any) (sealed, error) {
	aead, err := b()
	if err != nil {
		return nil, err
	}
	plain, err := json.Marshal(value)
	return aead.Seal(nil, nil, plain, []byte(id)), err
}

func (b box) open(id string, s sealed, value any) error {
	aead, err := b()
	if err != nil {
		return err
	}
	plain, err := aead.Open(nil, nil, s, []byte(id))
	if err != nil {
		return errOtherKey
	}
	return json.Unmarshal(plain, value)
}
