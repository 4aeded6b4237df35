package broker

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// User is the name with which clients log in to a broker that has a password.
const User = "weir-up"

const (
	loginTimeout    = 10 * time.Second // from connecting to the end of the login
	maxLoginRequest = 4 << 10
)

var errNoLogin = errors.New("the client didn't log in; give it SASL with SCRAM-SHA-256, the user " + User +
	" and the password that weir up names at its start")

// login is the state of a connection that has yet to prove the password. kfake's own SASL would apply to this process's
// clients too, and would store the credentials with the data, so the gate handles logins itself.
type login struct {
	deadline     time.Time
	conversation *conversation // nil before the handshake
}

// offerEveryHandshake lists version 0 of the handshake, as Kafka does. librdkafka uses version 1, but takes a broker
// without version 0 for one that has no SASL.
func offerEveryHandshake(resp *kmsg.ApiVersionsResponse) {
	for i, key := range resp.ApiKeys {
		if key.ApiKey == kmsg.SASLHandshake.Int16() {
			resp.ApiKeys[i].MinVersion = 0
		}
	}
}

// answerLogin responds to a request of a client that hasn't logged in. An error closes the connection.
func (c *guarded) answerLogin(req kmsg.Request, header []byte) error {
	resp, failure := c.stepLogin(req)
	if resp == nil {
		return failure
	}

	correlationID := header[8:12]
	frame := append(make([]byte, 4), correlationID...)
	if resp.IsFlexible() {
		frame = kbin.AppendUvarint(frame, 0) // the header has no tags
	}
	if err := c.SetWriteDeadline(time.Now().Add(loginTimeout)); err != nil {
		return err
	}
	_, err := c.Conn.Write(withSize(resp.AppendTo(frame)))
	return errors.Join(failure, err)
}

// stepLogin advances the login by one request. After a failure, the response says why, if the request allows that.
func (c *guarded) stepLogin(req kmsg.Request) (kmsg.Response, error) {
	switch req := req.(type) {
	case *kmsg.SASLHandshakeRequest:
		resp := req.ResponseKind().(*kmsg.SASLHandshakeResponse)
		resp.SupportedMechanisms = slices.Sorted(maps.Keys(mechanisms))
		verifier := c.gate.logins[req.Mechanism]
		if verifier == nil || req.Version == 0 { // after version 0, a client would send its messages without headers
			resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
			return resp, fmt.Errorf("unsupported login %.40q; use SCRAM-SHA-256 or SCRAM-SHA-512", req.Mechanism)
		}
		c.login.conversation = &conversation{verifier: verifier}
		return resp, nil

	case *kmsg.SASLAuthenticateRequest:
		if c.login.conversation == nil {
			return nil, errNoLogin
		}
		resp := req.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		reply, isProven, err := c.login.conversation.step(string(req.SASLAuthBytes))
		if err != nil {
			resp.ErrorCode, resp.ErrorMessage = kerr.SaslAuthenticationFailed.Code, new(err.Error())
			return resp, err
		}
		resp.SASLAuthBytes = []byte(reply)
		if isProven {
			c.login = nil
		}
		return resp, nil
	}
	return nil, errNoLogin
}
