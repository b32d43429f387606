// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.share.TestMember.ACCEPT;
import static io.varve.kafka.share.TestMember.GROUP;
import static io.varve.kafka.share.TestMember.REJECT;
import static io.varve.kafka.share.TestMember.RELEASE;
import static io.varve.kafka.share.TestMember.RENEW;
import static io.varve.kafka.share.TestMember.TOPIC;
import static io.varve.kafka.share.TestMember.only;
import static io.varve.kafka.share.TestMember.ranges;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestSecurity;
import io.varve.kafka.fixture.RecordRequests;
import io.varve.kafka.fixture.TestConnection;
import io.varve.kafka.fixture.TestDataListener;
import io.varve.kafka.wire.ShareRequestParser;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopicCollection;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Partition 0 begins with one batch of five records. */
@Timeout(60)
class ShareFetchTest {
    private static final int SHORT_WAIT_MILLIS = 30;
    private static final byte RECORD_LIMIT = 1;

    @TempDir
    private Path path;

    private final Map<String, String> configs = new HashMap<>();

    @AutoClose
    private TestDataListener listener;

    private TestMember first;
    private TestMember second;

    @BeforeEach
    void start() throws IOException {
        listener = new TestDataListener(path, new TestDataPlane.Setup());
        listener.control.withQueues();
        configure(GroupConfigCatalog.AUTO_OFFSET_RESET, "earliest");
        first = new TestMember(listener.connect(), "first");
        second = new TestMember(listener.connect(), "second");
        produce(5);
    }

    private void configure(String name, String value) {
        configs.put(name, value);
        configs.putIfAbsent(GroupConfigCatalog.BACKOFF_MS, "0"); // The tests expect released records in the next fetch.
        listener.node.image.plus(new MetadataRecord.GroupConfigRecord(GROUP, GroupConfig.of(configs)));
        listener.control.queues.imageChanged();
    }

    private void produce(int records) throws IOException {
        var request = RecordRequests.produce(NAME, RecordRequests.batch(Compression.NONE, new long[records]));
        assertThat(listener.connect().ask((short) 11, request).errorCounts()).containsOnlyKeys(Errors.NONE);
    }

    @ParameterizedTest
    @ValueSource(shorts = {1, 2})
    void shouldDeliverReleasedRecordsAgainAndNoOthers(short version) throws IOException {
        first.version = version;
        configure(GroupConfigCatalog.LOCK_DURATION_MS, "45000");
        ShareFetchResponseData response = first.ask(first.fetch(0));
        assertThat(ranges(response)).containsExactly("0..4#1");
        assertThat(response.acquisitionLockTimeoutMs()).isEqualTo(45_000);

        assertThat(first.acknowledge(0, 4, ACCEPT, RELEASE, REJECT, (byte) 0, RELEASE))
                .isEqualTo(Errors.NONE);

        response = second.ask(second.fetch(0));
        assertThat(ranges(response)).containsExactly("1..1#2", "4..4#2");
        assertThat(((MemoryRecords) only(response).records()).records())
                .map(Record::offset)
                .contains(1L, 4L);
    }

    @Test
    void shouldListAnEmptyPartitionOnlyInTheFirstResponseOfASession() throws IOException {
        assertThat(only(first.ask(first.fetch(1).setMaxWaitMs(0))).partitionIndex())
                .isEqualTo(1);
        assertThat(first.ask(first.fetch(1).setMaxWaitMs(0)).responses()).isEmpty();
    }

    @Test
    void shouldDivideTheAcquiredRecordsBetweenBatchesAtTheRequestedSize() throws IOException {
        produce(1);
        produce(2);
        produce(4);

        assertThat(first.take(first.fetch(0).setBatchSize(3))).containsExactly("0..4#1", "5..7#1", "8..11#1");
    }

    @Test
    void shouldExceedMaxRecordsOnlyToFinishABatch() throws IOException {
        produce(5);

        assertThat(first.take(first.fetch(0).setMaxRecords(2).setShareAcquireMode(RECORD_LIMIT)))
                .containsExactly("0..1#1");
        assertThat(first.take(first.fetch().setMaxRecords(2))).containsExactly("2..4#1");
    }

    @Test
    void shouldExceedMaxBytesOnlyWithTheFirstBatch() throws IOException {
        produce(5);
        produce(5);
        produce(5);
        int batchBytes = RecordRequests.batch(Compression.NONE, new long[5]).remaining();

        assertThat(first.take(first.fetch(0).setMaxBytes(1))).containsExactly("0..4#1");
        assertThat(first.take(first.fetch().setMaxBytes(2 * batchBytes - 1))).containsExactly("5..9#1");
        assertThat(first.take(first.fetch().setMaxBytes(2 * batchBytes))).containsExactly("10..19#1");
    }

