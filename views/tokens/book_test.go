package tokens

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"weir/topology/access"
	"weir/topology/broker"
	"weir/topology/client"
)

func TestAReloadDropsLostTokensButKeepsLostRevocations(t *testing.T) {
	running, err := broker.Start(broker.Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer running.Close()
	spec := client.TopicSpec{Name: "tokens", Partitions: 1, Cleanup: client.Compact}
	b := Open(client.Config{Brokers: []string{running.Addr()}}, spec, slog.New(slog.DiscardHandler))
	signedIn := time.Now()
	b.People.PutEnding(access.Ending{Of: "session", At: signedIn, Until: signedIn.Add(time.Hour)})

	lost, secret, err := access.NewToken("bot", access.Viewer, "ann", time.Time{}, signedIn)
	b.Put(lost)

	if err := errors.Join(err, b.topic.Create(t.Context()), b.Load(t.Context())); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Identify(secret, signedIn); !errors.Is(err, access.ErrToken) {
		t.Errorf("the lost token is checked with %v, want it to be invalid", err)
	}
	if err := b.People.Check("ann", "session", signedIn); !errors.Is(err, access.ErrSignedOut) {
		t.Errorf("the session is checked with %v, want it to stay signed out", err)
	}
}
