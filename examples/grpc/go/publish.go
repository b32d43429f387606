// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	varvev1 "varve/v1"
)

// publish publishes each line of a file, with its number as the key.
func publish(ctx context.Context, varve varvev1.PubSubServiceClient, topic, file string) {
	text, count := must(os.ReadFile(file)), 0
	call, cancel := context.WithTimeout(ctx, 2*time.Minute)
	token := must(varve.OpenPublisher(call, &varvev1.OpenPublisherRequest{Topic: topic})).Token
	cancel()
	for len(text) > 0 {
		var records []*varvev1.Record
		for len(text) > 0 && len(records) < 500 {
			var line []byte
			line, text, _ = bytes.Cut(text, []byte("\n"))
			count++
			records = append(records, &varvev1.Record{Key: []byte(fmt.Sprint(count)), Value: bytes.TrimSuffix(line, []byte("\r"))})
		}
		// gRPC repeats a failed call with the same token, so its records are stored once.
		call, cancel = context.WithTimeout(ctx, 2*time.Minute)
		response := must(varve.Publish(call, &varvev1.PublishRequest{Topic: topic, Token: token, Records: records}))
		cancel()
		for _, result := range response.Results {
			if result.Error != nil {
				log.Fatalf("%d records were refused: %s", response.Failed, result.Error.Message)
			}
		}
		token = response.Token
	}
	fmt.Printf("published %d records\n", count)
}
