// SPDX-License-Identifier: Apache-2.0

// Does in Go what driver.py describes.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"varve/client"
	pb "varve/v1"
)

func handle(record *pb.StoredRecord) error {
	fmt.Printf("%s\n", record.Value)
	seconds, err := strconv.ParseFloat(string(record.Value), 64)
	time.Sleep(time.Duration(seconds * float64(time.Second)))
	return err
}

func publish(ctx context.Context, publisher *client.Publisher) error {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<30)
	for lines.Scan() {
		var records []*pb.Record
		for _, value := range strings.Fields(lines.Text()) {
			records = append(records, &pb.Record{Value: []byte(value)})
		}
		results, err := publisher.Publish(ctx, records...)
		if err != nil {
			return err
		}
		for i, result := range results {
			fmt.Printf("%d:%d  %s\n", result.Partition, result.Offset, records[i].Value)
		}
	}
	return lines.Err()
}

func main() {
	ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	var err error
	switch topic := os.Args[2]; os.Args[1] {
	case "publish":
		err = publish(ctx, client.NewPublisher(topic))
	case "consume":
		request := &pb.ConsumeRequest{Group: os.Args[3], Topics: []string{topic}}
		err = client.Consume(ctx, request, func(record *pb.StoredRecord, _ string, _ int32) error { return handle(record) })
	case "work":
		err = client.Work(ctx, os.Args[3], topic, func(job *pb.ReceivedRecord) error { return handle(job.Record) })
	}
	if err != nil {
		log.Fatal(err)
	}
}
