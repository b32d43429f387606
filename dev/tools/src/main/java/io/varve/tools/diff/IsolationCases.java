// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** What consumers and operators see of transactions. */
final class IsolationCases extends Cases {
    private static final int UNCOMMITTED = 0;
    private static final int COMMITTED = 1;
    private static final long LATER = NOW + 1_800_000; // after the timestamps of all markers

    IsolationCases(Wire wire) {
        super(wire);
    }

    @Override
    void run() throws Exception {
        say("txn feature", () -> {
            var request = new ApiVersionsRequestData().setClientSoftwareName("diff").setClientSoftwareVersion("1");
            var response = (ApiVersionsResponseData) wire.data(4, request);
            return response.supportedFeatures().find("transaction.version") + " "
                    + response.finalizedFeatures().find("transaction.version");
        });
        reads("txn V1: ", topic("isolation-1"), new TransactionalProducer(wire, RUN + "isolation-1", false));
        reads("txn V2: ", topic("isolation-2"), new TransactionalProducer(wire, RUN + "isolation-2", true));
        administration(topic("txn-admin"), new TransactionalProducer(wire, RUN + "admin", false));
    }

    /** The log has a plain record (0), an aborted transaction (1 to 3), a committed one (4 and 5), an open one (6), and a plain record (7). */
    private void reads(String prefix, String topic, TransactionalProducer producer) throws Exception {
        producer.init();
        produce(topic, batch("plain"));
        producer.write(topic, "aborted", "aborted");
        producer.end(false);
        producer.write(topic, "committed");
        producer.end(true);
        producer.write(topic, "open");
        produce(topic, MemoryRecords.withRecords(Compression.NONE, records(LATER, "plain")));
        for (int offset : List.of(0, 2, 3, 4, 6, 7, 8, 9)) {
            say(prefix + "fetch committed from " + offset, () -> fetch(topic, 12, COMMITTED, offset));
        }
        say(prefix + "fetch uncommitted", () -> fetch(topic, 12, UNCOMMITTED, 0));
        say(prefix + "fetch committed, version 4", () -> fetch(topic, 4, COMMITTED, 0));
        say(prefix + "fetch uncommitted where committed stopped", () -> fetch(topic, 4, UNCOMMITTED, 6));
        for (int isolation : List.of(UNCOMMITTED, COMMITTED)) {
            for (long time : List.of(-1L, -3L, LATER)) {
                say(prefix + "offset of " + (time < 0 ? time : "the last record") + ", isolation " + isolation, () ->
                        ask(topic, 7, offset(topic, 0, -1, time).setIsolationLevel((byte) isolation)));
            }
        }
        say(prefix + "producers with an open transaction", () -> producers(topic));
        producer.end(false);
        say(prefix + "fetch committed after the abort", () -> fetch(topic, 12, COMMITTED, 0));
        say(prefix + "producers after the abort", () -> producers(topic));
    }

    private void administration(String topic, TransactionalProducer producer) throws Exception {
        say("txn describe an unknown id", producer::describe);
        say("txn describe an empty id", producer.copy("")::describe);
        producer.init();
        TransactionalProducer stale = producer.copy();
        producer.init();
        producer.write(topic, "a");
        List<Long> own = List.of(producer.producerId);
        for (String state : List.of("Ongoing", "Empty", "Dead", "PrepareEpochFence", "ongoing")) {
            say("txn list in state " + state, () ->
                    list(producer, new ListTransactionsRequestData().setProducerIdFilters(own).setStateFilters(List.of(state))));
        }
        for (long millis : List.of(0L, 3_600_000L)) {
            say("txn list older than " + millis, () ->
                    list(producer, new ListTransactionsRequestData().setProducerIdFilters(own).setDurationFilter(millis)));
        }
        for (String pattern : List.of(".*admin", "admin", "", "(")) {
            say("txn list by pattern '" + pattern + "'", () ->
                    list(producer, new ListTransactionsRequestData().setProducerIdFilters(own).setTransactionalIdPattern(pattern)));
        }
        say("txn marker for an unknown partition", () -> ask(topic, 1, marker(producer, RUN + "none", false)));
        say("txn marker with an old epoch", () -> ask(topic, 1, marker(stale, topic, false)));
        say("txn marker that aborts", () -> ask(topic, 1, marker(producer, topic, false)));
        say("txn fetch after that marker", () -> fetch(topic, 12, COMMITTED, 0));
        say("txn marker with nothing open", () -> ask(topic, 1, marker(producer, topic, false)));
        say("txn marker that commits", () -> ask(topic, 1, marker(producer, topic, true)));
        producer.end(false);
    }

    private static String list(TransactionalProducer producer, ListTransactionsRequestData request) throws Exception {
        return TransactionalProducer.stable(Wire.text(producer.ask(2, request)));
    }

    private static WriteTxnMarkersRequestData marker(TransactionalProducer producer, String topic, boolean commit) {
        return new WriteTxnMarkersRequestData()
                .setMarkers(List.of(new WritableTxnMarker()
                        .setProducerId(producer.producerId)
                        .setProducerEpoch(producer.epoch)
                        .setTransactionResult(commit)
                        .setTopics(List.of(new WritableTxnMarkerTopic().setName(topic).setPartitionIndexes(List.of(0))))));
    }

    private String producers(String topic) throws Exception {
        var wanted = new DescribeProducersRequestData.TopicRequest().setName(topic).setPartitionIndexes(List.of(0));
        var request = new DescribeProducersRequestData();
        request.topics().add(wanted);
        return ask(topic, 0, request).replaceAll("coordinatorEpoch=\\d+", "coordinatorEpoch=E");
    }

    /** The request waits for its whole timeout, so that the response has everything that can be read. */
    private String fetch(String topic, int version, int isolation, long offset) throws Exception {
        var partition = new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
        var request = new FetchRequestData()
                .setIsolationLevel((byte) isolation)
                .setMaxWaitMs(200)
                .setMinBytes(1 << 19)
                .setTopics(List.of(new FetchTopic().setTopic(topic).setPartitions(List.of(partition))));
        return ask(topic, version, request);
    }

    private String ask(String topic, int version, ApiMessage request) throws Exception {
        return TransactionalProducer.stable(wire.askLeader(topic, version, request));
    }
}
