// SPDX-License-Identifier: Apache-2.0

// Package client has a publisher, a consumer and a queue worker for Varve. Copy this file into your program, and adjust
// the import of the generated stubs.
//
// VARVE_ADDRESS lists the nodes or load balancers, separated by commas. VARVE_CA enables TLS, and VARVE_USER adds a
// login with VARVE_PASSWORD_FILE or VARVE_PASSWORD.
package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"math/rand"
	"os"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	pb "varve/v1"
)

const (
	connectTimeout      = 4 * time.Second
	callTimeout         = 10 * time.Second // Raise it if your network needs longer for one request.
	publishTimeout      = 2 * time.Minute  // A publisher retries a request this long. Consumers and workers retry until they are stopped.
	silenceTimeout      = 20 * time.Second // A node sends a response on each Consume stream at least every 15 s.
	ackInterval         = 500 * time.Millisecond
	requestBytes        = 1_000_000
	recordOverheadBytes = 100 // This also keeps a request within the limit of 10,000 records.
)

// ErrReject, returned or wrapped by a worker's handler, makes the job a dead letter without further deliveries.
var ErrReject = errors.New("rejected")

type login map[string]string

func (l login) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return l, nil
}
func (login) RequireTransportSecurity() bool { return true }

func dial(address string) (*grpc.ClientConn, error) {
	options := []grpc.DialOption{
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 10 * time.Second}), // A node permits a ping every 5 s.
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),                                     // The topic limits the size of a record.
	}
	// Old releases of gRPC lack the successors of WithInsecure and Dial: insecure.NewCredentials and NewClient.
	if os.Getenv("VARVE_CA") == "" {
		return grpc.Dial(address, append(options, grpc.WithInsecure())...)
	}
	tls, err := credentials.NewClientTLSFromFile(os.Getenv("VARVE_CA"), "")
	if err != nil {
		return nil, err
	}
	if user, password := os.Getenv("VARVE_USER"), os.Getenv("VARVE_PASSWORD"); user != "" {
		if file := os.Getenv("VARVE_PASSWORD_FILE"); file != "" {
			text, err := os.ReadFile(file)
			if err != nil {
				return nil, err
			}
			line, _, _ := strings.Cut(string(text), "\n")
			password = strings.TrimSuffix(line, "\r")
		}
		header := "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
		options = append(options, grpc.WithPerRPCCredentials(login{"authorization": header}))
	}
	return grpc.Dial(address, append(options, grpc.WithTransportCredentials(tls))...)
}

// A status without Varve's trailer comes from gRPC or a proxy. Of those, only an oversized message is final.
func isTemporary(err error, trailer metadata.MD) bool {
	code := status.Code(err)
	if len(trailer.Get("varve-error-bin")) == 0 {
		return code != codes.ResourceExhausted
	}
	return code == codes.Unavailable || code == codes.ResourceExhausted || code == codes.DeadlineExceeded
}

// pause waits, and returns false as soon as the context ends.
func pause(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// A connection to one address, which moves to the next address after a failure. One goroutine uses it at a time.
type connection struct {
	*grpc.ClientConn
	addresses []string
	random    *rand.Rand
}

func newConnection() *connection {
	addresses := strings.Fields(strings.ReplaceAll(os.Getenv("VARVE_ADDRESS"), ",", " "))
	if len(addresses) == 0 {
		addresses = []string{"localhost:7171"}
	}
	random := rand.New(rand.NewSource(time.Now().UnixNano()))
	random.Shuffle(len(addresses), func(i, j int) { addresses[i], addresses[j] = addresses[j], addresses[i] })
	return &connection{addresses: addresses, random: random}
}

// retry repeats an attempt until it succeeds, fails for good, or the context ends.
func (c *connection) retry(ctx context.Context, attempt func(trailer *metadata.MD) error) (err error) {
	for {
		var trailer metadata.MD
		if err = nil; c.ClientConn == nil {
			if c.ClientConn, err = dial(c.addresses[0]); err != nil {
				return err
			}
			// A frozen node still accepts connections, so check that this one answers.
			check, cancel := context.WithTimeout(context.Background(), connectTimeout)
			_, err = health.NewHealthClient(c.ClientConn).Check(check, &health.HealthCheckRequest{}, grpc.Trailer(&trailer))
			cancel()
		}
		if err == nil {
			if err = attempt(&trailer); err == nil {
				return nil
			}
		}
		problem := fmt.Errorf("%s: %w", c.addresses[0], err)
		c.close()
		c.addresses = append(c.addresses[1:], c.addresses[0])
		if !isTemporary(err, trailer) || !pause(ctx, time.Duration(200+c.random.Intn(600))*time.Millisecond) {
			return problem
		}
		log.Print("retrying after ", problem)
	}
}

// call retries a unary method. The end of the context does not cancel an attempt, whose response may hold a lock.
func (c *connection) call(ctx context.Context, method string, request, response proto.Message) error {
	return c.retry(ctx, func(trailer *metadata.MD) error {
		attempt, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		return c.Invoke(attempt, "/varve.v1."+method, request, response, grpc.Trailer(trailer))
	})
}

func (c *connection) close() {
	if c.ClientConn != nil {
		_ = c.Close()
	}
	c.ClientConn = nil
}

// A Publisher publishes to one topic. Goroutines can share it, and their calls take turns.
type Publisher struct {
	mutex      sync.Mutex
	connection *connection
	topic      string
	token      []byte
}

func NewPublisher(topic string) *Publisher {
	return &Publisher{connection: newConnection(), topic: topic}
}

// Publish stores each record once, and returns the partitions and offsets. After an error, some may be stored.
func (p *Publisher) Publish(ctx context.Context, records ...*pb.Record) (results []*pb.PublishResult, err error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for len(records) > 0 {
		count := 0
		for size := 0; count < len(records); count++ {
			if size += proto.Size(records[count]) + recordOverheadBytes; size > requestBytes && count > 0 {
				break
			}
		}
		stored, err := p.send(ctx, records[:count])
		if err != nil {
			return nil, err
		}
		results, records = append(results, stored...), records[count:]
	}
	return results, nil
}

func (p *Publisher) Close() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.connection.close()
}

