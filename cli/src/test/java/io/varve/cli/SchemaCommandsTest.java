// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CheckSchemaRequest;
import io.varve.proto.v1.CheckSchemaResponse;
import io.varve.proto.v1.DeleteSchemasRequest;
import io.varve.proto.v1.DeleteSchemasResponse;
import io.varve.proto.v1.DescribeSchemaRegistryResponse;
import io.varve.proto.v1.DescribeSubjectResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GetSchemaVersionResponse;
import io.varve.proto.v1.ListSubjectsResponse;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.PromoteMirrorResponse;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.RegisterSchemaResponse;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaRegistryDescription;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.SchemaType;
import io.varve.proto.v1.SchemaVersion;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code varve schema} against prepared responses. */
@Timeout(60)
class SchemaCommandsTest {
    private static final String RECORD =
            "// An order.\n{\"type\": \"record\", \"name\": \"Order\",\n\"doc\": \"caf\u00e9\", \"fields\": []}\n";

    private final ScriptedNode node;

    SchemaCommandsTest() throws IOException {
        node = new ScriptedNode(SchemaServiceGrpc.getServiceDescriptor());
    }

    @AfterEach
    void close() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void shouldSendTheSameSchemaHoweverItWasSaved(String charset, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("order.json"), "\ufeff" + RECORD.replace("\n", "\r\n"), Charset.forName(charset));
        node.respond(CheckSchemaResponse.newBuilder().addProblems("field id breaks version 1"));

        CommandRun run = varve(
                "schema",
                "check",
                "orders",
                file.toString(),
                "--reference",
                "Money=urn:money:2",
                "--encoding",
                charset);

        var schema = Schema.newBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO).setText(RECORD);
        schema.addReferencesBuilder().setName("Money").setSubject("urn:money").setVersion(2);
        assertThat(node.requests)
                .containsExactly(CheckSchemaRequest.newBuilder()
                        .setSubject("orders")
                        .setSchema(schema)
                        .build());
        assertThat(run.out()).contains("incompatible", "field id breaks version 1");
        assertThat(run.exitCode()).isEqualTo(4);
    }

    @Test
    void shouldRegisterADefaultInAnotherEncodingOnlyWhenThatIsNamed(@TempDir Path directory) throws IOException {
        String text = """
                {"type": "record", "name": "Order", "fields": [
                  {"name": "city", "type": "string", "default": "Łódź"}]}
                """;
        String polish = Files.write(directory.resolve("a.avsc"), text.getBytes("windows-1250"))
                .toString();
        String unicode = Files.writeString(directory.resolve("b.avsc"), text).toString();

        CommandRun refused = varve("schema", "create", "orders", polish);
        assertThat(refused.err()).contains("a.avsc is not UTF-8 text (line 2 has an invalid byte)", "--encoding");
        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(node.requests).isEmpty();

        node.respond(RegisterSchemaResponse.newBuilder(), RegisterSchemaResponse.newBuilder());
        varve("schema", "create", "orders", polish, "--encoding", "windows-1250");
        varve("schema", "create", "orders", unicode);
        assertThat(node.requests)
                .map(request -> ((RegisterSchemaRequest) request).getSchema().getText())
                .containsExactly(text, text);
    }

    @Test
    void shouldShowWarningsAndSucceed(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("order.avsc"), RECORD);
        node.respond(
                RegisterSchemaResponse.newBuilder().addWarnings("the scale differs"),
                CheckSchemaResponse.newBuilder().addWarnings("the scale differs"),
                ListSubjectsResponse.newBuilder());

        for (String command : List.of("create", "check")) {
            CommandRun run = varve("schema", command, "orders", file.toString());
            assertThat(run.out()).endsWith("warning: the scale differs\n");
            assertThat(run.exitCode()).isZero();
        }
    }

    @Test
    void shouldSayThatACheckedSubjectDoesNotExist(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("order.avsc"), RECORD);
        node.respond(CheckSchemaResponse.newBuilder(), ListSubjectsResponse.newBuilder());

        assertThat(varve("schema", "check", "odrers", file.toString()).err()).contains("odrers does not exist yet");
    }

    @Test
    void shouldEscapeControlCharactersInTextAndJson() {
        var answer = GetSchemaVersionResponse.newBuilder();
        answer.getVersionBuilder().setSubject("a\u001b[2J").getSchemaBuilder().setText("{\n\"b\u009b\u202e\"}");
        node.respond(answer, answer);

        for (String style : List.of("table", "json")) {
            CommandRun run = varve("schema", "get", "a", "-o", style);
            assertThat(run.out() + run.err())
                    .contains("a\\u001b[2J", "b\\u009b\\u202e")
                    .doesNotContain("\u001b", "\u009b");
        }
    }

    @Test
    void shouldDeleteOnlyTheConfirmedVersionPermanently() {
        var versions = DescribeSubjectResponse.newBuilder()
                .addVersions(SchemaVersion.newBuilder().setVersion(3));
        node.respond(versions, versions, DeleteSchemasResponse.newBuilder(), DeleteSchemasResponse.newBuilder());

        assertThat(varve("schema", "delete", "a:latest", "--permanent").err())
                .contains("permanently deletes a:3", "-y");
        assertThat(varve("schema", "delete", "a:latest", "--permanent", "-y").exitCode())
                .isZero();

        var deletion = DeleteSchemasRequest.newBuilder().setSubject("a").setVersion(3);
        assertThat(node.requests)
                .hasSize(4)
                .endsWith(deletion.build(), deletion.setPermanent(true).build());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "delete|a:0|-y",
                "config||--compatibility|none",
                "mode|--set|unspecified",
                "adopt|_schemas",
                "get",
                "create|a|-"
            })
    void shouldRefuseAMistakeWithoutACall(String line) {
        assertThat(varve(("schema|" + line).split("\\|", -1)).exitCode()).isEqualTo(2);
        assertThat(node.requests).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "INVALID_SCHEMA,2",
        "SUBJECT_NOT_FOUND,3",
        "SCHEMA_NOT_FOUND,3",
        "INCOMPATIBLE_SCHEMA,4",
        "SCHEMA_CHANGE_REFUSED,4",
        "SCHEMA_TOPIC_NOT_CHOSEN,4",
        "SUBJECT_AUTHORIZATION_FAILED,5",
        "SCHEMA_REGISTRY_UNAVAILABLE,6"
    })
    void shouldGiveEachReasonItsExitCode(String reason, int code) {
        assertThat(Failures.of(ErrorReasons.error(ErrorReason.valueOf("ERROR_REASON_" + reason), "no"))
                        .status()
                        .code())
                .isEqualTo(code);
    }

    @ParameterizedTest
    @CsvSource({"_schemas,'',true", "copied,copied,true", "orders,copied,false"})
    void shouldAskForAdoptionAfterPromotingARegistryTopic(String promoted, String followed, boolean asks) {
        node.respond(
                PromoteMirrorResponse.newBuilder()
                        .addTopics(MirrorTopicDescription.newBuilder().setName(promoted)),
                DescribeSchemaRegistryResponse.newBuilder()
                        .setRegistry(SchemaRegistryDescription.newBuilder().setTopic(followed)));

        assertThat(varve("mirror", "promote", "old").err().contains("varve schema adopt " + promoted))
                .isEqualTo(asks);
    }

    private CommandRun varve(String... args) {
        return CommandRun.with(Map.of("VARVE_BOOTSTRAP", node.address()), args);
    }
}
