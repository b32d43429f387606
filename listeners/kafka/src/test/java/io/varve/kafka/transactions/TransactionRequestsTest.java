// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.fixture.RecordRequests.batch;
import static io.varve.kafka.fixture.RecordRequests.fetch;
import static io.varve.kafka.fixture.RecordRequests.fetched;
import static io.varve.kafka.fixture.RecordRequests.listOffset;
import static io.varve.kafka.fixture.RecordRequests.listed;
import static io.varve.kafka.fixture.RecordRequests.produce;
import static io.varve.kafka.fixture.RecordRequests.produced;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestSchemaIds;
import io.varve.broker.security.Caller;
import io.varve.kafka.fixture.TestConnection;
import io.varve.kafka.fixture.TestDataListener;
import io.varve.proto.v1.AbortTransactionRequest;
import io.varve.record.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class TransactionRequestsTest {
    private static final String ID = "billing";
    private static final byte COMMITTED = 1;

    @AutoClose
    private TestDataListener listener;

    private TestConnection client;
    private long producerId;
    private short epoch;

    @BeforeEach
    void start(@TempDir Path path) throws IOException {
        listener = new TestDataListener(path, new TestDataPlane.Setup());
        listener.control.withTransactions();
        client = listener.connect();
        InitProducerIdResponseData producer = init();
        producerId = producer.producerId();
        epoch = producer.producerEpoch();
    }

    @Test
    void shouldListAnAbortedTransactionAndStopAtAnOpenOne() throws IOException {
        assertThat(List.of(write(12, 0), write(12, 1))).containsOnly(Errors.NONE);
        epoch = end(5, false).producerEpoch();
        assertThat(write(12, 0)).isEqualTo(Errors.NONE);
        awaitLastStableOffset(3);

        FetchRequestData request = fetch(NAME, 0).setIsolationLevel(COMMITTED);
        PartitionData data =
                fetched(ask(12, request.setMinBytes(2 * transactional(0).remaining() + 1)));

        assertThat(offsets(data)).containsExactly(0L, 1L, 2L);
        assertThat(data.abortedTransactions())
                .containsExactly(
                        new AbortedTransaction().setProducerId(producerId).setFirstOffset(0));
        assertThat(data.lastStableOffset()).isEqualTo(3);
        assertThat(listed(ask(7, listOffset(NAME, -1))).offset()).isEqualTo(4);
        assertThat(offsets(fetched(ask(12, fetch(NAME, 3)))))
                .as("read_uncommitted on the same connection")
                .containsExactly(3L);
        assertThat(fetched(ask(12, fetch(NAME, 2).setIsolationLevel(COMMITTED))).abortedTransactions())
                .as("a fetch that begins at the marker")
                .isEqualTo(data.abortedTransactions());
    }

    @Test
    void shouldNotSendWhatWasReadAheadToAConsumerThatChangesToReadCommitted() throws IOException {
        listener.node.fill(0, 1, 10);
        assertThat(offsets(fetched(ask(12, fetch(NAME, 0))))).containsExactly(0L);
        assertThat(write(12, 0)).isEqualTo(Errors.NONE);

        FetchRequestData committed = fetch(NAME, 1).setIsolationLevel(COMMITTED);
        assertThat(offsets(fetched(ask(12, committed.duplicate().setMaxWaitMs(0)))))
                .isEmpty();
        assertThat(end(5, true).producerEpoch()).isEqualTo((short) (epoch + 1));
        PartitionData data = fetched(ask(12, committed));

        assertThat(offsets(data)).startsWith(1L);
        assertThat(data.abortedTransactions()).isEmpty();
    }

    @Test
    void shouldAcceptAWriteOfVersionOneOnlyAfterAllItsPartitionsWereAdded() throws IOException {
        assertThat(add(3, NAME, "missing"))
                .containsOnly(Errors.OPERATION_NOT_ATTEMPTED, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(write(10, 0)).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(write(11, 0)).isEqualTo(Errors.TRANSACTION_ABORTABLE);

        assertThat(add(3, NAME)).containsOnly(Errors.NONE);

        assertThat(write(11, 0)).isEqualTo(Errors.NONE);
        assertThat(end(3, true).errorCode()).isZero();
        assertThat(add(3, NAME)).as("the epoch stays").containsOnly(Errors.NONE);
    }

    @Test
    void shouldAbortAndContinueAfterASchemaIdIsRefused() throws IOException {
        TestSchemaIds ids = new TestSchemaIds();
        listener.node.plane.writer().validateWith(ids);
        assertThat(write(12, 0)).isEqualTo(Errors.NONE);
        listener.node.configure("confluent.value.schema.validation", "true");
        assertThat(write(12, 1)).isEqualTo(Errors.INVALID_RECORD);
        epoch = end(5, false).producerEpoch();

        ids.known.add("orders-value 0");
        assertThat(write(12, 0)).isEqualTo(Errors.NONE);
        assertThat(end(5, true).errorCode()).isZero();
        awaitLastStableOffset(4);
    }

    @Test
    void shouldKeepTransactionsOutOfTheRegistrysTopic() throws IOException { // R2
        listener.node.configure("schema.registry", "own");

        assertThat(add(3, NAME)).containsOnly(Errors.POLICY_VIOLATION);
        assertThat(write(12, 0)).isEqualTo(Errors.POLICY_VIOLATION);
    }

    @Test
    void shouldRefuseAFirstBatchWithALaterSequenceAsKafkaDoes() throws IOException {
        assertThat(write(12, 5)).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        init();
        assertThat(write(12, 5)).as("after fencing").isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    }

    @Test
    void shouldTellAFencedProducerSoInACodeThatItsVersionKnows() throws IOException {
        init();

        assertIsFenced();
        var again = new InitProducerIdRequestData()
                .setTransactionalId(ID)
                .setTransactionTimeoutMs(600_000)
                .setProducerId(producerId)
                .setProducerEpoch(epoch);
        assertThat(ask(3, again).errorCounts()).containsOnlyKeys(Errors.INVALID_PRODUCER_EPOCH);
        assertThat(ask(4, again).errorCounts()).containsOnlyKeys(Errors.PRODUCER_FENCED);
    }

    @Test
    void shouldReportTheCoordinatorsOwnAbortAsFencingButLetTheProducerAbortAndContinue() throws IOException {
        add(3, NAME);
        listener.control
                .broker
                .transactions()
                .abortTransaction(
                        Caller.cluster(),
                        AbortTransactionRequest.newBuilder()
                                .setTransactionalId(ID)
                                .build())
                .join();

        assertIsFenced();
        epoch = end(5, false).producerEpoch();
        assertThat(write(12, 0)).isEqualTo(Errors.NONE);
    }

    private void assertIsFenced() throws IOException {
        assertThat(write(12, 0)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
        assertThat(add(1, NAME)).containsOnly(Errors.INVALID_PRODUCER_EPOCH);
        assertThat(add(2, NAME)).containsOnly(Errors.PRODUCER_FENCED);
        assertThat(end(1, true).errorCode()).isEqualTo(Errors.INVALID_PRODUCER_EPOCH.code());
        assertThat(end(5, true).errorCode()).isEqualTo(Errors.PRODUCER_FENCED.code());
    }

    @Test
    void shouldDescribeAndListWithKafkasNamesAndFilters() throws IOException {
        add(3, NAME);

        var described = (DescribeTransactionsResponseData)
                ask(0, new DescribeTransactionsRequestData().setTransactionalIds(List.of(ID, "unknown")))
                        .data();
        assertThat(described.transactionStates().get(0).transactionState()).isEqualTo("Ongoing");
        assertThat(described.transactionStates().get(0).topics().find(NAME).partitions())
                .containsExactly(0);
        assertThat(described.transactionStates().get(1).errorCode())
                .isEqualTo(Errors.TRANSACTIONAL_ID_NOT_FOUND.code());
        assertThat(list(new ListTransactionsRequestData()
                                .setStateFilters(List.of("Ongoing"))
                                .setTransactionalIdPattern("bil{2}.*"))
                        .transactionStates())
                .hasSize(1);
        for (var filter : List.of(
                new ListTransactionsRequestData().setStateFilters(List.of("Dead")),
                new ListTransactionsRequestData().setProducerIdFilters(List.of(producerId + 1)),
                new ListTransactionsRequestData()
                        .setDurationFilter(Duration.ofDays(1).toMillis()),
                new ListTransactionsRequestData().setTransactionalIdPattern("bill"))) {
            assertThat(list(filter)).as("%s", filter).isEqualTo(new ListTransactionsResponseData());
        }
        assertThat(list(new ListTransactionsRequestData().setStateFilters(List.of("open")))
                        .unknownStateFilters())
                .containsExactly("open");
        for (String pattern : List.of("(", "((a{1000}){1000}){1000}")) {
            assertThat(list(new ListTransactionsRequestData().setTransactionalIdPattern(pattern))
                            .errorCode())
                    .isEqualTo(Errors.INVALID_REGULAR_EXPRESSION.code());
        }
    }

    @Test
    void shouldLetAnOperatorAbortInAPartitionButNeverCommit() throws IOException {
        assertThat(write(12, 0)).isEqualTo(Errors.NONE);
        WritableTxnMarker marker = new WritableTxnMarker()
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setTopics(List.of(new WritableTxnMarkerTopic().setName(NAME).setPartitionIndexes(List.of(0))));
        var request = new WriteTxnMarkersRequestData().setMarkers(List.of(marker));

        marker.setTransactionResult(true);
        assertThat(ask(1, request).errorCounts()).containsOnlyKeys(Errors.INVALID_REQUEST);
        marker.setTransactionResult(false);
        assertThat(ask(2, request).errorCounts()).containsOnlyKeys(Errors.NONE);

        awaitLastStableOffset(2);
    }

    @Test
    void shouldAdvertiseTheSecondVersionOfTheProtocol() throws IOException {
        var request = new ApiVersionsRequestData().setClientSoftwareName("test").setClientSoftwareVersion("1");
        for (int version : List.of(3, 4)) {
            var response = (ApiVersionsResponseData) ask(version, request).data();
            assertThat(response.finalizedFeatures().find("transaction.version").maxVersionLevel())
                    .isEqualTo((short) 2);
            assertThat(response.supportedFeatures().find("transaction.version") != null)
                    .isEqualTo(version >= 4);
        }
    }

    private void awaitLastStableOffset(long offset) {
        soon().until(() -> listed(ask(7, listOffset(NAME, -1).setIsolationLevel(COMMITTED)))
                        .offset()
                == offset);
    }

    private InitProducerIdResponseData init() throws IOException {
        return (InitProducerIdResponseData)
                ask(5, new InitProducerIdRequestData().setTransactionalId(ID).setTransactionTimeoutMs(600_000))
                        .data();
    }

    private Set<Errors> add(int version, String... topics) throws IOException {
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(ID)
                .setV3AndBelowProducerId(producerId)
                .setV3AndBelowProducerEpoch(epoch);
        for (String topic : topics) {
            request.v3AndBelowTopics()
                    .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
        }
        return ask(version, request).errorCounts().keySet();
    }

    private ByteBuffer transactional(int sequence) {
        ByteBuffer batch = batch(Compression.NONE, System.currentTimeMillis());
        BatchHeader.setProducer(batch, 0, producerId, epoch, sequence, true);
        return batch;
    }

    private Errors write(int version, int sequence) throws IOException {
        return Errors.forCode(produced(
                        ask(version, produce(NAME, transactional(sequence)).setTransactionalId(ID)))
                .errorCode());
    }

    private EndTxnResponseData end(int version, boolean commit) throws IOException {
        var request = new EndTxnRequestData()
                .setTransactionalId(ID)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commit);
        return (EndTxnResponseData) ask(version, request).data();
    }

    private ListTransactionsResponseData list(ListTransactionsRequestData request) throws IOException {
        return (ListTransactionsResponseData) ask(2, request).data();
    }

    private AbstractResponse ask(int version, ApiMessage request) throws IOException {
        return client.ask((short) version, request);
    }

    private static List<Long> offsets(PartitionData data) {
        List<Long> offsets = new ArrayList<>();
        ((MemoryRecords) data.records()).batches().forEach(batch -> offsets.add(batch.baseOffset()));
        return offsets;
    }
}
