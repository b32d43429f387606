// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.varve.kafka.fixture.TestConnection;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.requests.AbstractRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** Sends every version of every Kafka request to a real node, with null, empty, unknown and extreme arguments. */
@Tag("slow")
@Timeout(300)
class OddRequestsTest {
    private static final String TOPIC =
            ".*([Tt]opics?[.]+name|topic_data[.]+name|[.]topic|topic_names?[.]*|resource_name)";
    private static final String GROUP = ".*(group_ids?|groups|groups_names|Coordinator[.]key|coordinator_keys)[.]*";
    private static final String MEMBER = ".*member_id";
    private static final Map<String, Object> COMMON_VALUES = Map.of(
            MEMBER,
            "member",
            ".*protocol_type",
            "consumer",
            ".*protocol_name",
            "unknown",
            ".*configs[.]+name",
            "retention.ms",
            ".*configs[.]+value",
            "86400000",
            ".*principal",
            "User:nobody",
            ".*[.]host",
            "*",
            ".*entity_type",
            "user",
            ".*entity_name",
            "nobody",
            ".*ops[.]+key",
            "producer_byte_rate");
    /** These requests end or change what they are about. */
    private static final String CONSUMING =
            "Create(Topics|Partitions)|Delete(Topics|Records|Groups)|(Join|Leave)Group|EndTxn|.*GroupHeartbeat|Share(Fetch|Acknowledge)";

