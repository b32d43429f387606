// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ClientCall;
import io.grpc.Status;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.fixture.SoleNode;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.proto.Uuids;
import io.varve.proto.v1.AddCredit;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.RemovePartition;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.record.BatchHeader;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.storage.Chunk;
import io.varve.transport.SubscribeBatches;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SubscribeStreamTest extends DataServerFixture {
    private static final long MUCH = 1L << 40;

    @Test
    void shouldDeliverWhatIsThereAndThenWhatComes() throws Exception {
        start();
        append(server, 0, 5, 100);
        Consumer consumer = new Consumer(server);
        consumer.add(1, 0, 0, MUCH);
        SubscribeBatches first = consumer.next();
        assertThat(first.subscription()).isEqualTo(1);
        assertThat(first.highWatermark()).isEqualTo(5);
        assertThat(first.lastStableOffset()).isEqualTo(5);
        assertThat(first.leaderEpoch()).isEqualTo(TestDataPlane.EPOCH);
        assertThat(endOffset(first)).isEqualTo(5);
        append(server, 0, 2, 100);
        assertThat(endOffset(consumer.next())).isEqualTo(7);
        consumer.call.halfClose();
        assertThat(consumer.answers.status().getCode()).isEqualTo(Status.Code.OK);
    }

    @Test
    void shouldTellTheNumbersWhenThereIsNothingToRead() throws Exception {
        start();
        append(server, 0, 5, 100);
        Consumer consumer = new Consumer(server);
        consumer.add(1, 0, 5, MUCH);
        SubscribeBatches numbers = consumer.next();
        assertThat(numbers.batches().readableBytes()).isZero();
        assertThat(numbers.highWatermark()).isEqualTo(5);
    }

    @Test
    void shouldSendNoMoreThanTheCreditButAtLeastOneBatch() throws Exception {
        start();
        for (int i = 0; i < 10; i++) {
            append(server, 0, 1, 1_000);
        }
        Consumer consumer = new Consumer(server);
        consumer.add(1, 0, 0, 1);
        assertThat(endOffset(consumer.next())).isEqualTo(1);
        await().during(Duration.ofMillis(100)).until(() -> consumer.answers.waiting() == 0);
        consumer.credit(1, 5_000);
        long end = 0;
        while (end < 5) { // three that fit, and one that the rest lets through
            end = endOffset(consumer.next());
        }
        await().during(Duration.ofMillis(100)).until(() -> consumer.answers.waiting() == 0);
        assertThat(end).isEqualTo(5);
    }

    @Test
    void shouldEndASubscriptionWithItsErrorAndKeepTheOthers() throws Exception {
        start();
        append(server, 0, 5, 10);
        Consumer consumer = new Consumer(server);
        consumer.add(1, new UUID(9, 9), 0, 0, MUCH);
        consumer.expect(1, ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID);
        consumer.add(2, 9, 0, MUCH);
        consumer.expect(2, ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION);
        consumer.add(3, 0, 6, MUCH);
        assertThat(consumer.expect(3, ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE))
                .contains("0 to 5");
        consumer.add(4, 0, -1, MUCH);
        consumer.expect(4, ErrorReason.ERROR_REASON_INVALID_REQUEST);
        consumer.add(5, 0, 0, -1);
        consumer.expect(5, ErrorReason.ERROR_REASON_INVALID_REQUEST);
        consumer.credit(77, 5); // nobody's: ignored
        consumer.add(6, 0, 0, MUCH);
        assertThat(endOffset(consumer.next())).isEqualTo(5);
        server.node.partition(0).onMetadata(SoleNode.follows(TestDataPlane.EPOCH + 1), SoleNode.ONE);
        consumer.expect(6, ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void shouldSayWhereTheLogEndsForAReaderWhoseRecordsAreGone() throws Exception {
        start();
        append(server, 0, 5, 10);
        Consumer consumer = new Consumer(server);
        consumer.addAfter(1, 5, TestDataPlane.EPOCH);
        assertThat(consumer.next().error()).isNull();
        // The record before offset 3 was read under an epoch that has no record here.
        consumer.addAfter(2, 3, TestDataPlane.EPOCH - 1);
        assertThat(consumer.truncated(2)).isEqualTo("0 after epoch 0");
        consumer.addAfter(3, 9, TestDataPlane.EPOCH);
        assertThat(consumer.truncated(3)).isEqualTo("5 after epoch " + TestDataPlane.EPOCH);
    }

    @Test
    void shouldEndTheStreamWhenASubscriptionNumberIsUsedTwice() {
        start();
        Consumer consumer = new Consumer(server);
        consumer.add(1, 0, 0, MUCH);
        consumer.add(1, 1, 0, MUCH);
        assertThat(consumer.answers.error().getMessage()).contains("subscription 1 already exists");
    }

    @Test
    void shouldSendNothingMoreForARemovedSubscription() throws Exception {
        start();
        Consumer consumer = new Consumer(server);
        consumer.add(1, 0, 0, MUCH);
        consumer.next();
        consumer.call.sendMessage(SubscribeRequest.newBuilder()
                .setRemove(RemovePartition.newBuilder().setSubscription(1))
                .build());
        consumer.add(2, 0, 0, MUCH);
        consumer.next(); // the remove was handled before
        append(server, 0, 5, 10);
        assertThat(consumer.next().subscription()).isEqualTo(2);
        await().during(Duration.ofMillis(50)).until(() -> consumer.answers.waiting() == 0);
    }

    @Test
    @Tag("slow")
    void shouldBoundWhatAClientThatNeverReadsCostsAndThenDisconnectIt() throws Exception {
        setup.tailBytes = 0; // what is held is held for readers
        setup.stallTimeout = Duration.ofMillis(1_500);
        setup.contendedStallTimeout = setup.stallTimeout;
        startWithSmallWindow();
        for (int i = 0; i < 80; i++) {
            append(server, 0, 1, 400 << 10);
        }
        Consumer deaf = new Consumer(server, 0);
        deaf.add(1, 0, 0, MUCH);
        Consumer healthy = new Consumer(server);
        healthy.add(1, 0, 0, MUCH);
        UnpooledByteBufAllocator counted = (UnpooledByteBufAllocator) setup.allocator;
        long end = 0;
        long most = 0;
        while (end < 80) { // 32 MiB
            end = endOffset(healthy.next());
            most = Math.max(most, counted.metric().usedDirectMemory());
        }
        // Each has a window and the batch that overshoots it, and gRPC retains up to two deliveries of each.
        assertThat(most).isLessThan(2 * (4L << 20) + (2L << 20));
        healthy.call.halfClose();
        await().until(() -> server.services.openStreams() == 0);
        deaf.call.cancel("gRPC holds what precedes the status until the client reads or leaves", null);
        await().until(() -> counted.metric().usedDirectMemory() == 0);
    }

    @Test
    @Tag("slow")
    void shouldLetAClientReadForLongerThanItMayStandStill() throws Exception {
        setup.stallTimeout = Duration.ofMillis(1_000);
        setup.contendedStallTimeout = setup.stallTimeout;
        startWithSmallWindow();
        for (int i = 0; i < 50; i++) {
            append(server, 0, 1, 400 << 10);
        }
        Consumer slow = new Consumer(server, 0);
        slow.add(1, 0, 0, MUCH);
        for (long end = 0; end < 50; ) { // there is always more, for 2 s
            slow.call.request(1);
            end = endOffset(slow.next());
            await().during(Duration.ofMillis(40)).until(() -> true);
        }
        slow.call.halfClose();
        await().until(() -> server.services.openStreams() == 0);
    }

    /** No reader's window covers what gRPC has framed. */
    @Test
    void shouldChargeWhatGrpcHoldsAndDisconnectItsClientsWhenAnotherWaits() {
        setup.readBudgetBytes = 1 << 20;
        setup.contendedStallTimeout = Duration.ofMillis(300);
        startWithSmallWindow();
        server.node.fill(0, 10, 400 << 10);
        List<Consumer> stalled = new ArrayList<>();
        while (server.node.readBudget().usedBytes() < setup.readBudgetBytes) {
            long before = server.node.readBudget().usedBytes();
            Consumer consumer = new Consumer(server.subscribeCall(server.newChannel()), 0);
            consumer.add(1, 0, 0, 1);
            stalled.add(consumer);
            await().until(() -> server.node.readBudget().usedBytes() > before);
        }

        Consumer healthy = new Consumer(server);
        healthy.add(1, 0, 0, MUCH);
        for (long end = 0; end < 10; ) {
            end = endOffset(healthy.next());
        }

        // One disconnection frees enough memory, and it is that of the client whose stall check runs first.
        stalled.forEach(consumer -> consumer.call.request(10));
        await().until(() -> stalled.stream().anyMatch(consumer -> consumer.answers.hasEnded()));
        assertThat(stalled)
                .filteredOn(consumer -> consumer.answers.hasEnded())
                .extracting(consumer -> consumer.answers.status().getCode())
                .containsOnly(Status.Code.UNAVAILABLE);
    }

    @Test
    void shouldReleaseEverythingWhenAClientDisconnectsInTheMiddle() throws Exception {
        startWithSmallWindow();
        for (int i = 0; i < 40; i++) {
            append(server, i % 2, 1, 100_000);
        }
        Consumer consumer = new Consumer(server, 2);
        consumer.add(1, 0, 0, MUCH);
        consumer.add(2, 1, 0, MUCH);
        consumer.next();
        consumer.call.cancel("gone", null);
        await().until(() -> server.services.openStreams() == 0);
    }

    @Test
    void shouldListOffsetsEachByItself() throws Exception {
        start();
        append(server, 0, 5, 10); // stamped 1000 to 1004
        var response = ConsumeServiceGrpc.newBlockingStub(server.channel)
                .listOffsets(ListOffsetsRequest.newBuilder()
                        .addQueries(query(TestDataPlane.NAME, 0).setBeginning(true))
                        .addQueries(query(TestDataPlane.NAME, 0).setEnd(true))
                        .addQueries(query(TestDataPlane.NAME, 0).setTimestampMs(1_002))
                        .addQueries(query(TestDataPlane.NAME, 0).setTimestampMs(5_000))
                        .addQueries(query("nope", 0).setEnd(true))
                        .addQueries(query(TestDataPlane.NAME, 9).setEnd(true))
                        .addQueries(query(TestDataPlane.NAME, 0))
                        .build());
        var results = response.getResultsList();
        assertThat(results.stream().limit(4).map(r -> r.getOffset()).toList()).containsExactly(0L, 5L, 2L, 5L);
        assertThat(results.stream().limit(4).map(r -> r.getTimestampMs()).toList())
                .containsExactly(-1L, -1L, 1_002L, -1L);
        assertThat(results.stream().skip(4).map(r -> r.getError().getReason()).toList())
                .containsExactly(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        ErrorReason.ERROR_REASON_INVALID_REQUEST);
    }

    private static OffsetQuery.Builder query(String topic, int partition) {
        return OffsetQuery.newBuilder().setTopic(topic).setPartition(partition);
    }

    private static void append(DataServer server, int partition, int records, int valueBytes) throws Exception {
        byte[] batch = TestBatch.of(records, valueBytes);
        Chunk chunk = Chunk.of(PooledByteBufAllocator.DEFAULT
                .directBuffer(batch.length, batch.length)
                .writeBytes(batch));
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        server.node
                .partition(partition)
                .append(new Append(
                        chunk, AckLevel.ALL, 0, System.nanoTime() + TimeUnit.SECONDS.toNanos(10), result::complete));
        assertThat(result.get(10, TimeUnit.SECONDS)).isInstanceOf(AppendResult.Appended.class);
    }

    /** Also gives the message's buffer back. */
    private static long endOffset(SubscribeBatches message) {
        ByteBuffer bytes = message.batches().nioBuffer();
        long end = -1;
        for (int at = 0; at < bytes.limit(); at += BatchHeader.sizeInBytes(bytes, at)) {
            end = BatchHeader.nextOffset(bytes, at);
        }
        message.release();
        return end;
    }

    /** A subscribe stream as a client drives it. */
    private static final class Consumer {
        final ClientCall<SubscribeRequest, SubscribeBatches> call;
        final Answers<SubscribeBatches> answers;

        Consumer(DataServer server) {
            this(server, 1_000_000);
        }

        Consumer(DataServer server, int requests) {
            this(server.subscribeCall(), requests);
        }

        Consumer(ClientCall<SubscribeRequest, SubscribeBatches> call, int requests) {
            this.call = call;
            answers = Answers.start(call, requests);
        }

        void add(int id, int partition, long offset, long credit) {
            add(id, TestDataPlane.TOPIC, partition, offset, credit);
        }

        void add(int id, UUID topic, int partition, long offset, long credit) {
            call.sendMessage(SubscribeRequest.newBuilder()
                    .setAdd(AddPartition.newBuilder()
                            .setSubscription(id)
                            .setTopicId(Uuids.toBytes(topic))
                            .setPartition(partition)
                            .setOffset(offset)
                            .setCreditBytes(credit))
                    .build());
        }

        void addAfter(int id, long offset, int lastReadEpoch) {
            call.sendMessage(SubscribeRequest.newBuilder()
                    .setAdd(AddPartition.newBuilder()
                            .setSubscription(id)
                            .setTopicId(Uuids.toBytes(TestDataPlane.TOPIC))
                            .setOffset(offset)
                            .setLastReadEpoch(lastReadEpoch)
                            .setCreditBytes(MUCH))
                    .build());
        }

        String truncated(int id) {
            SubscribeBatches message = next();
            assertThat(message.subscription()).isEqualTo(id);
            var error = message.error();
            return error != null && error.getReason() == ErrorReason.ERROR_REASON_LOG_TRUNCATED
                    ? error.getMetadataOrDefault("endOffset", "not said") + " after epoch "
                            + error.getMetadataOrThrow("previousEpoch")
                    : "error " + error;
        }

        void credit(int id, long bytes) {
            call.sendMessage(SubscribeRequest.newBuilder()
                    .setCredit(AddCredit.newBuilder().setSubscription(id).setBytes(bytes))
                    .build());
        }

        SubscribeBatches next() {
            return answers.next();
        }

        String expect(int id, ErrorReason reason) {
            SubscribeBatches message = next();
            assertThat(message.subscription()).isEqualTo(id);
            assertThat(message.batches()).isEqualTo(Unpooled.EMPTY_BUFFER);
            var error = message.error();
            assertThat(error).isNotNull();
            if (error == null) {
                return "";
            }
            assertThat(error.getReason()).isEqualTo(reason);
            return error.getMessage();
        }
    }
}