    @Test
    void shouldAcknowledgeAndWaitForRecordsInOneRequest() throws IOException {
        first.ask(first.fetch(0));
        first.connection.send(first.version, first.version, first.fetchAfter(0, 4, ACCEPT));

        produce(2);

        var response = (ShareFetchResponseData)
                first.connection.answer(ApiKeys.SHARE_FETCH, first.version).data();
        assertThat(ranges(response)).containsExactly("5..6#1");
        assertThat(only(response).acknowledgeErrorCode()).isZero();
    }

    @Test
    void shouldApplyNoneOfAPartitionsAcknowledgementsIfOneIsRefused() throws IOException {
        first.ask(first.fetch(0).setMaxRecords(3).setShareAcquireMode(RECORD_LIMIT));
        second.ask(second.fetch(0));

        var lost = first.fetchAfter(2, 3, RELEASE, ACCEPT).setMaxRecords(0);
        assertThat(only(first.ask(lost)).acknowledgeErrorCode()).isEqualTo(Errors.INVALID_RECORD_STATE.code());
        assertThat(first.acknowledge(1, 2, RELEASE, (byte) 9)).isEqualTo(Errors.INVALID_REQUEST);

        assertThat(first.acknowledge(0, 2, ACCEPT)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldRenewWithoutAcquiringUnlessTheGroupForbidsIt() throws IOException {
        first.ask(first.fetch(0));
        produce(1);
        assertThat(first.error(first.fetchAfter(0, 4, RENEW).setIsRenewAck(true)))
                .isEqualTo(Errors.INVALID_REQUEST);

        ShareFetchResponseData response = first.ask(first.fetchAfter(0, 4, RENEW)
                .setIsRenewAck(true)
                .setMaxWaitMs(0)
                .setMaxBytes(0)
                .setMaxRecords(0));

        assertThat(only(response).acknowledgeErrorCode()).isZero();
        assertThat(ranges(response)).isEmpty();
        configure(GroupConfigCatalog.RENEW_ENABLE, "false");
        assertThat(first.error(first.acknowledgement(0, 4, RENEW).setIsRenewAck(true)))
                .isEqualTo(Errors.INVALID_RECORD_STATE);
        assertThat(first.acknowledge(0, 4, ACCEPT)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldAcceptOnlyTheNextEpochOfAnOpenSession() throws IOException {
        assertThat(first.error(first.fetch(0).setShareSessionEpoch(1))).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
        assertThat(first.error(first.fetch().setShareSessionEpoch(-1))).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
        assertThat(first.error(first.fetchAfter(0, 0, ACCEPT))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(first.error(first.fetch(0).setMemberId(""))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(first.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH);

        first.ask(first.fetch(0));

        assertThat(first.ask(first.fetch().setShareSessionEpoch(2)).errorMessage())
                .contains("epoch 2, but the next one is 1");
        assertThat(first.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.NONE);
        assertThat(first.error(first.fetch().setShareSessionEpoch(1))).isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH);
    }

    @Test
    void shouldKeepTheLocksOfAForgottenPartitionAndDeliverNoMoreOfIt() throws IOException {
        first.ask(first.fetch(0, 1));
        produce(1);
        var forgotten = List.of(new ForgottenTopic().setTopicId(TOPIC).setPartitions(List.of(0)));

        assertThat(first.take(first.fetch(0).setForgottenTopicsData(forgotten).setMaxWaitMs(SHORT_WAIT_MILLIS)))
                .isEmpty();

        assertThat(first.acknowledge(0, 4, ACCEPT)).isEqualTo(Errors.NONE);
        assertThat(first.take(first.fetch(0))).containsExactly("5..5#1");
    }

    @Test
    void shouldReleaseWhatTheFinalRequestDoesNotAcknowledge() throws IOException {
        first.ask(first.fetch(0));

        assertThat(first.error(first.acknowledgement(0, 2, ACCEPT).setShareSessionEpoch(-1)))
                .isEqualTo(Errors.NONE);

        assertThat(second.take(second.fetch(0))).containsExactly("3..4#2");
        assertThat(first.error(first.fetch().setShareSessionEpoch(2))).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
    }

    @Test
    void shouldReleaseTheRecordsOfALostConnectionWhileItsFetchWaits() throws IOException {
        first.ask(first.fetch(0));
        first.connection.send(first.version, first.version, first.fetch());

        first.connection.close();

        assertThat(second.take(second.fetch(0))).containsExactly("0..4#2");
    }

    @Test
    void shouldKeepLocksWhenASessionIsReopenedOnItsConnectionButNotOnAnother() throws IOException {
        first.ask(first.fetch(0));
        first.ask(first.fetch(0).setShareSessionEpoch(0).setMaxWaitMs(0));
        assertThat(first.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.NONE);

        TestMember reconnected = new TestMember(listener.connect(), first.id);

        assertThat(reconnected.take(reconnected.fetch(0))).containsExactly("1..4#2");
    }

    @Test
    void shouldNotContinueASessionForAnotherUser() throws IOException {
        TestMember owner = new TestMember(connectAs("alice"), "shared");
        owner.ask(owner.fetch(0));
        TestMember other = new TestMember(connectAs("bob"), owner.id);
        other.epoch = owner.epoch;

        assertThat(other.acknowledge(0, 4, REJECT)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
        other.epoch = owner.epoch;
        assertThat(other.ask(other.fetch()).errorCode()).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND.code());

        TestMember again = new TestMember(connectAs("alice"), owner.id);
        again.epoch = owner.epoch;
        assertThat(again.acknowledge(0, 4, ACCEPT)).isEqualTo(Errors.NONE);
    }

    private TestConnection connectAs(String user) throws IOException {
        listener.node.security.user(user);
        TestConnection connection = listener.connect();
        connection.ask((short) 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
        byte[] token = ("\0" + user + "\0" + TestSecurity.PASSWORD).getBytes(StandardCharsets.UTF_8);
        assertThat(connection
                        .ask((short) 1, new SaslAuthenticateRequestData().setAuthBytes(token))
                        .errorCounts())
                .containsOnlyKeys(Errors.NONE);
        return connection;
    }

    @Test
    void shouldContinueASessionOnAnotherConnectionOfItsMember() throws IOException {
        first.ask(first.fetch(0));
        TestMember other = new TestMember(listener.connect(), first.id);
        other.epoch = first.epoch;

        assertThat(other.acknowledge(0, 4, ACCEPT, ACCEPT, ACCEPT, RELEASE, RELEASE))
                .isEqualTo(Errors.NONE);
        assertThat(other.take(other.fetch())).containsExactly("3..4#2");

        assertThat(first.acknowledge(3, 4, ACCEPT)).isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH);
        first.epoch = other.epoch;
        assertThat(first.acknowledge(3, 4, ACCEPT)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldNameTheNewLeaderAndResumeWhenThePartitionReturns() throws IOException {
        first.ask(first.fetch(0));
        listener.node.leader(0, 2);
        listener.control.queues.imageChanged();

        ShareFetchResponseData response = first.ask(first.fetch());

        assertThat(only(response).errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertThat(only(response).currentLeader().leaderId()).isEqualTo(2);
        assertThat(response.nodeEndpoints().find(2)).isNotNull();
        var refused = first.ask(first.acknowledgement(0, 4, ACCEPT));
        assertThat(refused.responses().find(TOPIC).partitions().get(0).errorCode())
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertThat(refused.nodeEndpoints().find(2)).isNotNull();

        listener.node.leader(0, 1);
        listener.control.queues.imageChanged();
        List<String> again = await().pollDelay(Duration.ZERO)
                .pollInSameThread()
                .until(() -> first.take(first.fetch()), ranges -> !ranges.isEmpty());
        assertThat(again).containsExactly("0..4#1"); // Q8
    }

    @Test
    void shouldReportUnknownPartitionsWithoutWaiting() throws IOException {
        ShareFetchRequestData unknownTopic = second.fetch(0);
        unknownTopic.topics().iterator().next().setTopicId(new Uuid(7, 7));

        assertThat(only(first.ask(first.fetch(9))).errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        assertThat(only(second.ask(unknownTopic)).errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
    }

    @Test
    void shouldNeedReadOnTheGroupAndTheTopicAndNotRevealTheTopicsName() throws IOException {
        listener.node.security.enforce();
        assertThat(first.error(first.fetch(0))).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);

        listener.node.security.allow("ANONYMOUS", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, GROUP);
        ShareFetchResponseData response = first.ask(first.fetch(0));
        assertThat(only(response).errorCode()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        assertThat(response.toString()).doesNotContain(NAME);

        listener.node.security.allow("ANONYMOUS", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, NAME);
        assertThat(first.take(first.fetch())).containsExactly("0..4#1");
    }

    @Test
    @Tag("slow")
    void shouldRefuseASessionAboveTheLimitUntilAnotherIsClosed() throws IOException {
        for (int i = 0; i < ShareSessions.SESSIONS_MAX; i++) {
            var opening = first.fetch().setMemberId("m" + i).setShareSessionEpoch(0);
            assertThat(first.error(opening.setMaxRecords(0))).isEqualTo(Errors.NONE);
        }
        assertThat(second.error(second.fetch(0).setMaxWaitMs(0))).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED);

        first.ask(first.fetch().setMemberId("m0").setShareSessionEpoch(-1));

        assertThat(second.take(second.fetch(0))).containsExactly("0..4#1");
    }

    @Test
    @Tag("slow")
    void shouldRefuseASessionWhileTheOthersHaveTooManyPartitions() throws IOException {
        for (int i = 0; i < ShareSessions.PARTITIONS_MAX / ShareRequestParser.PARTITIONS_MAX; i++) {
            assertThat(first.error(largest().setMemberId("m" + i))).isEqualTo(Errors.NONE);
        }
        assertThat(second.error(second.fetch(0).setMaxWaitMs(0))).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED);

        first.ask(first.fetch().setMemberId("m0").setShareSessionEpoch(-1));

        assertThat(second.take(second.fetch(0))).containsExactly("0..4#1");
    }

    @Test
    void shouldCloseASessionThatGrowsAboveItsLimit() throws IOException {
        assertThat(first.error(largest())).isEqualTo(Errors.NONE);

        assertThat(first.ask(first.fetch(ShareRequestParser.PARTITIONS_MAX)).errorMessage())
                .startsWith("the share session would have more than 10000 partitions");

        assertThat(first.error(first.fetch())).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
    }

    @ParameterizedTest
    @ValueSource(shorts = {1, 2})
    void shouldRefuseARequestWithTooManyPartitionsOrTopicsAndKeepItsSession(short version) throws IOException {
        first.version = version;
        first.ask(first.fetch(0));
        var partitions = first.fetch(
                IntStream.rangeClosed(0, ShareRequestParser.PARTITIONS_MAX).toArray());
        var topics = first.acknowledgement(0, 4, ACCEPT)
                .setTopics(new AcknowledgeTopicCollection(2 * ShareRequestParser.PARTITIONS_MAX));
        for (int i = 0; i <= ShareRequestParser.PARTITIONS_MAX; i++) {
            topics.topics().add(new AcknowledgeTopic().setTopicId(new Uuid(7, 1_009L * i)));
        }

        ShareFetchResponseData refused = first.ask(partitions);

        assertThat(refused.errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(refused.errorMessage()).startsWith("the request names at least 10001 partitions");
        assertThat(first.ask(topics).errorMessage()).startsWith("the request names at least 10001 topics");
        assertThat(first.acknowledge(0, 4, ACCEPT)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldAnswerARequestWhosePartitionsCollideInKafkasHashTable() throws IOException {
        int count = ShareRequestParser.PARTITIONS_MAX;
        int[] colliding =
                IntStream.range(0, count).map(i -> i * (2 * count + 1)).toArray();

        assertThat(first.error(first.fetch(colliding).setMaxRecords(0))).isEqualTo(Errors.NONE);
    }

    /** Opens a session with as many partitions as it may have, and acquires nothing. */
    private ShareFetchRequestData largest() {
        return first.fetch(IntStream.range(0, ShareRequestParser.PARTITIONS_MAX).toArray())
                .setShareSessionEpoch(0)
                .setMaxRecords(0);
    }

    @Test
    void shouldThrottleAConsumerThatExceedsItsQuota() throws IOException {
        listener.node.security.quota("ANONYMOUS", 0, 10);

        assertThat(first.ask(first.fetch(0)).throttleTimeMs()).isPositive();
    }

    @Test
    void shouldServeFetchAndShareFetchOnOneConnection() throws IOException {
        assertThat(first.take(first.fetch(0))).containsExactly("0..4#1");

        var fetched = RecordRequests.fetched(first.connection.ask((short) 12, RecordRequests.fetch(NAME, 0)));

        assertThat(((MemoryRecords) fetched.records()).records()).hasSize(5);
        assertThat(first.acknowledge(0, 4, ACCEPT)).isEqualTo(Errors.NONE);
    }
}
