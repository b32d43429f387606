// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static io.varve.schemas.registry.TestRegistry.avro;
import static io.varve.schemas.registry.TestRegistry.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.broker.security.Caller;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.CheckSchemaRequest;
import io.varve.proto.v1.DiffSchemaVersionsRequest;
import io.varve.proto.v1.EncodeValuesRequest;
import io.varve.proto.v1.EncodedValue;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.Schema;
import io.varve.record.Sizes;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Registration, compatibility, modes and deletion, as a client of the REST API sees them. */
@Timeout(60)
class SchemaRegistryTest {
    private static final String REFERS_TO_R = "'references':[{'name':'R','subject':'inner','version':1}]";

    @AutoClose
    private final TestRegistry node = new TestRegistry();

    @Test
    void shouldCreateItsTopicOnlyForTheFirstValidChange() {
        assertThat(node.call("GET /subjects")).isEqualTo("[]");
        assertThat(node.register("a", "{")).startsWith("42201 Invalid schema");
        assertThat(node.image.get().topic("_schemas")).isEmpty();

        assertThat(node.register("a", "'int'")).isEqualTo("{'id':1}");

        assertThat(node.image.get().topic("_schemas").orElseThrow().configs())
                .containsEntry("schema.registry", "own")
                .containsEntry("unclean.recovery", "manual");
        assertThat(node.log.records().get(0).getKey().toStringUtf8().replace('"', '\''))
                .isEqualTo("{'keytype':'SCHEMA','subject':'a','version':1,'magic':1}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO | {'type': 'array', 'items': 'int'}
            JSON | {'type': 'array', 'minItems': 1}
            PROTOBUF | syntax = 'proto3'; message A { int32 a = 1; }
            """)
    void shouldGiveOneIdWhateverTheByteOrderMarkLineEndsAndComments(String type, String text) {
        String field = "'schemaType':'" + type + "'";
        node.register("a", text, field);

        assertThat(node.register("b", "\uFEFF/* saved */" + text.replace(" ", " // on Windows\r\n"), field))
                .isEqualTo("{'id':1}");
        assertThat(node.register("a", text + "\n", field, "'metadata':{'tags':null,'properties':{}}"))
                .contains("'version':1,'id':1,");
        assertThat(node.log.records()).hasSize(2);
    }

    @Test
    void shouldGiveAnotherIdForAnotherDefaultOrOtherMetadata() {
        node.register("a", avro("x"));

        assertThat(node.register("a", avro("x?"))).isEqualTo("{'id':2}");
        assertThat(node.register("a", avro("x?"), "'metadata':{'properties':{'team':'a'}}"))
                .contains("'version':3,'id':3,");
        assertThat(node.register("a", avro("y?"), "'ruleSet':{'domainRules':[{'name':'r'}]}"))
                .startsWith("42201")
                .contains("rule set");
    }

    /** Version 1 requires {@code old} and lacks {@code young}, and version 2 requires only {@code both}. */
    @ParameterizedTest
    @CsvSource({
        "NONE, other, ",
        "BACKWARD, young, ",
        "BACKWARD, other, other.*version 2|version 2.*other",
        "BACKWARD_TRANSITIVE, young, version 1",
        "FORWARD, both other, ",
        "FORWARD, young, version 2",
        "FORWARD_TRANSITIVE, both, version 1",
        "FULL, both young, ",
        "FULL, both other, version 2",
        "FULL, young, version 2",
        "FULL_TRANSITIVE, both young, version 1",
        "FULL_TRANSITIVE, both old? other?, "
    })
    void shouldCompareWithTheVersionsAndInTheDirectionsOfTheLevel(String level, String fields, String refusal) {
        node.register("a", avro("both", "old"));
        node.register("a", avro("both", "young?"));
        node.call("PUT /config/a", "{'compatibility':'" + level + "'}");
        String schema = avro(fields.split(" "));

        assertThat(node.call("POST /compatibility/subjects/a/versions", body(schema)))
                .contains("'is_compatible':" + (refusal == null));
        assertThat(node.register("a", schema)).containsPattern(refusal == null ? "'id':3" : "^409.*(" + refusal + ")");
    }

    @Test
    void shouldServeASoftDeletedIdAndNeverReuseADeletedOne() {
        node.register("a", avro("x"));
        assertThat(node.call("DELETE /subjects/a?permanent=true")).startsWith("40405");
        assertThat(node.call("DELETE /subjects/a")).isEqualTo("[1]");
        assertThat(node.call("DELETE /subjects/a")).startsWith("40404");
        assertThat(node.call("GET /subjects/a/versions")).startsWith("40401");
        assertThat(node.call("GET /schemas/ids/1")).contains("'schema'");
        assertThat(node.register("a", avro("x"))).isEqualTo("{'id':1}");
        assertThat(node.call("DELETE /subjects/a/versions/latest")).isEqualTo("2");
        assertThat(node.call("DELETE /subjects/a?permanent=true")).isEqualTo("[1,2]");

        assertThat(node.call("GET /schemas/ids/1")).startsWith("40403");
        assertThat(node.register("a", avro("x"))).isEqualTo("{'id':2}");
    }

    @Test
    void shouldKeepTheIdOfASoftDeletedVersionWhoseSuccessorHasMetadata() {
        node.register("a", avro("x"));
        node.register("a", avro("x", "y?"), "'metadata':{'properties':{'team':'a'}}");
        node.call("DELETE /subjects/a/versions/1");

        assertThat(node.register("a", avro("x"))).isEqualTo("{'id':1}");
    }

    @Test
    void shouldAcceptADraft7SchemaWhoseDefsImplyALaterDraft() {
        assertThat(node.register(
                        "a", "{'$defs':{'a':{}},'properties':{'x':{'$id':'#/properties/x'}}}", "'schemaType':'JSON'"))
                .isEqualTo("{'id':1}");
    }

    @Test
    void shouldKeepWhatASchemaRefersToUntilThatIsDeletedTheSameWay() {
        assertThat(node.register("outer", "['null','R']", REFERS_TO_R))
                .startsWith("42201")
                .contains("version 1 of subject 'inner'");
        node.register("inner", avro("x"));
        node.register("outer", "['null','R']", REFERS_TO_R);

        assertThat(node.call("GET /subjects/inner/versions/1/referencedby")).isEqualTo("[2]");
        assertThat(node.call("DELETE /subjects/inner")).startsWith("42206");
        node.call("DELETE /subjects/outer");
        assertThat(node.call("DELETE /subjects/inner")).isEqualTo("[1]");
        assertThat(node.call("DELETE /subjects/inner?permanent=true")).startsWith("42206");
        assertThat(node.decode("0000000002020e").getJson()).isEqualTo("{\"x\":7}");
    }

    @Test
    void shouldAcceptOnlyExistingVersionsWhileItIsReadOnly() {
        node.register("a", avro("x"));
        node.call("PUT /mode", "{'mode':'readonly'}");

        assertThat(node.register("a", avro("x"))).isEqualTo("{'id':1}");
        assertThat(List.of(
                        node.register("a", avro()),
                        node.call("DELETE /subjects/a"),
                        node.call("PUT /config", "{'compatibility':'NONE'}")))
                .allMatch(refusal -> refusal.startsWith("42205"));
    }

    @Test
    void shouldKeepIdsAndVersionsOnlyInTheModeImport() {
        node.register("a", avro("x"));
        assertThat(node.register("a", "'int'", "'id':70,'version':5")).startsWith("42205");
        assertThat(node.call("PUT /mode", "{'mode':'IMPORT'}")).startsWith("42205");
        node.call("PUT /mode?force=True", "{'mode':'IMPORT'}");

        assertThat(node.register("a", "'int'", "'id':70,'version':5")).isEqualTo("{'id':70}");
        assertThat(node.register("a", "'int'", "'id':70,'version':5")).isEqualTo("{'id':70}");
        assertThat(node.register("b", "'long'", "'id':70")).startsWith("42205 the id 70 already belongs");
        assertThat(node.register("a", "'long'", "'id':71,'version':5")).startsWith("42205 version 5");
        node.call("DELETE /mode");
        assertThat(node.register("a", "'long'")).isEqualTo("{'id':71}");
        assertThat(node.call("GET /subjects/a/versions")).isEqualTo("[1,5,6]");
    }

    @Test
    void shouldReportAnUnknownOutcomeAndFindTheVersionOnTheNextAttempt() {
        node.log.losesResponse = () -> true;

        assertThat(node.register("a", "'int'")).startsWith("50002");
        assertThat(node.register("a", "'int'")).isEqualTo("{'id':1}");
        assertThat(node.security.audit).anyMatch(line -> line.contains("may have registered"));
    }

    /** It is slow because a miss waits for the barrier to recover. */
    @Test
    @Tag("slow")
    void shouldServeHitsAndAnswerAMissWith503WithoutABarrier() {
        node.register("a", "'int'");
        node.log.hasLease = false;

        assertThat(node.register("a", "'int'")).isEqualTo("{'id':1}");
        assertThat(node.call("GET /subjects/a/versions/latest")).contains("'id':1");
        assertThat(node.call("GET /schemas/ids/2")).startsWith("503").contains("no lease");
        assertThat(node.call("GET /config/a")).startsWith("503");
    }

    @Test
    void shouldStopRegistrationAtItsMemoryLimitUntilVersionsAreDeleted() {
        IntFunction<String> large = size -> "{'type':'int','note':'" + "x".repeat(size) + "'}";
        assertThat(node.register("a", large.apply(512 << 10)))
                .startsWith("42201")
                .contains("524,288 bytes");
        node.register("a", large.apply(480_000));
        node.register("b", large.apply(480_001));

        assertThat(node.register("c", large.apply(480_002)))
                .startsWith("42205")
                .contains("limit is " + Sizes.of(TestRegistry.LIMIT_BYTES));
        assertThat(RegistryHealth.check(node.registry.tail(), TestRegistry.LIMIT_BYTES, node.image.get(), 1))
                .containsOnlyKeys(HealthReason.SCHEMAS_NEARLY_FULL);
        node.call("DELETE /subjects/a");
        node.call("DELETE /subjects/a?permanent=true");
        assertThat(node.register("c", large.apply(480_002))).isEqualTo("{'id':3}");
    }

    @Test
    void shouldRefuseASchemaWhoseRecordCouldNotBeReplayed() {
        var schema = Schema.newBuilder().setText("\"int\"").setMetadataJson("{\"a\":[" + "0,".repeat(199_990) + "0]}");
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject("a")
                .setSchema(schema)
                .build();

        assertThatThrownBy(node.registry.registerSchema(Caller.cluster(), request)::join)
                .hasMessageContaining("more than 200000");
        assertThat(node.register("a", "{'type':'int','note':'\\ud800'}"))
                .startsWith("42201")
                .contains("surrogate");
        assertThat(node.log.records()).isEmpty();
    }

    @Test
    void shouldConvertEachValueOrSayWhyNot() {
        node.register("a", "'string'");
        var encode = EncodeValuesRequest.newBuilder()
                .setSubject("a")
                .addValues("\"hi\"")
                .addValues("7");
        List<EncodedValue> encoded = node.registry
                .encodeValues(Caller.cluster(), encode.build())
                .join()
                .getValuesList();

        assertThat(encoded.get(0).getValue()).isEqualTo(ByteString.fromHex("0000000001046869"));
        assertThat(encoded.get(1).getError().getMessage()).contains("version 1 of subject 'a'");
        assertThat(node.decode("0000000001046869").getJson()).isEqualTo("\"hi\"");
        assertThat(node.decode("0000000001feffffff0f").getError().getReason())
                .as("a length of 2 GiB")
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD);
        assertThat(node.decode("000000000900").getError().getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_SCHEMA_NOT_FOUND);
        assertThat(node.decode("7b7d").getId()).isZero();
    }

    @Test
    void shouldShowWhatTheLatestVersionChanged() {
        node.register("a", avro("x"));
        node.register("a", avro("x", "y?"));

        var diff = node.registry
                .diffSchemaVersions(
                        Caller.cluster(),
                        DiffSchemaVersionsRequest.newBuilder().setSubject("a").build())
                .join();

        assertThat(diff.getLines(0)).startsWith("@@");
        assertThat(diff.getLinesList())
                .anyMatch(line -> line.matches("[+].*\"y\".*"))
                .noneMatch(line -> line.matches("[-+].*\"R\".*"));
    }

    @Test
    void shouldWarnAboutAHarmfulChangeWithoutChangingTheVerdict() {
        String price = "{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":9,\"scale\":%d}";
        node.register("a", price.formatted(2));
        var schema = Schema.newBuilder().setText(price.formatted(4));

        var checked = node.registry
                .checkSchema(
                        Caller.cluster(),
                        CheckSchemaRequest.newBuilder()
                                .setSubject("a")
                                .setSchema(schema)
                                .build())
                .join();
        var registered = node.registry
                .registerSchema(
                        Caller.cluster(),
                        RegisterSchemaRequest.newBuilder()
                                .setSubject("a")
                                .setSchema(schema)
                                .build())
                .join();

        assertThat(checked.getProblemsList()).isEmpty();
        assertThat(checked.getWarningsList()).singleElement().asString().contains("version 1");
        assertThat(registered.getWarningsList()).isEqualTo(checked.getWarningsList());
    }
}
