// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import static io.varve.broker.fixture.Polling.soon;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.EndReceiveRequest;
import io.varve.proto.internal.v1.ForwardBatchRequest;
import io.varve.proto.internal.v1.ForwardReceiveRequest;
import io.varve.proto.internal.v1.QueueForwardServiceGrpc;
import io.varve.queue.core.QueueStatus;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The peer calls of queues on a loopback port. */
@Timeout(60)
class QueueForwardServiceTest {
    private static final ByteString TOPIC = Uuids.toBytes(TestDataPlane.TOPIC);

    private TestDataPlane node;
    private TestBroker broker;
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        node = new TestDataPlane(directory);
        broker = new TestBroker(node).withQueues();
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(QueueForwardService.of(broker.broker))
                .build()
                .start();
        channel = NettyChannelBuilder.forAddress(new InetSocketAddress("127.0.0.1", server.getPort()))
                .usePlaintext()
                .build();
    }

    @AfterEach
    void stop() throws InterruptedException {
        channel.shutdownNow();
        server.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        broker.close();
        node.close();
    }

    @Test
    void shouldAppendARepeatedBatchOnceAndStartANewQueueAtTheBeginning() {
        var leader = QueueForwardServiceGrpc.newBlockingStub(channel);
        ForwardBatchRequest batch = ForwardBatchRequest.newBuilder()
                .setTopicId(TOPIC)
                .setBatch(ByteString.copyFrom(TestBatch.idempotent(7, (short) 0, 0, 2, 10)))
                .build();

        leader.forwardBatch(batch);
        leader.forwardBatch(batch);

        assertThat(leader.forwardReceive(receive(1)).getRecordsList())
                .extracting(record -> record.getRecord().getOffset())
                .containsExactly(0L, 1L);
    }

    @Test
    void shouldEndAWaitWhenTheOtherNodeAsksOrGoesAway() {
        var lost = channel.newCall(QueueForwardServiceGrpc.getForwardReceiveMethod(), CallOptions.DEFAULT);
        Answers.start(lost, 1);
        lost.sendMessage(receive(1));
        lost.halfClose();
        awaitWorkers(1);
        var ended = QueueForwardServiceGrpc.newFutureStub(channel).forwardReceive(receive(2));
        awaitWorkers(2);

        lost.cancel("the node has stopped", null);
        awaitWorkers(1);
        QueueForwardServiceGrpc.newBlockingStub(channel)
                .endReceive(EndReceiveRequest.newBuilder().setId(2).build());

        assertThat(ended).succeedsWithin(Duration.ofSeconds(10)).matches(answer -> answer.getRecordsCount() == 0);
        awaitWorkers(0);
    }

    private static ForwardReceiveRequest receive(long id) {
        return ForwardReceiveRequest.newBuilder()
                .setId(id)
                .setQueue("mailers")
                .setTopicId(TOPIC)
                .addPartitions(0)
                .setMaxRecords(10)
                .setMaxWaitMs(30_000)
                .build();
    }

    private void awaitWorkers(int count) {
        soon().until(() -> workers() == count);
    }

    private int workers() {
        return broker.queues.parts.cores().statuses(any -> true).join().values().stream()
                .mapToInt(QueueStatus::workers)
                .sum();
    }
}
