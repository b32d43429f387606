// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Every key that the listener says it serves: without a login, without a right, and with exactly the one that Kafka wants. */
@Timeout(180)
class EveryKafkaKeyIT {

    private static final String THING = "thing";
    private static final Set<ApiKeys> OPEN =
            Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

    /** They answer whoever has logged in, and leave out what is hidden. */
    private static final Set<ApiKeys> KNOWN =
            Set.of(ApiKeys.DESCRIBE_CLUSTER, ApiKeys.LIST_GROUPS, ApiKeys.LIST_TRANSACTIONS);

    /** ShareFetch and ShareAcknowledge reach a topic only within a session, so ShareFetchTest checks that permission. */
    private static final String RIGHTS = """
            WRITE TOPIC: PRODUCE INIT_PRODUCER_ID
            READ TOPIC: FETCH DESCRIBE_PRODUCERS
            DESCRIBE TOPIC: METADATA LIST_OFFSETS OFFSET_FOR_LEADER_EPOCH DESCRIBE_TOPIC_PARTITIONS
            CREATE TOPIC: CREATE_TOPICS
            ALTER TOPIC: CREATE_PARTITIONS
            DESCRIBE_CONFIGS TOPIC: DESCRIBE_CONFIGS
            ALTER_CONFIGS TOPIC: ALTER_CONFIGS INCREMENTAL_ALTER_CONFIGS
            READ GROUP: JOIN_GROUP SYNC_GROUP HEARTBEAT LEAVE_GROUP
            READ GROUP, READ TOPIC: OFFSET_COMMIT CONSUMER_GROUP_HEARTBEAT STREAMS_GROUP_HEARTBEAT
            DESCRIBE GROUP: FIND_COORDINATOR DESCRIBE_GROUPS CONSUMER_GROUP_DESCRIBE STREAMS_GROUP_DESCRIBE
            DESCRIBE GROUP, DESCRIBE TOPIC: OFFSET_FETCH
            DELETE GROUP: DELETE_GROUPS
            DELETE GROUP, READ TOPIC: OFFSET_DELETE
            DESCRIBE CLUSTER: DESCRIBE_LOG_DIRS DESCRIBE_QUORUM LIST_PARTITION_REASSIGNMENTS DESCRIBE_ACLS DESCRIBE_USER_SCRAM_CREDENTIALS
            ALTER CLUSTER: ALTER_PARTITION_REASSIGNMENTS ELECT_LEADERS CREATE_ACLS DELETE_ACLS ALTER_USER_SCRAM_CREDENTIALS WRITE_TXN_MARKERS
            DESCRIBE_CONFIGS CLUSTER: LIST_CONFIG_RESOURCES DESCRIBE_CLIENT_QUOTAS
            ALTER_CONFIGS CLUSTER: ALTER_CLIENT_QUOTAS
            WRITE TRANSACTIONAL_ID: END_TXN
            WRITE TRANSACTIONAL_ID, WRITE TOPIC: ADD_PARTITIONS_TO_TXN
            WRITE TRANSACTIONAL_ID, READ GROUP: ADD_OFFSETS_TO_TXN
            WRITE TRANSACTIONAL_ID, READ GROUP, READ TOPIC: TXN_OFFSET_COMMIT
            DESCRIBE TRANSACTIONAL_ID: DESCRIBE_TRANSACTIONS
            READ GROUP: SHARE_FETCH SHARE_ACKNOWLEDGE
            READ GROUP, READ TOPIC: SHARE_GROUP_HEARTBEAT ALTER_SHARE_GROUP_OFFSETS
            DESCRIBE GROUP, DESCRIBE TOPIC: SHARE_GROUP_DESCRIBE DESCRIBE_SHARE_GROUP_OFFSETS
            DELETE GROUP, READ TOPIC: DELETE_SHARE_GROUP_OFFSETS
            DELETE TOPIC: DELETE_RECORDS DELETE_TOPICS
            """;

    private Uuid topicId = Uuid.ZERO_UUID;

