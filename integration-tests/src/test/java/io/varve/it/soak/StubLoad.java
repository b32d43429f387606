// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.varve.client.NewTopic;
import io.varve.it.soak.Ledger.Guarantee;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.OpenPublisherRequest;
import io.varve.proto.v1.PubSubServiceGrpc;
import io.varve.proto.v1.PubSubServiceGrpc.PubSubServiceBlockingV2Stub;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.PublishResponse;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A publisher and a group member that use only generated stubs, each time through a random node. */
final class StubLoad {
    private static final String TOPIC = "stubs";
    private static final int RECORDS = 10;

    private final Clients clients;
    private final List<Channel> nodes;
    private final Ledger ledger;

    /** It keeps its records until a node has answered, because a failed call must be repeated unchanged. */
    private final PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(TOPIC);

    StubLoad(Clients clients, List<Channel> nodes) {
        this.clients = clients;
        this.nodes = nodes;
        ledger = clients.workloads().ledger(TOPIC, Guarantee.IN_ORDER, 100);
    }

    void start() {
        clients.create(NewTopic.of(TOPIC, 3, 3));
        clients.workloads().every(Duration.ofSeconds(4), TOPIC, (round, random) -> publish(random));
        clients.workloads().reader("stubs-member", (round, random) -> consume(random));
    }

    private PubSubServiceBlockingV2Stub stub(Random random) {
        return PubSubServiceGrpc.newBlockingV2Stub(nodes.get(random.nextInt(nodes.size())))
                .withDeadlineAfter(Clients.TIMEOUT);
    }

    private void publish(Random random) throws StatusException {
        if (request.getToken().isEmpty()) {
            var open = OpenPublisherRequest.newBuilder().setTopic(TOPIC).build();
            request.setToken(stub(random).openPublisher(open).getToken());
        }
        while (request.getRecordsCount() < RECORDS) {
            request.addRecordsBuilder()
                    .setKey(ByteString.copyFrom(Clients.key(random.nextInt())))
                    .setValue(ByteString.copyFrom(ledger.next()));
        }
        PublishResponse response = stub(random).publish(request.build());
        if (response.getFailed() > 0) {
            throw new AssertionError("records were refused: " + response);
        }
        request.getRecordsList()
                .forEach(record -> ledger.acknowledged(record.getValue().toByteArray()));
        request.clearRecords().setToken(response.getToken());
    }

    private void consume(Random random) throws StatusException, InterruptedException {
        long end = Workloads.endOfLife(random);
        var stream = stub(random).consume();
        try {
            stream.write(
                    ConsumeRequest.newBuilder().setGroup(TOPIC).addTopics(TOPIC).build());
            while (true) {
                ConsumeResponse next = stream.read(Math.max(1, end - System.nanoTime()), TimeUnit.NANOSECONDS);
                for (var record : next.getRecordsList()) {
                    ledger.consumed(
                            next.getPartition(),
                            record.getOffset(),
                            record.getValue().toByteArray());
                }
                if (next.hasAck()) {
                    stream.write(
                            ConsumeRequest.newBuilder().setAck(next.getAck()).build());
                }
            }
        } catch (TimeoutException endOfLife) {
            stream.cancel("the member leaves", null);
        }
    }
}
