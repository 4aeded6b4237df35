package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"net"
	"strings"
	"time"

	"weir/internal/app/httpserver"
	"weir/views/api"
	"weir/views/audit"
	"weir/views/tokens"
)

// exposedWarning is shown when anyone on the network can use the view server.
const exposedWarning = "the view server is reachable from other machines without sign-in, " +
	"so anyone can read all data and change rules; set access.sign_in, or listen on 127.0.0.1"

// followTokens keeps the API tokens up to date and opens the audit log, if sign-in is required.
func (n *Node) followTokens(ctx context.Context) error {
	if !n.Access.On() {
		if n.IsExposed() {
			n.Logger.Warn(exposedWarning, "listen", n.Serve.Listen)
			n.Notices = append(n.Notices, exposedWarning)
		}
		return nil
	}
	log, err := audit.Open(n.Kafka, n.AuditTopic(), n.shared.Registry, n.Logger)
	if err != nil {
		return err
	}
	n.shared.Audit = log
	n.parts.start("audit log", log.Run)
	n.shared.Tokens = tokens.Open(n.Kafka, n.TokensTopic(), n.Logger)
	if err = n.shared.Tokens.Load(ctx); err != nil {
		n.Logger.Warn("cannot load API tokens yet; rejecting tokens until they are loaded", "error", err)
	}
	n.parts.start("API tokens", n.shared.Tokens.Run)
	if err == nil && n.Access.Issuer == "" && n.Access.TokensFile == "" && len(n.shared.Tokens.List()) == 0 {
		n.shared.Invitation = api.NewInvitation(time.Now())
		n.Logger.Warn("sign-in is required, but there is no API token yet; open the link for the first admin, " +
			"or create one with: weir tokens create NAME --role admin")
	}
	return nil
}

// Invite returns the lines with the link for the first admin, or "" if there is none. They are printed, not logged,
// because logs often have more readers.
func (n *Node) Invite(dashboard string) string {
	if n.shared.Invitation == nil {
		return ""
	}
	return "to become the first admin, open this link; it works once, for a day:\n  " +
		n.shared.Invitation.Link(cmp.Or(strings.TrimRight(n.Serve.PublicURL, "/"), dashboard)) + "\n"
}

// AdmitOwner returns an admin's token for the user who runs this process. It is stored nowhere, and only this process
// accepts it. Call it before the start.
func (n *Node) AdmitOwner() (token string) {
	token = rand.Text()
	n.shared.OwnTokens = []string{strings.Join(strings.Fields(n.Author("")), "-") + " admin " + token}
	return token
}

// addressOf returns the URL of the view server that listens on ln.
func (n *Node) addressOf(ln net.Listener) string {
	if n.certificate != nil {
		return "https://" + ln.Addr().String()
	}
	return "http://" + ln.Addr().String()
}

// openCertificate loads the view server's TLS certificate, if one is configured.
func (n *Node) openCertificate(context.Context) (err error) {
	n.certificate, err = httpserver.OpenCertificate("serve.tls_cert_file", n.Serve.TLSCertFile, n.Serve.TLSKeyFile,
		n.Logger)
	return err
}
