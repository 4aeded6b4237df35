package engine

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestHurryInterruptsRestsOnceAndExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h Hurry
		for range 2 {
			before, stopBefore := h.interruptible(t.Context())
			h.Ask()
			during, stopDuring := h.interruptible(t.Context())
			h.Ask()
			synctest.Wait()
			if before.Err() == nil || during.Err() != nil || !h.lasts(time.Now()) {
				t.Errorf("rest before: %v, rest during: %v, lasts: %v", before.Err(), during.Err(), h.lasts(time.Now()))
			}
			stopBefore()
			stopDuring()
			if time.Sleep(hurryFor); h.lasts(time.Now()) {
				t.Error("the hurry doesn't expire")
			}
		}
	})
}
