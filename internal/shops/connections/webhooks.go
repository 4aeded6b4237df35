package connections

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/internal/shops/settings"
	"weir/topology/spelling"
)

// removeTimeout limits all requests that delete a connection's webhooks, for which somebody is waiting.
const removeTimeout = 20 * time.Second

// subscription returns the webhooks that a connection should have.
func (s *Service) subscription(c settings.Connection) Subscription {
	want := Subscription{Path: "/v1/intake/" + c.Provider, Secret: c.WebhookSecret, Since: s.Settings.StoreOf(c).Since}
	if s.PublicURL != "" && c.ManagesWebhooks {
		want.URL, want.MayChange = s.PublicURL+want.Path, true
	}
	c.NoteWebhookURL(want.URL)
	want.Made = c.WebhookURLs
	return want
}

// noteWebhookURL stores the address of a connection's webhooks, so that they are still found after it has changed.
func (s *Service) noteWebhookURL(ctx context.Context, c settings.Connection) {
	address := s.subscription(c).URL
	if address == "" || slices.Contains(c.WebhookURLs, address) {
		return
	}
	err := s.Settings.ChangeConnection(ctx, "weir", c.ID, func(c *settings.Connection) { c.NoteWebhookURL(address) })
	if err != nil && ctx.Err() == nil {
		s.Logger.Warn("cannot store the address of the webhooks", "connection", c.ID, "error", err)
	}
}

// removeWebhooks deletes the webhooks that weir has created with a connection's key, and says what is left. Call it
// once that connection is gone, or its poller would create them again. It reports whether it has tried.
func (s *Service) removeWebhooks(ctx context.Context, c settings.Connection) bool {
	if s.IsMuted || !c.ManagesWebhooks && c.WebhookSecret == "" { // a muted weir shares them with another
		return false
	}
	had := s.subscription(c)
	if s.PublicURL != "" {
		had.URL = s.PublicURL + had.Path
	}
	where := fmt.Sprintf("%s (%s)", s.provider(c.Provider).Title, c.Account.ID)
	switch others, err := s.unsubscribe(ctx, c, had); {
	case err != nil && (c.WebhookSecret != "" || c.Secret == ""): // without their secret, weir has never had any
		s.leave(ctx, c, fmt.Sprintf("Delete the webhooks in %s whose address ends with %s. weir couldn't: %v.",
			where, had.Path, err))
	case err == nil && others > 0:
		s.leave(ctx, c, fmt.Sprintf("%s still has %s whose address ends with %s. weir deletes only what it knows "+
			"to be its own, so delete any that you don't need.", where, spelling.Count(others, "webhook"), had.Path))
	}
	return true
}

func (s *Service) unsubscribe(ctx context.Context, c settings.Connection, had Subscription) (others int, err error) {
	if c.Secret == "" {
		return 0, errors.New(c.Problem)
	}
	login := Login{c.URL, c.Key, c.Secret}
	cl, err := s.client(c, login)
	if err != nil {
		return 0, err
	}
	defer cl.Close()
	// The key is gone after this request, so a caller that hangs up must not stop it.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()
	others, err = s.provider(c.Provider).NewReader(cl, login, s.Options).Unsubscribe(ctx, had)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("there was no answer within %v", removeTimeout)
	}
	return others, err
}

// leave reports what somebody has to do by hand, in the response and in the log.
func (s *Service) leave(ctx context.Context, c settings.Connection, toDo string) {
	NoteToDo(ctx, toDo)
	s.Logger.Warn("connection left work to do by hand", "connection", c.ID, "to_do", toDo)
}
