// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.proto.Uuids;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.AddCredit;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.ProduceResponse;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.record.BatchHeader;
import io.varve.transport.ProduceBatch;
import io.varve.transport.SubscribeBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionStreamsTest extends DataServerFixture {

    @Test
    void shouldPassTheTransactionalIdAndTheConditionOfAProducedBatch() {
        start();
        TestProducer producer = new TestProducer(server.node, "billing");
        var call = server.produceCall();
        Answers<ProduceResponse> answers = Answers.start(call, 10);

        call.sendMessage(batch(1, new ProduceBatch.Terms("billing", null), producer.batch(0, 10)));
        assertThat(answers.next().getResults(0).hasError()).isFalse();
        assertThat(server.node.partition(0).openTransactions().join().transactions())
                .hasSize(1);

        call.sendMessage(batch(2, new ProduceBatch.Terms("", 0L), TestBatch.of(1, 10)));
        assertThat(answers.next().getResults(0).getError().getMetadataMap())
                .containsEntry("expected", "0")
                .containsEntry("actual", "1");
    }

    /** With a credit of one byte, every batch is a response of its own, and only the node's refund lets the next one follow. */
    @ParameterizedTest
    @ValueSource(longs = {1, 1 << 20})
    void shouldLeaveOutAbortedBatchesAndReturnTheirCredit(long credit) {
        start();
        TestProducer aborting = new TestProducer(server.node, "aborting");
        TestProducer open = new TestProducer(server.node, "open");
        aborting.send(0, 100);
        server.node.fill(0, 1, 100);
        aborting.send(0, 100);
        server.node.fill(0, 1, 100);
        aborting.send(0, 100);
        long stable = open.send(0, 100);
        aborting.end(false);

        var call = server.subscribeCall();
        Answers<SubscribeBatches> answers = Answers.start(call, 100);
        call.sendMessage(SubscribeRequest.newBuilder()
                .setAdd(AddPartition.newBuilder()
                        .setTopicId(Uuids.toBytes(TestDataPlane.TOPIC))
                        .setCreditBytes(credit))
                .build());
        List<Long> received = new ArrayList<>();
        for (long next = 0; next < stable; ) {
            SubscribeBatches message = answers.next();
            assertThat(message.lastStableOffset()).isEqualTo(stable);
            ByteBuffer bytes = message.batches().nioBuffer();
            for (int at = 0; at < bytes.limit(); at += BatchHeader.sizeInBytes(bytes, at)) {
                received.add(BatchHeader.baseOffset(bytes, at));
            }
            if (bytes.limit() > 0) {
                call.sendMessage(SubscribeRequest.newBuilder()
                        .setCredit(AddCredit.newBuilder().setBytes(bytes.limit()))
                        .build());
            }
            next = message.nextOffset();
            message.release();
        }
        assertThat(received).containsExactly(1L, 3L);
    }

    private static ProduceBatch batch(long number, ProduceBatch.Terms terms, byte[] batch) {
        return new ProduceBatch(
                number, TestDataPlane.TOPIC, 0, 0, Acks.ACKS_ALL, 0, terms, Unpooled.wrappedBuffer(batch));
    }
}
