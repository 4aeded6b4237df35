package webhook

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"net/url"
	"strings"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"weir/topology/spelling"
)

// The schemes of a mail server's URL.
const (
	schemeSTARTTLS = "smtp"
	schemeTLS      = "smtps"
	schemeInsecure = "smtp+insecure"
)

var smtpPorts = map[string]string{schemeSTARTTLS: "587", schemeTLS: "465", schemeInsecure: "25"}

const smtpOK = 250

// reply is a mail server's response to one email.
type reply struct {
	text      string
	meaning   meaning
	isPartial bool // it was accepted, but not for all recipients
}

// password returns the content of password_file, or "" if there is none.
func (r Receiver) password() (string, error) {
	if r.PasswordFile == "" {
		return "", nil
	}
	text, err := readSmall(r.PasswordFile)
	if err != nil {
		return "", fmt.Errorf("password_file: %w", err)
	}
	return strings.TrimRight(text, "\r\n"), nil
}

// mail sends an event as one email, on a connection of its own that closes when ctx ends.
func (p *poster) mail(ctx context.Context, e *envelope) Answer {
	n := e.notice(p.publicURL)
	if e.alert != nil && e.alert.Rule == sampleRule { // people shouldn't take a test for fraud
		n = notice{Title: n.Title, Parts: []part{{Text: e.alert.Reason}}}
	}
	m, err := p.receiver.emailOf(e.id, n)
	if err != nil {
		return Answer{Err: err}
	}
	session, err := p.receiver.dial(ctx)
	a := failure(err, again) // a wrong password is likely to be corrected
	if err == nil {
		a = submit(session, m)
		_ = session.Quit() // the reply to the message has decided
	}
	if a.Err != nil {
		a.Err = p.withoutAddress(cmp.Or(ctx.Err(), a.Err))
	}
	return a
}

// dial connects to the mail server, encrypts the connection and logs in.
func (r Receiver) dial(ctx context.Context) (*smtp.Client, error) {
	u, err := r.target()
	if err != nil {
		return nil, err
	}
	secure, err := r.TLS.Config()
	if err != nil {
		return nil, err
	}
	secure.ServerName = cmp.Or(secure.ServerName, u.Hostname())
	connect := func(context.Context, string, string) (net.Conn, error) {
		address := net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), smtpPorts[u.Scheme]))
		conn, err := r.dialer().DialContext(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { conn.Close() }) // the library's deadlines are for single commands
		if u.Scheme == schemeTLS {
			return tls.Client(conn, secure), nil
		}
		return conn, nil
	}
	options, err := r.login(u)
	if err != nil {
		return nil, err
	}
	policy := mail.NoTLS
	if u.Scheme == schemeSTARTTLS {
		policy = mail.TLSMandatory
	}
	client, err := mail.NewClient(u.Hostname(), append(options, mail.WithDialContextFunc(connect),
		mail.WithTLSPolicy(policy), mail.WithTLSConfig(secure), mail.WithTimeout(2*r.Timeout))...)
	if err != nil {
		return nil, err
	}
	session, err := client.DialToSMTPClientWithContext(ctx)
	if err != nil && strings.Contains(err.Error(), "does not support STARTTLS") {
		err = errors.New("the mail server offers no STARTTLS; use smtps://, or smtp+insecure:// to send unencrypted")
	}
	return session, err
}

// login returns the options that log in as the URL's user, if it has one.
func (r Receiver) login(u *url.URL) ([]mail.Option, error) {
	inFile, err := r.password()
	if err != nil || u.User.Username() == "" {
		return nil, err
	}
	inURL, _ := u.User.Password()
	return []mail.Option{mail.WithUsername(u.User.Username()), mail.WithPassword(cmp.Or(inFile, inURL)),
		mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin)}, nil
}

// submit sends a message. Unlike the library's Send, it goes on if a recipient is refused for good, so that one
// colleague who has left doesn't stop everybody's notifications.
func submit(session *smtp.Client, m *mail.Msg) Answer {
	from, err := m.GetSender(false)
	if err == nil {
		err = session.Mail(from)
	}
	if err != nil {
		return failure(err, again)
	}
	recipients, _ := m.GetRecipients() // emailOf has set them
	var refusals []string
	for _, to := range recipients {
		if err := session.Rcpt(to); err != nil {
			err = fmt.Errorf("recipient %s: %w", to, err)
			a := failure(err, refused)
			// If all are refused, the settings are wrong, as with a relay that needs a login.
			if refusals = append(refusals, a.String()); !a.Refused() || len(refusals) == len(recipients) {
				return failure(err, again)
			}
		}
	}
	body, err := session.Data()
	if err == nil {
		_, err = m.WriteTo(body)
	}
	if err == nil {
		err = body.Close()
	}
	if err != nil {
		return failure(err, refused)
	}
	text := strings.Join(append([]string{"the mail server accepted the email"}, refusals...), "; refused ")
	return Answer{Status: smtpOK, reply: &reply{text, taken, len(refusals) > 0}}
}

// failure turns an error into an answer. A permanent SMTP error gets the given meaning, and all others are retried.
func failure(err error, ifPermanent meaning) Answer {
	response, ok := errors.AsType[*textproto.Error](err)
	if !ok {
		return Answer{Err: err}
	}
	r := &reply{text: spelling.Shorten(strings.Join(strings.Fields(err.Error()), " "), maxDetail), meaning: again}
	if response.Code >= 500 {
		r.meaning = ifPermanent
	}
	return Answer{Status: response.Code, reply: r}
}