func (p *Publisher) send(ctx context.Context, records []*pb.Record) ([]*pb.PublishResult, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	retries, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	opened, response := &pb.OpenPublisherResponse{Token: p.token}, &pb.PublishResponse{}
	p.token = nil // The token of a failed request must not serve other records.
	if opened.Token == nil {
		if err := p.connection.call(retries, "PubSubService/OpenPublisher", &pb.OpenPublisherRequest{Topic: p.topic}, opened); err != nil {
			return nil, err
		}
	}
	request := &pb.PublishRequest{Topic: p.topic, Token: opened.Token, Records: records}
	if err := p.connection.call(retries, "PubSubService/Publish", request, response); err != nil {
		return nil, err
	}
	p.token = response.Token
	var indexes []int
	var refused []*pb.Record
	for index, result := range response.Results {
		if result.Error == nil {
			continue
		}
		if result.Error.Reason != pb.ErrorReason_ERROR_REASON_MESSAGE_TOO_LARGE || len(records) == 1 {
			hint := strings.TrimSuffix(" ("+result.Error.Hint+")", " ()")
			return nil, fmt.Errorf("%d records were refused: %s%s", response.Failed, result.Error.Message, hint)
		}
		indexes, refused = append(indexes, index), append(refused, records[index])
	}
	// Together, the records of a partition exceed the topic's max.message.bytes.
	for _, half := range [][]*pb.Record{refused[:len(refused)/2], refused[len(refused)/2:]} {
		if len(half) == 0 {
			continue
		}
		stored, err := p.send(ctx, half)
		if err != nil {
			return nil, err
		}
		for _, result := range stored {
			response.Results[indexes[0]], indexes = result, indexes[1:]
		}
	}
	return response.Results, nil
}

// A RecordHandler processes one record of a topic's partition.
type RecordHandler func(record *pb.StoredRecord, topic string, partition int32) error

// Consume calls handle for each record of the request's topics, at least once, until the context ends or handle returns
// an error. It then commits the handled records and leaves the request's group.
func Consume(ctx context.Context, first *pb.ConsumeRequest, handle RecordHandler) (failure error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c := newConnection()
	defer c.close()
	first.ReadCommitted = !first.ReadUncommitted // Nodes of release 0.6.0 have another default.
	first.AcksProgress = true
	// The handler's error must not be taken for a failure of the stream.
	succeeds := func(record *pb.StoredRecord, topic string, partition int32) bool {
		if failure = handle(record, topic, partition); failure != nil {
			stop()
		}
		return failure == nil
	}
	for ctx.Err() == nil {
		err := c.retry(ctx, func(trailer *metadata.MD) error { return readStream(ctx, c, first, succeeds, trailer) })
		if err != nil && ctx.Err() == nil {
			return err
		} else if err != nil {
			log.Print("the last records may be delivered again: ", err)
		}
	}
	return failure
}

