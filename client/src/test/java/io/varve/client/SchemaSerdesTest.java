// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.Timestamp;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.errors.SerializationException;
import io.varve.client.internal.Errors;
import io.varve.client.internal.messages.SchemaHeaders;
import io.varve.client.internal.schema.SchemaSerde;
import io.varve.proto.v1.SchemaVersion;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericContainer;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.avro.specific.SpecificRecordBase;
import org.apache.avro.util.ClassSecurityValidator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SchemaSerdesTest {
    private static final Schema OLD =
            SchemaBuilder.record("Order").fields().requiredInt("id").endRecord();

    private final Registry registry = new Registry();
    private final SchemaSerdes serdes = SchemaSerdes.forValues(registry);
    private final GenericRecord order =
            new GenericRecordBuilder(OLD).set("id", 3).build();

    @Test
    void aSchemaIsRegisteredAndFetchedOnce() {
        Serde<GenericRecord> serde = serdes.avro(GenericRecord.class);

        roundTrip(serde, order, "000000000106");
        roundTrip(serde, order, "000000000106");

        assertThat(registry.calls).containsExactly("register t-value", "schema 1");
    }

    @Test
    void aGuidInAHeaderIsLookedUpOnceAndOnlyBySerdesWithSchemas() {
        Serde<GenericRecord> serde = serdes.avro(GenericRecord.class);
        serde.serialize("t", order);
        var headers = List.of(new Header(SchemaHeaders.VALUE, hex("01" + "00".repeat(15) + "01")));

        for (int i = 0; i < 2; i++) {
            assertThat(SchemaSerde.deserialize(serde, "t", hex("06"), headers, SchemaHeaders.VALUE))
                    .isEqualTo(order);
        }
        assertThat(SchemaSerde.deserialize(Serde.bytes(), "t", hex("06"), headers, SchemaHeaders.VALUE))
                .isEqualTo(hex("06"));
        assertThat(registry.calls).containsExactly("register t-value", "id 1", "schema 1");
    }

    @Test
    void primitivesNeedNoRecordAndBytesHaveNoLength() {
        roundTrip(SchemaSerdes.forKeys(registry).autoRegister(false).avro(String.class), "a", "00000000010261");
        roundTrip(serdes.avro(byte[].class), new byte[] {7}, "000000000207");

        assertThat(registry.calls).startsWith("lookup t-key");
    }

    @Test
    void aReaderSchemaOrAGeneratedClassFillsInNewFields() {
        byte[] old = serdes.avro(GenericRecord.class).serialize("t", order);
        assertThat(serdes.avro(GenericRecord.class, Order.SCHEMA$.toString())
                        .deserialize("t", old)
                        .get("count"))
                .isEqualTo(1);
        assertThatThrownBy(() -> serdes.avro(Order.class)).isInstanceOf(SecurityException.class);

        var trusted = ClassSecurityValidator.getGlobal();
        ClassSecurityValidator.setGlobal(type -> type == Order.class || trusted.isTrusted(type));
        try {
            Serde<Order> serde = serdes.avro(Order.class);
            roundTrip(serde, serde.deserialize("t", old), "00000000020602");
        } finally {
            ClassSecurityValidator.setGlobal(trusted);
        }
    }

    @Test
    void aReaderSchemaMayHaveLargerItemsThanTheWrittenOnes() {
        Schema lines = Schema.createArray(OLD);
        Schema priced = Schema.createArray(SchemaBuilder.record("Order")
                .fields()
                .requiredInt("id")
                .name("price")
                .type()
                .doubleType()
                .doubleDefault(1.5)
                .endRecord());
        byte[] old = serdes.avro(GenericContainer.class).serialize("t", new GenericData.Array<>(lines, List.of(order)));

        assertThat(serdes.avro(GenericContainer.class, priced.toString()).deserialize("t", old))
                .hasToString("[{\"id\": 3, \"price\": 1.5}]");
    }

    @Test
    void protobufWritesThePathOfItsMessage() {
        roundTrip(
                serdes.protobuf(Timestamp.class),
                Timestamp.newBuilder().setSeconds(1).build(),
                "0000000001000801");
        roundTrip(
                serdes.protobuf(DescriptorProto.ReservedRange.class),
                DescriptorProto.ReservedRange.getDefaultInstance(),
                "0000000002040402");
        assertThatThrownBy(() -> serdes.protobuf(Timestamp.class).deserialize("t", hex("0000000001feffffff0f")))
                .isInstanceOf(SerializationException.class);
    }

    @Test
    void protobufRegistersEachImportOnceBeforeItsUsers() {
        serdes.protobuf(SchemaVersion.class).serialize("t", SchemaVersion.getDefaultInstance());

        assertThat(registry.calls)
                .containsExactlyInAnyOrder(
                        "register varve/v1/error.proto", "register varve/v1/options.proto", "register t-value");
        assertThat(registry.schema(3).references())
                .extracting(SchemaRegistry.Reference::subject)
                .containsExactly("varve/v1/error.proto", "varve/v1/options.proto");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "string" | 0000000001e0ffffff0f | claims more
            {"type":"fixed","name":"F","size":2000000000} | 000000000100 | claims more
            {"type":"array","items":"null"} | 0000000001808080808080808020 | items
            {"type":"array","items":"int"} | 000000000101040000 | size that it claims
            {"type":"record","name":"R","fields":[{"name":"r","type":"R"}]} | 0000000001 | 256 levels
            "int" | 7b7d | without a schema
            "int" | 000000000900 | schema 9 does not exist
            """)
    void invalidDataIsTheRecordsFault(String schema, String bytes, String message) {
        registry.register("s", SchemaRegistry.Definition.of(SchemaRegistry.Type.AVRO, schema));

        assertThatThrownBy(() -> serdes.avro(GenericContainer.class).deserialize("t", hex(bytes)))
                .isInstanceOf(SerializationException.class)
                .hasMessageContaining(message);
    }

    @Test
    void anOutageIsNeitherTheRecordsFaultNorCached() {
        Serde<GenericRecord> serde = serdes.avro(GenericRecord.class);
        byte[] bytes = serde.serialize("t", order);

        registry.isDown = true;
        assertThatThrownBy(() -> serde.deserialize("t", bytes)).isInstanceOf(SchemaRegistryUnavailableException.class);
        registry.isDown = false;
        assertThat(serde.deserialize("t", bytes)).isEqualTo(order);
    }

    @Test
    void anIdThatAMissingPermissionMayHideIsNotTheRecordsFault() {
        registry.metadataOfMiss = Map.of("may_be_hidden_from", "User:shop");

        assertThatThrownBy(() -> serdes.avro(GenericRecord.class).deserialize("t", hex("000000000900")))
                .isInstanceOf(SchemaRegistryUnavailableException.class);
        assertThat(registry.expectedSubject).isEqualTo("t-value");
    }

    private static <T> void roundTrip(Serde<T> serde, T value, String bytes) {
        assertThat(serde.serialize("t", value)).isEqualTo(hex(bytes));
        assertThat(serde.deserialize("t", hex(bytes))).isEqualTo(value);
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    /** Has the members of a generated class that Avro uses. */
    public static final class Order extends SpecificRecordBase {
        public static final Schema SCHEMA$ = SchemaBuilder.record("Order")
                .namespace(SchemaSerdesTest.class.getName())
                .fields()
                .requiredInt("id")
                .name("count")
                .type()
                .intType()
                .intDefault(1)
                .endRecord();
        private static final long serialVersionUID = 1;
        private final int[] values = new int[2];

        @Override
        public Schema getSchema() {
            return SCHEMA$;
        }

        @Override
        public Object get(int field) {
            return values[field];
        }

        @Override
        public void put(int field, Object value) {
            values[field] = (Integer) value;
        }
    }

    /** Records its calls, and gives each schema the next id. */
    private static final class Registry implements SchemaRegistry {
        final List<String> calls = new ArrayList<>();
        final List<Definition> schemas = new ArrayList<>();
        boolean isDown;
        Map<String, String> metadataOfMiss = Map.of();
        String expectedSubject = "";

        @Override
        public Version register(String subject, Definition schema) {
            return add("register " + subject, schema);
        }

        @Override
        public Version lookup(String subject, Definition schema) {
            return add("lookup " + subject, schema);
        }

        private Version add(String call, Definition schema) {
            calls.add(call);
            schemas.add(schema);
            return new Version(1, schemas.size());
        }

        @Override
        public int id(UUID guid, String subject) {
            calls.add("id " + guid.getLeastSignificantBits());
            return (int) guid.getLeastSignificantBits();
        }

        @Override
        public Definition schema(int id, String subject) {
            expectedSubject = subject;
            return schema(id);
        }

        @Override
        public Definition schema(int id) {
            calls.add("schema " + id);
            if (isDown || id > schemas.size()) {
                throw new VarveException(
                        isDown
                                ? Errors.network("down", Outcome.NOT_APPLIED)
                                : new ErrorDetails(
                                        ErrorCode.NOT_FOUND,
                                        "SCHEMA_NOT_FOUND",
                                        "none",
                                        "",
                                        false,
                                        Outcome.NOT_APPLIED,
                                        metadataOfMiss,
                                        null));
            }
            return schemas.get(id - 1);
        }
    }
}