    @Test
    void shouldWantALoginAndKafkasRightForEach(@TempDir Path directory) throws Exception {
        try (SecureNode node = new SecureNode(directory);
                Socket known = new Socket("127.0.0.1", node.kafkaPortInTheClear)) {
            node.password("nobody", SecureNode.PASSWORD);
            node.topic(THING);
            topicId = Uuid.fromString(
                    node.admin.admin().describeTopic(THING).join().topicId());
            Map<ApiKeys, Short> served = new EnumMap<>(ApiKeys.class);
            ((ApiVersionsResponseData)
                            ask(known, ApiKeys.API_VERSIONS, (short) 0).data())
                    .apiKeys()
                    .forEach(api -> served.put(ApiKeys.forId(api.apiKey()), api.maxVersion()));
            System.out.println(served.size() + " keys");
            served.keySet().removeAll(OPEN);
            served.put(ApiKeys.DELETE_TOPICS, (short) 5); // Version 6 refuses the sample, which has a name and an id.
            for (var api : served.entrySet()) {
                try (Socket stranger = new Socket("127.0.0.1", node.kafkaPortInTheClear)) {
                    assertThatThrownBy(() -> ask(stranger, api.getKey(), api.getValue()))
                            .as("%s", api)
                            .isInstanceOf(IOException.class);
                }
            }
            ask(known, ApiKeys.SASL_HANDSHAKE, (short) 1);
            ask(known, ApiKeys.SASL_AUTHENTICATE, (short) 1);
            for (String line : RIGHTS.lines().toList()) {
                String[] parts = line.split(": ", -1);
                for (String name : parts[1].split(" ", -1)) {
                    ApiKeys key = ApiKeys.valueOf(name);
                    short version = served.remove(key);
                    assertThat(ask(known, key, version).errorCounts().toString())
                            .as(name)
                            .contains("AUTHORIZATION_FAILED");
                    Runnable takeBack = node.allow(
                            "nobody",
                            Arrays.stream(parts[0].split(", ", -1))
                                    .map(right -> right + " " + THING)
                                    .toArray(String[]::new));
                    assertThat(ask(known, key, version).errorCounts().toString())
                            .as(name)
                            .doesNotContain("AUTHORIZATION_FAILED");
                    takeBack.run();
                }
            }
            assertThat(served).as("keys without a line above").containsOnlyKeys(KNOWN);
        }
    }

    private AbstractResponse ask(Socket socket, ApiKeys key, short version) throws IOException {
        RequestHeader header = new RequestHeader(key, version, "test", 1);
        ByteBuffer request = ByteBuffer.allocate(4_096)
                .putInt(0)
                .put(MessageUtil.toByteBufferAccessor(header.data(), header.headerVersion())
                        .buffer());
        ((Struct) sample("", key.messageType.requestSchemas()[version])).writeTo(request);
        socket.getOutputStream()
                .write(request.putInt(0, request.position() - Integer.BYTES).array(), 0, request.position());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
    }

    /** One of everything, with the name or the id of the thing wherever one fits. */
    private @Nullable Object sample(String field, Type type) {
        if ((field.equals("transactional_id") && type.isNullable()) || field.equals("cursor")) {
            return null;
        }
        if (type instanceof Schema schema) {
            Struct struct = new Struct(schema);
            for (BoundField one : schema.fields()) {
                struct.set(one, sample(one.def.name, one.def.type));
            }
            return struct;
        }
        if (type.isArray()) {
            return new Object[] {sample(field, type.arrayElementType().orElseThrow())};
        }
        return switch (type.toString().replaceAll("COMPACT_|NULLABLE_", "")) {
            case "STRING" -> field.equals("mechanism") ? "PLAIN" : THING;
            case "BYTES" -> ByteBuffer.wrap(("\0nobody\0" + SecureNode.PASSWORD).getBytes(UTF_8));
            case "RECORDS" -> MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
            case "UUID" -> topicId;
            case "BOOLEAN" -> false;
            case "INT8" ->
                (byte)
                        (field.startsWith("resource_type")
                                ? 2
                                : field.matches(".*(pattern_type|operation|permission).*") ? 3 : 0);
            case "INT16" -> (short) 1;
            case "UINT16" -> 1;
            case "INT32" -> field.equals("response_partition_limit") ? 1 : 0;
            case "INT64" -> 0L;
            case "FLOAT64" -> 1.0;
            default -> new TreeMap<Integer, Object>(); // tagged fields
        };
    }
}
