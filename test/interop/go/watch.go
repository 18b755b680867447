package main

import "time"

// addWatchers tests how a service keeps its token alive: the client's watcher renews it for as long as possible.
func addWatchers() {
	add("go: LifetimeWatcher renews a token", func() {
		made := child(TokenCreateRequest{TTL: "5s"})
		watcher := must(connect(made.Auth.ClientToken).NewLifetimeWatcher(&LifetimeWatcherInput{Secret: made}))
		go watcher.Start()
		defer watcher.Stop()
		// The first renewal is immediate, and the second comes after two thirds of the TTL.
		for n := 0; n < 2; n++ {
			select {
			case renewal := <-watcher.RenewCh():
				same(renewal.Secret.Auth.LeaseDuration, 5)
			case err := <-watcher.DoneCh():
				isTrue(false, "the watcher stopped: "+text(err))
			case <-time.After(20 * time.Second):
				isTrue(false, "nothing was renewed")
			}
		}
		must(lookupSelf(made.Auth.ClientToken))
	})
	add("go: LifetimeWatcher stops at the max TTL", func() {
		made := child(TokenCreateRequest{TTL: "3s", ExplicitMaxTTL: "3s"})
		watcher := must(connect(made.Auth.ClientToken).NewLifetimeWatcher(&LifetimeWatcherInput{Secret: made}))
		go watcher.Start()
		defer watcher.Stop()
		for {
			select {
			case <-watcher.RenewCh():
			case <-watcher.DoneCh():
				return
			case <-time.After(20 * time.Second):
				isTrue(false, "the watcher did not stop")
			}
		}
	})
}

func text(err error) string {
	if err == nil {
		return "without an error"
	}
	return err.Error()
}
