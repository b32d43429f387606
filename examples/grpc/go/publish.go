// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"

	"varve/client"
	pb "varve/v1"
)

// publish publishes each line of a file, with its number as the key.
func publish(ctx context.Context, topic, file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var records []*pb.Record
	for len(text) > 0 {
		var line []byte
		line, text, _ = bytes.Cut(text, []byte("\n"))
		records = append(records, &pb.Record{Key: []byte(fmt.Sprint(len(records) + 1)), Value: bytes.TrimSuffix(line, []byte("\r"))})
	}
	results, err := client.NewPublisher(topic).Publish(ctx, records...)
	if err == nil {
		fmt.Printf("published %d records\n", len(results))
	}
	return err
}