    private static final Logger ROOT = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private static final Queue<String> LOGGED = new ConcurrentLinkedQueue<>();
    private static final AppenderBase<ILoggingEvent> APPENDER = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            if (event.getLevel() == Level.ERROR || event.getThrowableProxy() != null) {
                LOGGED.add(event.getFormattedMessage());
            }
        }
    };

    @AutoClose
    private static TestNode node;

    private static int situations;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        node = TestNode.start(directory, """
                group.initial.rebalance.delay.ms: 0
                listeners:
                - {name: public, bind: "127.0.0.1:0"}
                - {name: kafka, protocol: kafka, bind: "127.0.0.1:0"}
                """);
        for (byte type = 0; type < 2; type++) {
            var situation = new Situation(ApiKeys.FIND_COORDINATOR, Kind.UNKNOWN);
            situation.values.put(".*key_type", type);
            await().until(() ->
                    situation.ask(ApiKeys.FIND_COORDINATOR, 3).toString().contains("errorCode=0"));
            situation.connection.close();
        }
        APPENDER.start();
        ROOT.addAppender(APPENDER);
    }

    @AfterAll
    static void stopWatchingTheLog() {
        ROOT.detachAppender(APPENDER);
    }

    static Stream<ApiKeys> keys() throws IOException {
        return served().apiKeys().stream().map(api -> ApiKeys.forId(api.apiKey()));
    }

    @ParameterizedTest
    @MethodSource("keys")
    void shouldGiveNoUnknownServerErrorAndLogNoStackTrace(ApiKeys key) throws IOException {
        ApiVersion range = served().apiKeys().find(key.id);
        boolean hasGroup = Arrays.toString(key.messageType.requestSchemas()).contains("group");
        List<String> faults = new ArrayList<>();
        for (int version = Math.max(range.minVersion(), key.oldestVersion());
                version <= range.maxVersion();
                version++) {
            for (Kind kind : hasGroup ? EnumSet.allOf(Kind.class) : EnumSet.of(Kind.UNKNOWN, Kind.TOPIC)) {
                faults.addAll(
                        sendVariants(key, version, kind, version == range.maxVersion() && key.name.matches(CONSUMING)));
            }
        }
        assertThat(faults).isEmpty();
    }

    /** @param isRenewed whether each variant gets a new situation, because the one before may have ended it */
    private static List<String> sendVariants(ApiKeys key, int version, Kind kind, boolean isRenewed)
            throws IOException {
        List<String> faults = new ArrayList<>();
        Situation situation = new Situation(key, kind);
        for (OddRequests.Change change : new OddRequests(key, (short) version, Map.of()).changes()) {
            String outcome = situation.outcome(
                    key, (short) version, new OddRequests(key, (short) version, situation.values).with(change));
            if (outcome.equals("closed") || outcome.contains("rrorCode=-1") || !LOGGED.isEmpty()) {
                faults.add("version %d, %s, %.120s: %.200s %s".formatted(version, kind, change, outcome, LOGGED));
                LOGGED.clear();
            }
            if (isRenewed || outcome.equals("closed") || key.name.startsWith("Sasl")) {
                situation.connection.close();
                situation = new Situation(key, kind);
            }
        }
        situation.connection.close();
        return faults;
    }

    /** What exists for a request: nothing, a topic with a record and a transaction, or also a group with a member. */
    private enum Kind {
        UNKNOWN,
        TOPIC,
        CLASSIC_GROUP,
        CONSUMER_GROUP,
        SHARE_GROUP
    }

    private static final class Situation {
        final Map<String, Object> values = new HashMap<>(COMMON_VALUES);
        final TestConnection connection = connect();

        Situation(ApiKeys key, Kind kind) throws IOException {
            String name = "odd" + ++situations;
            values.putAll(Map.of(TOPIC, name, GROUP, name, ".*(?<!Produce.)transactional_ids?[.]*", name));
            if (kind == Kind.UNKNOWN) {
                return;
            }
            values.put(
                    ".*topic_id",
                    ((CreateTopicsResponseData) ask(ApiKeys.CREATE_TOPICS, 7))
                            .topics()
                            .find(name)
                            .topicId());
            ask(ApiKeys.PRODUCE, 12);
            if (Arrays.toString(key.messageType.requestSchemas()).contains("producer_id")) {
                values.put(
                        ".*producer_id", ((InitProducerIdResponseData) ask(ApiKeys.INIT_PRODUCER_ID, 2)).producerId());
                ask(ApiKeys.ADD_PARTITIONS_TO_TXN, 3);
            }
            if (kind != Kind.TOPIC) {
                int epoch = join(kind, key);
                assertThat(epoch).isPositive();
                values.put(".*(generation_id.*|member_epoch)", epoch);
            }
        }

        private int join(Kind kind, ApiKeys key) throws IOException {
            if (kind == Kind.CLASSIC_GROUP) {
                values.put(MEMBER, "");
                var joined = (JoinGroupResponseData) ask(ApiKeys.JOIN_GROUP, 3);
                values.putAll(Map.of(MEMBER, joined.memberId(), "SyncGroup.generation_id", joined.generationId()));
                ask(ApiKeys.SYNC_GROUP, 3);
                return joined.generationId();
            }
            if (kind == Kind.CONSUMER_GROUP) {
                return ((ConsumerGroupHeartbeatResponseData) ask(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1)).memberEpoch();
            }
            int epoch = ((ShareGroupHeartbeatResponseData) ask(ApiKeys.SHARE_GROUP_HEARTBEAT, 1)).memberEpoch();
            if (key == ApiKeys.SHARE_FETCH || key == ApiKeys.SHARE_ACKNOWLEDGE) {
                ask(ApiKeys.SHARE_FETCH, 2);
                values.put(".*share_session_epoch", 1);
            }
            return epoch;
        }

        /** Kafka also closes the connection if its parser refuses the request, and does not answer acks=0. */
        String outcome(ApiKeys key, short version, Struct request) {
            try {
                AbstractRequest.parseRequest(key, version, new ByteBufferAccessor(bytes(request)));
            } catch (RuntimeException e) {
                return "unparsable";
            }
            try {
                return key == ApiKeys.PRODUCE && request.get("acks").equals((short) 0)
                        ? "unanswered"
                        : ask(key, version, request).toString();
            } catch (SocketTimeoutException e) {
                throw new AssertionError("no response to " + request, e);
            } catch (IOException e) {
                return "closed";
            }
        }

        ApiMessage ask(ApiKeys key, int version) throws IOException {
            return ask(key, (short) version, new OddRequests(key, (short) version, values).with(OddRequests.NONE));
        }

        private ApiMessage ask(ApiKeys key, short version, Struct request) throws IOException {
            connection.send(key, version, version, bytes(request));
            return connection.answer(key, version).data();
        }
    }

    private static ByteBuffer bytes(Struct request) {
        ByteBuffer bytes = ByteBuffer.allocate(request.sizeOf());
        request.writeTo(bytes);
        return bytes.flip();
    }

    private static ApiVersionsResponseData served() throws IOException {
        try (TestConnection connection = connect()) {
            return (ApiVersionsResponseData)
                    connection.ask((short) 0, new ApiVersionsRequestData()).data();
        }
    }

    private static TestConnection connect() throws IOException {
        return new TestConnection(node.node().address("kafka").port());
    }
}
