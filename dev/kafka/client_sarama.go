// SPDX-License-Identifier: Apache-2.0

// The Sarama driver of dev/kafka-clients. README.md in this directory describes the commands.
package main

import (
	"bufio"
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/Shopify/sarama"
	"github.com/xdg-go/scram"
)

func main() {
	sarama.Logger = log.Default()
	command, topic, rest := os.Args[2], os.Args[3], os.Args[4:]
	client := must(sarama.NewClient(strings.Split(os.Args[1], ","), configure(rest)))
	defer client.Close()
	switch command {
	case "write":
		write(client, topic, number(rest[0]), number(rest[1]), number(rest[2]))
	case "read":
		read(client, topic, rest[0], number(rest[1]))
	case "join":
		join(client, topic, rest[0])
	default:
		log.Fatalf("%s is none of write, read, join", command)
	}
}

// configure translates librdkafka's names and values to Sarama's configuration.
func configure(words []string) *sarama.Config {
	config := sarama.NewConfig()
	// Old releases default to requests that Kafka 4 has removed: those of Kafka 0.8.2, and version 1 of OffsetCommit unless
	// a retention is set.
	if !config.Version.IsAtLeast(sarama.V2_1_0_0) {
		config.Version = sarama.V2_1_0_0
		config.Consumer.Offsets.Retention = 7 * 24 * time.Hour
	}
	config.Producer.Return.Successes = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	for _, word := range words {
		switch name, value, _ := strings.Cut(word, "="); name {
		case "acks":
			config.Producer.RequiredAcks = map[string]sarama.RequiredAcks{"0": 0, "1": 1, "all": -1}[value]
		case "compression.type":
			codecs := map[string]sarama.CompressionCodec{"gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4}
			config.Producer.Compression = codecs[value]
		case "linger.ms":
			config.Producer.Flush.Frequency = time.Duration(number(value)) * time.Millisecond
		case "retries":
			config.Producer.Retry.Max = int(number(value))
		case "enable.idempotence":
			config.Producer.Idempotent = true
			config.Net.MaxOpenRequests = 1
		case "isolation.level":
			config.Consumer.IsolationLevel = map[string]sarama.IsolationLevel{"read_committed": sarama.ReadCommitted}[value]
		case "ssl.ca.location":
			config.Net.TLS.Enable = true
			config.Net.TLS.Config = &tls.Config{RootCAs: x509.NewCertPool()}
			config.Net.TLS.Config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(value)))
		case "sasl.mechanism":
			config.Net.SASL.Enable = true
			config.Net.SASL.Mechanism = sarama.SASLMechanism(value)
			hash := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": sha256.New, "SCRAM-SHA-512": sha512.New}[value]
			config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{hash: hash} }
		case "sasl.username":
			config.Net.SASL.User = value
		case "sasl.password":
			config.Net.SASL.Password = value
		}
	}
	return config
}

// scramClient connects Sarama, which has no SCRAM of its own, to a library that has.
type scramClient struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (s *scramClient) Begin(user, password, authorizationID string) error {
	s.ClientConversation = must(s.hash.NewClient(user, password, authorizationID)).NewConversation()
	return nil
}

func write(client sarama.Client, topic string, first, count, perSecond int64) {
	producer := must(sarama.NewAsyncProducerFromClient(client))
	var inFlight sync.WaitGroup
	go func() {
		for {
			select {
			case <-producer.Successes():
				inFlight.Done()
			case failure := <-producer.Errors():
				log.Fatal(failure)
			}
		}
	}()
	began := time.Now()
	for i := first; i < first+count; i++ {
		if fmt.Sprint(i) == os.Getenv("PAUSE_BEFORE") {
			inFlight.Wait()
			fmt.Println("paused")
			bufio.NewScanner(os.Stdin).Scan()
		}
		time.Sleep(time.Until(began.Add(time.Duration(i-first) * time.Second / time.Duration(perSecond))))
		headers := []sarama.RecordHeader{{Key: []byte("from"), Value: []byte("matrix")}}
		record := &sarama.ProducerMessage{Topic: topic, Headers: headers}
		if i%10 != 3 {
			record.Key = sarama.StringEncoder(fmt.Sprint("k", i))
		}
		if i%10 != 7 {
			record.Value = sarama.StringEncoder(fmt.Sprint("v", i))
		}
		inFlight.Add(1)
		producer.Input() <- record
	}
	inFlight.Wait()
}

func read(client sarama.Client, topic, by string, start int64) {
	consumer := must(sarama.NewConsumerFromClient(client))
	for _, partition := range must(client.Partitions(topic)) {
		offset, end := start, must(client.GetOffset(topic, partition, sarama.OffsetNewest))
		if by == "time" {
			offset = must(client.GetOffset(topic, partition, start))
		}
		if offset < 0 || offset >= end {
			continue
		}
		for record := range must(consumer.ConsumePartition(topic, partition, offset)).Messages() {
			show(record)
			if record.Offset == end-1 {
				break
			}
		}
	}
}

func join(client sarama.Client, topic, name string) {
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	group := must(sarama.NewConsumerGroupFromClient(name, client))
	defer group.Close()
	for running.Err() == nil {
		if err := group.Consume(running, []string{topic}, member{}); err != nil {
			log.Print(err)
			time.Sleep(200 * time.Millisecond)
		}
	}
}

type member struct{}

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		show(record)
		session.MarkMessage(record, "")
	}
	return nil
}

func show(record *sarama.ConsumerMessage) {
	var headers []string
	for _, header := range record.Headers {
		headers = append(headers, text(header.Key)+"="+text(header.Value))
	}
	fmt.Println(record.Partition, record.Offset, text(record.Key), text(record.Value), strings.Join(headers, ","))
}

func text(bytes []byte) string {
	if bytes == nil {
		return "NULL"
	}
	return string(bytes)
}

func number(word string) int64 {
	return must(strconv.ParseInt(word, 10, 64))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
