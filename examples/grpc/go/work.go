// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"

	"varve/client"
	pb "varve/v1"
)

// work prints the jobs of a queue, and rejects empty ones, until Ctrl-C.
func work(ctx context.Context, topic, queue string) error {
	return client.Work(ctx, queue, topic, func(job *pb.ReceivedRecord) error {
		if len(job.Record.Value) == 0 {
			return fmt.Errorf("%w: the job is empty", client.ErrReject)
		}
		_, err := fmt.Printf("%d:%d %s %s\n", job.Partition, job.Record.Offset, job.Record.Key, job.Record.Value)
		return err
	})
}
