package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"weir/cmd/weir/internal/pipeline"
	"weir/configs"
	"weir/topology"
	"weir/topology/assessment"
	"weir/topology/retry"
	answers "weir/views/checkout"
	"weir/views/demo"
	"weir/views/imports"
)

// demoIdle keeps the demo's quiet topics from holding event time back. One producer writes them all, in order.
const demoIdle = 3 * time.Second

// openDemo opens the data folder's demo shop, if it has one. A new folder gets one unless a setting disables it.
func (a *app) openDemo(now time.Time) (err error) {
	if a.demo, err = demo.Open(a.DataDir); err != nil {
		return err
	}
	source, other := a.givenSetting(isOwnSource), a.givenSetting(disablesDemo)
	if a.demo == nil {
		if _, err := os.Stat(a.BrokerDir()); !errors.Is(err, fs.ErrNotExist) {
			return err // an existing folder without a demo shop
		}
		if source != "" || other != "" || imports.IsPrepared(a.DataDir) {
			return nil
		}
		if a.demo, err = demo.Create(a.DataDir, now); err != nil {
			return err
		}
	}
	// Earlier versions advised users to connect their shop in the demo's folder, so those folders still start.
	if source != "" && !a.demo.IsLegacy() {
		return fmt.Errorf("%s: %s: %s has the demo shop's data, which must not mix with yours; "+
			"use a new folder, such as weir up --data my-shop", a.Origin(source), source, a.DataDir)
	}
	if a.demo.Stopped = source != "" || other != ""; a.demo.Stopped {
		a.log.Warn("data folder has demo data; use a new --data folder for your own shop", "data", a.DataDir)
	} else if a.demo.HasAccounts() && a.Topics.Accounts == "" {
		a.Topics.Accounts = topology.Accounts
	}
	if a.demo.IsLegacy() {
		return nil
	}
	isBusy := a.demo.OrdersSince() != 0
	if a.runsDemo() && !isBusy && !a.isGiven("watermark.idle") {
		a.Watermark.Idle = demoIdle
	}
	if a.runsDemo() && isBusy && !a.isGiven("orders.retention") {
		a.Orders.Retention = demo.Retention
	}
	if a.runsDemo() && isBusy && !a.isGiven("facts.retention") {
		a.Facts.Retention = demo.Retention
	}
	if a.Shop.Rate == nil && (a.Shop.Currency == "" || a.Shop.Currency == demo.BaseCurrency) {
		a.Shop.Currency, a.Shop.Rate = demo.BaseCurrency, demo.Rate
	}
	return nil
}

func (a *app) runsDemo() bool { return a.demo != nil && !a.demo.Stopped }

// givenSetting returns the first matching setting that the user has set, or "".
func (a *app) givenSetting(matches func(path string) bool) string {
	for _, k := range configs.Keys() {
		if matches(k.Path) && a.isGiven(k.Path) {
			return k.Path
		}
	}
	return ""
}

// isOwnSource reports whether a setting configures a real shop's events.
func isOwnSource(path string) bool {
	return path == "preset" || path == "sources" || strings.HasPrefix(path, "providers.")
}

// disablesDemo reports whether a setting configures the generator or alert receivers. Receivers count because demo
// alerts must not page anyone.
func disablesDemo(path string) bool {
	return path == "up.generate" || path == "webhooks" || strings.HasPrefix(path, "generate.")
}

// Soft limits of the heap while the demo loads its history, and afterwards. With the lower one, loading would take half
// as long again.
const demoLoadMemory, demoMemory = 320 << 20, 190 << 20

// runDemo runs the demo shop until ctx is cancelled.
func (a *app) runDemo(ctx context.Context) error {
	limitHeap := func(limit int64) {
		if os.Getenv("GOMEMLIMIT") == "" {
			debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), limit))
		}
	}
	if a.demo.IsLegacy() || a.demo.OrdersSince() != 0 { // earlier shops have little to load
		limitHeap(demoMemory)
	}
	limitHeap(demoLoadMemory)
	for a.server.Load() == nil {
		if !retry.Pause(ctx, 10*time.Millisecond) {
			return nil
		}
	}
	server := a.server.Load()
	sink, err := a.newKafkaSink(ctx)
	if err != nil {
		return err
	}
	sink.isHistory = true // after a break, the demo sends what it has missed
	out := demo.Output{Event: sink.send, Flush: sink.flush, Metrics: a.metrics.Current().Load(),
		Zone: a.OrderSettings().Zone, IsBlocked: a.isBlocked, IsHeld: holdChecker(server),
		DecideCases: server.DecideCases, Await: func(ctx context.Context, reached func(time.Time)) {
			server.AwaitEvents(ctx, reached)
			limitHeap(demoMemory)
		}}
	disconnect, err := out.ConnectRows(ctx, a.Kafka, a.Names())
	if err != nil {
		return firstOf(err, sink.close())
	}
	defer disconnect()
	return firstOf(a.demo.Run(ctx, out), sink.close())
}

// holdChecker returns a function that reports whether one of the demo shop's orders is held. After a start, it waits up
// to a minute for the tables, or the orders that were held before would ship. Without a verdict, the shop ships.
func holdChecker(server *pipeline.Server) func(context.Context, string) bool {
	waitUntil := time.Now().Add(time.Minute)
	return func(ctx context.Context, id string) bool {
		for {
			if isHeld, err := server.IsHeld(id); err == nil {
				return isHeld
			}
			if time.Now().After(waitUntil) || !retry.Pause(ctx, 100*time.Millisecond) {
				return false
			}
		}
	}
}

// isBlocked asks about one of the demo shop's payments. Without an answer, the shop takes the payment.
func (a *app) isBlocked(ctx context.Context, key string, body []byte) bool {
	service := a.checkout.Load()
	if service == nil {
		return false
	}
	answer, err := service.Ask(ctx, answers.Request{Body: body, By: "demo-shop", Key: key})
	if err != nil && ctx.Err() == nil {
		a.log.Warn("demo checkout got no answer; taking the payment", "error", err)
	}
	return err == nil && answer.Action == assessment.Block
}