func readStream(ctx context.Context, c *connection, first *pb.ConsumeRequest, handle func(*pb.StoredRecord, string, int32) bool, trailer *metadata.MD) error {
	open, cancel := context.WithCancel(context.Background()) // The stream outlives ctx, for the last commit.
	defer cancel()
	silence := time.AfterFunc(silenceTimeout, func() {
		log.Print("the node has sent nothing for ", silenceTimeout)
		cancel()
	})
	defer silence.Stop()
	stream, err := pb.NewPubSubServiceClient(c.ClientConn).Consume(open)
	if err != nil {
		return err
	}
	isOpen := stream.Send(first) == nil // If Send fails, Recv returns the stream's status.
	var handling sync.Mutex
	go func() {
		select {
		case <-ctx.Done():
			handling.Lock()
			defer handling.Unlock()
			_ = stream.CloseSend()
		case <-open.Done():
		}
	}()
	for {
		response, err := stream.Recv()
		if err == io.EOF {
			return nil
		} else if err != nil {
			*trailer = stream.Trailer()
			return err
		}
		silence.Stop() // The handler's time is not silence.
		handling.Lock()
		var handled *pb.StoredRecord
		ackAt := time.Now().Add(ackInterval)
		acknowledge := func() {
			ack := &pb.ConsumeAck{Topic: response.Topic, Partition: response.Partition, Offset: handled.Offset}
			isOpen = stream.Send(&pb.ConsumeRequest{Ack: ack}) == nil
			handled, ackAt = nil, time.Now().Add(ackInterval)
		}
		for _, record := range response.Records {
			if !isOpen || ctx.Err() != nil || !handle(record, response.Topic, response.Partition) {
				break
			}
			if handled = record; time.Now().After(ackAt) {
				acknowledge() // A slow handler reports its progress, and so keeps its partitions.
			}
		}
		if handled != nil {
			acknowledge()
		}
		handling.Unlock()
		silence.Reset(silenceTimeout)
	}
}

// Work calls handle for one job at a time, and renews its lock meanwhile, until the context ends.
// A job is accepted when handle returns nil, and delivered again when it returns another error than ErrReject.
func Work(ctx context.Context, queue, topic string, handle func(job *pb.ReceivedRecord) error) error {
	c := newConnection()
	defer c.close()
	request, response := &pb.ReceiveRequest{Queue: queue, Topic: topic, MaxWaitMs: 5000}, &pb.ReceiveResponse{}
	for pause(ctx, time.Duration(response.ThrottleMs)*time.Millisecond) {
		response = &pb.ReceiveResponse{}
		if err := c.call(ctx, "QueueService/Receive", request, response); err != nil && ctx.Err() == nil {
			return err
		}
		for _, job := range response.Records {
			lock := time.Duration(job.LockMs) * time.Millisecond
			decision := &pb.Acknowledgement{Action: pb.AckAction_ACK_ACTION_RETURN}
			if ctx.Err() == nil {
				decision = run(c, queue, job, lock, handle)
			}
			retries, cancel := context.WithTimeout(context.Background(), lock)
			acknowledge(retries, c, queue, job, decision)
			cancel()
		}
	}
	return nil
}

func run(c *connection, queue string, job *pb.ReceivedRecord, lock time.Duration, handle func(*pb.ReceivedRecord) error) *pb.Acknowledgement {
	running, finish := context.WithCancel(context.Background())
	renewed := make(chan struct{})
	defer func() { finish(); <-renewed }()
	go func() {
		defer close(renewed)
		renewal := &pb.Acknowledgement{Action: pb.AckAction_ACK_ACTION_RENEW}
		for pause(running, lock/4) && acknowledge(running, c, queue, job, renewal) {
		}
	}()
	err := handle(job)
	if err == nil {
		return &pb.Acknowledgement{Action: pb.AckAction_ACK_ACTION_ACCEPT}
	}
	// A node keeps 200 bytes. A message that quotes a whole job could exceed the size of a request.
	reason := strings.ToValidUTF8(fmt.Sprintf("%.200s", err), "?")
	if errors.Is(err, ErrReject) {
		return &pb.Acknowledgement{Action: pb.AckAction_ACK_ACTION_REJECT, Reason: reason}
	}
	log.Printf("job %d:%d has failed: %v", job.Partition, job.Record.Offset, err)
	return &pb.Acknowledgement{Action: pb.AckAction_ACK_ACTION_RELEASE, Reason: reason}
}

func acknowledge(ctx context.Context, c *connection, queue string, job *pb.ReceivedRecord, decision *pb.Acknowledgement) bool {
	decision.Receipt = job.Receipt
	request := &pb.AcknowledgeRequest{Queue: queue, Acknowledgements: []*pb.Acknowledgement{decision}}
	for {
		response := &pb.AcknowledgeResponse{}
		err := c.call(ctx, "QueueService/Acknowledge", request, response)
		if err == nil {
			refusal := response.Results[0].Error
			if refusal == nil {
				return true
			} else if refusal.Retriable && pause(ctx, 500*time.Millisecond) {
				continue
			}
			err = errors.New(refusal.Message)
		}
		log.Printf("job %d:%d may be delivered again: %v", job.Partition, job.Record.Offset, err)
		return false
	}
}
