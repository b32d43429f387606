// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.fixture.RecordRequests.batch;
import static io.varve.kafka.fixture.RecordRequests.fetch;
import static io.varve.kafka.fixture.RecordRequests.fetched;
import static io.varve.kafka.fixture.RecordRequests.listOffset;
import static io.varve.kafka.fixture.RecordRequests.listed;
import static io.varve.kafka.fixture.RecordRequests.produce;
import static io.varve.kafka.fixture.RecordRequests.produced;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestProducer;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.broker.fixture.TestRemoteLogs.Remote;
import io.varve.kafka.fixture.DataListenerFixture;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Kafka's requests on a partition with six records, of which none is uploaded at first. */
class TieredRequestsTest extends DataListenerFixture {
    private static final short FETCH_VERSION = 12;

    @BeforeEach
    void fill() throws IOException {
        setup.tiering = TestRemoteLogs.SETTINGS;
        start();
        node.fill(0, 6, 10);
    }

    @Test
    void shouldListTheBoundsOfBothTiers() throws IOException {
        assertThat(List.of(offset(-2), offset(-4), offset(-5), offset(-6))).containsExactly(0L, 0L, -1L, 0L);

        setup.remote.offload(node.partition(0), 3).upload(5);
        node.reelect(0);

        assertThat(List.of(offset(-2), offset(-4), offset(-5), offset(-6))).containsExactly(0L, 3L, 4L, 5L);
        assertThat(listed(client.ask((short) 11, listOffset(NAME, -5))).leaderEpoch())
                .isEqualTo(EPOCH);
        assertThat(produced(client.ask((short) 11, produce(NAME, batch(Compression.NONE, 1))))
                        .logStartOffset())
                .isZero();
    }

    @Test
    void shouldAnswerAFetchInTimeWhileTheStoreHangsAndKeepItsRead() throws IOException {
        Remote remote = setup.remote.offload(node.partition(0), 6);
        remote.gate = new CompletableFuture<>();

        PartitionData empty = fetched(client.ask(FETCH_VERSION, fetch(NAME, 0).setMaxWaitMs(1)));
        assertThat(List.of((long) empty.errorCode(), empty.logStartOffset(), empty.highWatermark()))
                .containsExactly(0L, 0L, 6L);
        assertThat(empty.records().sizeInBytes()).isZero();

        remote.gate.complete(null);
        assertThat(firstOffset(fetched(client.ask(FETCH_VERSION, fetch(NAME, 0)))))
                .isZero();
    }

    @Test
    void shouldGiveAnErrorThatConsumersRetryWhileTheStoreIsDown() throws IOException { // O9
        Remote remote = setup.remote.offload(node.partition(0), 6);
        remote.storeError = "the store is down";
        assertThat(fetched(client.ask(FETCH_VERSION, fetch(NAME, 0))).errorCode())
                .isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());

        remote.isKnown = false;
        assertThat(listed(client.ask((short) 11, listOffset(NAME, -2))).errorCode())
                .isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
        assertThat(List.of(offset(-1), offset(-4))).containsOnly(6L);
    }

    @Test
    void shouldListTheAbortedTransactionsOfRemoteRecords() throws IOException { // T16
        TestProducer producer = new TestProducer(node, "billing");
        producer.send(0, 10);
        producer.send(0, 10);
        producer.end(false);
        setup.remote.offload(node.partition(0), 9);

        PartitionData data = fetched(client.ask(FETCH_VERSION, fetch(NAME, 7).setIsolationLevel((byte) 1)));

        assertThat(firstOffset(data)).isEqualTo(7);
        assertThat(data.abortedTransactions())
                .extracting(AbortedTransaction::firstOffset)
                .containsExactly(6L);
    }

    private long offset(long asked) throws IOException {
        var found = listed(client.ask((short) 11, listOffset(NAME, asked)));
        assertThat(found.errorCode()).isZero();
        return found.offset();
    }

    private static long firstOffset(PartitionData data) {
        return ((MemoryRecords) data.records()).firstBatch().baseOffset();
    }
}
