// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.proto.v1.Operation.OPERATION_READ;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.data.ReadSession;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.EncodeValuesRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaType;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Searches a real partition whose records 0, 1 and 2 are shipped orders in Avro, Protobuf and JSON Schema. */
@Timeout(60)
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DecodedSearchTest {
    private static final String SHIPPED = "{\"status\" : \"SHIPPED\", \"cents\" : 123456}";

    @AutoClose
    private final TestRegistry schemas = new TestRegistry();

    @AutoClose
    private TestDataPlane node;

    @BeforeAll
    void start(@TempDir Path path) {
        node = new TestDataPlane(path);
        node.plane.decodeWith(schemas.registry::decodeValues);
        register("avro", SchemaType.SCHEMA_TYPE_AVRO, """
                {"type": "record", "name": "Order", "fields": [
                  {"name": "status", "type": {"type": "enum", "name": "Status", "symbols": ["OPEN", "SHIPPED"]}},
                  {"name": "cents", "type": "int"}]}""");
        register("protobuf", SchemaType.SCHEMA_TYPE_PROTOBUF, """
                syntax = "proto3";
                message Order { Status status = 1; int32 cents = 2; }
                enum Status { OPEN = 0; SHIPPED = 1; }""");
        register("json", SchemaType.SCHEMA_TYPE_JSON, "{\"type\": \"object\"}");
        register("key", SchemaType.SCHEMA_TYPE_AVRO, "\"long\"");
        var append = AppendRequest.newBuilder().setTopic(NAME).setPartition(0);
        for (String subject : List.of("avro", "protobuf", "json")) {
            append.addRecordsBuilder().setValueBytes(encode(subject, SHIPPED));
        }
        append.addRecordsBuilder()
                .setKeyBytes(encode("key", "4711"))
                .setValueBytes(encode("avro", "{\"status\":\"OPEN\",\"cents\":1}"));
        append.addRecords(NewRecord.newBuilder().setValueText("plain"));
        ByteString unknownId = ByteString.fromHex("0000000063");
        append.addRecordsBuilder().setValueBytes(unknownId.concat(ByteString.copyFromUtf8("plain")));
        ByteString framed = encode("avro", "{\"status\":\"OPEN\",\"cents\":777}");
        append.addRecordsBuilder()
                .setValueBytes(framed.substring(5))
                .addHeadersBuilder()
                .setKey("__value_schema_id")
                .setValue(framed.substring(0, 5));
        node.plane.appends().append(Caller.cluster(), append.build()).join();
    }

    @ParameterizedTest
    @ValueSource(strings = {"shipped", "2345", "\"cents\":123456", "\"status\": \"SHIPPED\""})
    void shouldFindEnumsNumbersAndFieldNamesWhicheverNodeLeads(String text) {
        for (int leader = 1; leader <= 2; leader++) {
            node.leader(leader);

            assertThat(offsets(Caller.cluster(), valueContains(text))).containsExactly(0L, 1L, 2L);
        }
    }

    @Test
    void shouldFindAValueWhoseSchemaIsNamedInAHeader() {
        assertThat(offsets(Caller.cluster(), valueContains("777"))).containsExactly(6L);
    }

    @Test
    void shouldFindADecodedKeyByAPartOrTheWhole() {
        var part = valueContains("open");
        part.getFilterBuilder().setKeyContains("471");

        assertThat(offsets(Caller.cluster(), part)).containsExactly(3L);
        assertThat(offsets(Caller.cluster(), valueContains("").setKey(ByteString.copyFromUtf8("4711"))))
                .containsExactly(3L);
        assertThat(offsets(Caller.cluster(), valueContains("").setKey(ByteString.copyFromUtf8("471"))))
                .isEmpty();
    }

    @Test
    void shouldSearchTheBytesOfWhatCannotBeDecoded() {
        assertThat(offsets(Caller.cluster(), valueContains("plain"))).containsExactly(4L, 5L);
    }

    @Test
    void shouldSearchOnlyTheBytesByDefault() {
        var request = valueContains("shipped");
        request.getFilterBuilder().clearMatchDecoded();

        assertThat(offsets(Caller.cluster(), request)).containsExactly(2L);
    }

    @Test
    void shouldMatchNothingOfASchemaThatTheCallerMayNotReadWhicheverNodeLeads() {
        Caller ann = schemas.security.user("ann");
        schemas.security
                .enforce()
                .allow("ann", OPERATION_READ, Resource.RESOURCE_TOPIC, NAME)
                .allow("ann", OPERATION_READ, Resource.RESOURCE_SUBJECT, "protobuf");
        for (int leader = 1; leader <= 2; leader++) {
            node.leader(leader);

            assertThat(offsets(ann, valueContains("\"cents\": 123456"))).containsExactly(1L);
        }
    }

    private static ReadRequest.Builder valueContains(String text) {
        var request = ReadRequest.newBuilder().setTopic(NAME);
        request.getFilterBuilder().setValueContains(text).setMatchDecoded(true);
        return request;
    }

    /** Reads to the end, because the registry may end a read early on a busy machine. */
    private List<Long> offsets(Caller caller, ReadRequest.Builder request) {
        List<Long> offsets = new ArrayList<>();
        ReadResponse read;
        do {
            try (ReadSession session = node.plane.reads(caller, (why, othersWait) -> {})) {
                read = session.read(request.build()).join();
            }
            read.getRecordsList().forEach(record -> offsets.add(record.getOffset()));
            request.setOffset(read.getNextOffset());
        } while (read.getNextOffset() < read.getHighWatermark());
        return offsets;
    }

    private void register(String subject, SchemaType type, String text) {
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(subject)
                .setSchema(Schema.newBuilder().setType(type).setText(text));
        schemas.registry.registerSchema(Caller.cluster(), request.build()).join();
    }

    private ByteString encode(String subject, String json) {
        var request = EncodeValuesRequest.newBuilder().setSubject(subject).addValues(json);
        return schemas.registry
                .encodeValues(Caller.cluster(), request.build())
                .join()
                .getValues(0)
                .getValue();
    }
}
