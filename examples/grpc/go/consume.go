// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	varvev1 "varve/v1"
)

// consume prints the records of a topic as a member of a consumer group, until Ctrl-C.
func consume(ctx context.Context, varve varvev1.PubSubServiceClient, topic, group string) {
	for {
		switch err := readStream(ctx, varve, topic, group); status.Code(err) {
		case codes.Unavailable, codes.ResourceExhausted:
			log.Print("reopening the stream after ", err)
			time.Sleep(time.Second)
		default:
			log.Fatal(err)
		}
	}
}

func readStream(ctx context.Context, varve varvev1.PubSubServiceClient, topic, group string) error {
	stream, err := varve.Consume(ctx)
	if err != nil {
		return err
	}
	// If Send fails, the next Recv returns the stream's status.
	_ = stream.Send(&varvev1.ConsumeRequest{Group: group, Topics: []string{topic}})
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		for _, record := range response.Records {
			fmt.Printf("%d:%d %s %s\n", response.Partition, record.Offset, record.Key, record.Value)
		}
		if len(response.Records) > 0 {
			_ = stream.Send(&varvev1.ConsumeRequest{Ack: response.Ack})
		}
	}
}
