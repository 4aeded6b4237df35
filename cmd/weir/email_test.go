package main

import (
	"fmt"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"weir/topology/access"
)

// mailbox is an SMTP server that keeps every email.
type mailbox struct {
	address string
	mu      sync.Mutex
	emails  []string
}

func newMailbox(t *testing.T) *mailbox {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m := &mailbox{address: listener.Addr().String()}
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return m, nil }))
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return m
}

func (m *mailbox) Reset()                               {}
func (m *mailbox) Logout() error                        { return nil }
func (m *mailbox) Mail(string, *smtp.MailOptions) error { return nil }
func (m *mailbox) Rcpt(string, *smtp.RcptOptions) error { return nil }

func (m *mailbox) Data(r io.Reader) error {
	text, err := io.ReadAll(quotedprintable.NewReader(r))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.emails = append(m.emails, string(text))
	return err
}

// has reports whether one email has all the texts.
func (m *mailbox) has(texts ...string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.emails, func(email string) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(email, text) })
	})
}

func TestAnOwnerGetsATestAnIncidentAndADigestByEmail(t *testing.T) {
	longForm(t)
	t.Parallel()
	box, admin := newMailbox(t), tokenOfRole(access.Admin)
	zone := fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12) // it is noon there, so yesterday's digest is due
	receiver := fmt.Sprintf("webhooks: [{name: owner, format: email, url: 'smtp+insecure://%s', from: weir@shop.example, "+
		"to: [ann@shop.example], events: [incidents, daily_digest]}]\n", box.address)
	r := weir(t, invocation{args: []string{"webhooks", "test", "owner", "--config", writeFile(t, "weir.yaml", receiver)}})
	if r.code != 0 || !strings.Contains(r.out, "accepted the email") || !box.has("Subject: [shop.example] Test alert") {
		t.Fatalf("the test: %+v", r)
	}

	up := startUp(t, receiver+"watermark: {idle: 1s}\nmonitors: {interval: 1s}\nshop: {name: Mugs, time_zone: "+zone+"}\n"+
		"access: {sign_in: true, tokens_file: "+secretFile(t, "ann admin "+admin)+"}", "--partitions", "1")
	var events []string
	for i, age := range []time.Duration{24 * time.Hour, 5 * time.Minute, 0} {
		events = append(events, fmt.Sprintf(`{"id":"c-%d","type":"order.created","order_id":"o-%[1]d","time":%d,
			"currency":"EUR","total":"12.50"}, {"id":"p-%[1]d","type":"payment.captured","order_id":"o-%[1]d",
			"time":%[2]d,"currency":"EUR","payment_id":"p-%[1]d","amount":"12.50"}`, i, time.Now().Add(-age).UnixMilli()))
	}
	up.request(admin, http.MethodPost, "/v1/events", "["+strings.Join(events, ",")+"]")
	const monitor = `{"yaml":"title: Orders <b>arrive</b>\nmetric: orders\nwhen: above\nlimit: 0\nfor: 15m\n%s"}`
	save := func(more string) {
		if got := up.request(admin, http.MethodPut, "/v1/monitors/any", fmt.Sprintf(monitor, more)); got.status >= 300 {
			t.Fatal(got)
		}
	}
	save("")
	up.wait("the incident's email", func() bool {
		return box.has("Subject: [Mugs] Orders <b>arrive", "Orders &lt;b&gt;arrive", "Reported: ")
	})
	save("paused: true")
	up.wait("the resolution", func() bool { return box.has("Subject: [Mugs] Resolved: Orders <b>arrive") })
	up.wait("the digest", func() bool { return box.has("Sales: €12.50", "Cases that need a decision: 0") })
}
