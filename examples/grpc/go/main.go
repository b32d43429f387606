// SPDX-License-Identifier: Apache-2.0

// Runs one of the three examples. Ctrl-C or SIGTERM stops it gracefully, and a second signal at once.
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	log.SetFlags(0)
	examples := map[string]func(context.Context, string, string) error{"publish": publish, "consume": consume, "work": work}
	if len(os.Args) != 4 || examples[os.Args[1]] == nil {
		log.Fatal("usage: go run . publish TOPIC FILE | consume TOPIC GROUP | work TOPIC QUEUE")
	}
	ctx, restoreSignals := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	go func() { <-ctx.Done(); restoreSignals() }()
	if err := examples[os.Args[1]](ctx, os.Args[2], os.Args[3]); err != nil {
		log.Fatal(err)
	}
}
