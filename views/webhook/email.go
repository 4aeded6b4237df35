package webhook

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	html "html/template"
	netmail "net/mail"
	"strings"
	text "text/template"

	"github.com/wneessen/go-mail"

	"weir/topology/spelling"
)

const (
	maxRecipients = 50
	maxSubject    = 200 // bytes
)

var textMail = text.Must(text.New("").Parse(`{{.Title}}
{{range .Parts}}
{{with .Heading}}== {{.}} ==
{{end}}{{with .Text}}{{.}}
{{end}}{{range .Fields}}{{.Name}}: {{.Value}}
{{end}}{{range .Items}}- {{.}}
{{end}}{{end}}
{{with .Link}}Open in weir: {{.}}
{{end}}{{.Foot}}
`))

// Mail programs ignore style sheets. The template sets no text colors, so that their dark themes work.
var htmlMail = html.Must(html.New("").Parse(`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"></head>
<body style="font:15px/1.5 system-ui,sans-serif"><div style="max-width:560px;padding:8px;overflow-wrap:anywhere">
<h1 style="font-size:20px;line-height:1.3">{{.Title}}</h1>
{{range .Parts}}
{{- with .Heading}}<h2 style="font-size:16px;margin:24px 0 8px;border-bottom:1px solid #ccc">{{.}}</h2>{{end}}
{{- with .Text}}<p>{{.}}</p>{{end}}
{{- with .Fields}}<table style="border-collapse:collapse">{{range .}}
<tr><th style="text-align:left;vertical-align:top;font-weight:400;padding:2px 24px 2px 0">{{.Name}}</th>
<td><b>{{.Value}}</b></td></tr>{{end}}</table>{{end}}
{{- with .Items}}<ul style="padding-left:20px">{{range .}}<li>{{.}}</li>{{end}}</ul>{{end}}
{{end}}
{{- with .Link}}<p style="margin-top:24px"><a href="{{.}}">Open in weir</a></p>{{end}}
<p style="font-size:12px">{{.Foot}}</p>
</div></body></html>
`))

// emailOf returns a notice as an email with a text and an HTML part. Its Message-ID depends only on the receiver and
// the event, so mail programs can hide a repeated delivery.
func (r Receiver) emailOf(eventID string, n notice) (*mail.Msg, error) {
	from, err := netmail.ParseAddress(r.From)
	if err != nil {
		return nil, fmt.Errorf("from: %w", err)
	}
	m := mail.NewMsg(mail.WithNoDefaultUserAgent())
	m.Subject(spelling.Shorten(strings.Join(strings.Fields(cmp.Or(n.Subject, n.Title)), " "), maxSubject))
	hash := sha256.Sum256([]byte(r.Name + " " + eventID))
	m.SetMessageIDWithValue(fmt.Sprintf("%x%s", hash[:16], from.Address[strings.LastIndex(from.Address, "@"):]))
	m.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no out-of-office replies
	return m, errors.Join(m.From(r.From), m.To(r.To...), m.SetBodyTextTemplate(textMail, n),
		m.AddAlternativeHTMLTemplate(htmlMail, n))
}

// emailMistakes returns what is wrong with the settings that only email has, or that it lacks.
func (r Receiver) emailMistakes() (errs []error) {
	if r.Format != Email {
		if r.From != "" || len(r.To) > 0 || r.PasswordFile != "" {
			errs = append(errs, errors.New("from, to and password_file require format email"))
		}
		return errs
	}
	check := func(setting, address string) {
		if _, err := netmail.ParseAddress(address); err != nil {
			errs = append(errs, fmt.Errorf("%s: %.100q is not an email address (example: ops@example.com)", setting, address))
		}
	}
	check("from", r.From)
	for _, to := range r.To {
		check("to", to)
	}
	if len(r.To) == 0 || len(r.To) > maxRecipients {
		errs = append(errs, fmt.Errorf("to: list 1 to %d email addresses", maxRecipients))
	}
	if len(r.Secret) > 0 || r.SecretFile != "" || r.HeaderFile != "" {
		errs = append(errs, errors.New("secret, secret_file and header_file don't apply to email; use password_file"))
	}
	if u, err := r.address(r.URL); err == nil && r.PasswordFile != "" && u.User.Username() == "" {
		errs = append(errs, errors.New("password_file: the url needs a user (example: smtp://USER@mail.example.com)"))
	}
	return errs
}
