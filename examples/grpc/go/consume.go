// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"

	"varve/client"
	pb "varve/v1"
)

// consume prints the records of a topic as a member of a consumer group, until Ctrl-C.
func consume(ctx context.Context, topic, group string) error {
	request := &pb.ConsumeRequest{Group: group, Topics: []string{topic}}
	return client.Consume(ctx, request, func(record *pb.StoredRecord, _ string, partition int32) error {
		_, err := fmt.Printf("%d:%d %s %s\n", partition, record.Offset, record.Key, record.Value)
		return err
	})
}
