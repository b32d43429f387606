// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.rest;

import static io.varve.proto.v1.Resource.RESOURCE_SUBJECT;
import static io.varve.schemas.registry.TestRegistry.avro;
import static io.varve.schemas.registry.TestRegistry.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.security.Caller;
import io.varve.memory.StateShare;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.progress.ProgressView.Contact;
import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Refusal;
import io.varve.schemas.log.BrokerLog;
import io.varve.schemas.registry.TestRegistry;
import io.varve.transport.http.AllowedHosts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class RestListenerTest {
    @AutoClose
    private final TestRegistry node = new TestRegistry();

    @Test
    void shouldAnswerWhatClientsProbeWithTheCodesThatTheyExpect() {
        node.register("a", "'int'");

        assertThat(node.call("GET /associations/resources/-/orders")).startsWith("404 ");
        assertThat(node.call("PUT /subjects")).startsWith("405 ");
        assertThat(node.call("GET /config/a")).startsWith("40408");
        assertThat(node.call("GET /config/a?defaultToGlobal=True")).isEqualTo("{'compatibilityLevel':'BACKWARD'}");
        assertThat(node.call("GET /subjects/a/versions/2")).isEqualTo("40402 Version 2 not found.");
        assertThat(node.call("GET /subjects/a/versions/0")).startsWith("42202");
        assertThat(node.call("PUT /config", "{'compatibility':'SIDEWAYS'}"))
                .startsWith("42203")
                .contains("FULL_TRANSITIVE");
        assertThat(node.call("POST /subjects/a?normalize=False", body("{'type':'int'}")))
                .contains("'version':1,'id':1");
        assertThat(node.call("POST /subjects/a", "{")).startsWith("400 ");
    }

    @Test
    void shouldNameASchemaByAGuidThatDependsOnlyOnItsContent() {
        String guid = "ef524ea1-b91e-7317-3d93-8ade36c1db32";
        assertThat(node.register("a", "'int'")).isEqualTo("{'id':1}");
        node.headers.put("Confluent-Accept-Unknown-Properties", "true");

        assertThat(node.register("b", "'int'")).isEqualTo("{'id':1,'guid':'" + guid + "'}");
        assertThat(node.call("GET /subjects/a/versions/1")).contains(guid);
        assertThat(node.call("GET /schemas/guids/" + guid)).contains("int");
        assertThat(node.decode("01" + guid.replace("-", "") + "06").getJson()).isEqualTo("3");
        assertThat(node.call("GET /schemas/guids/" + new UUID(0, 1))).startsWith("40403");
        assertThat(node.call("GET /schemas/guids/1")).startsWith("40403");
    }

    @Test
    void shouldGiveDifferentGuidsToAnAvroSchemaAndAJsonSchemaWithTheSameText() {
        node.headers.put("Confluent-Accept-Unknown-Properties", "true");
        String text = "{'type':'string','title':'Name'}";
        String avro = node.register("a", text).replaceAll(".*'guid':'|'}|-", "");
        String json = node.register("j", text, "'schemaType':'JSON'").replaceAll(".*'guid':'|'}|-", "");

        assertThat(node.decode("01" + avro + "0278").getJson()).isEqualTo("\"x\"");
        assertThat(node.decode("01" + json + "227822").getJson()).isEqualTo("\"x\"");
    }

    @Test
    void shouldKeepEveryCharacterOfASubjectExceptControlCharacters() {
        node.register("a%2Fb+%3Ci%3E%C3%A4%25", "'int'");

        assertThat(node.call("GET /subjects/")).isEqualTo("['a/b+<i>ä%']");
        assertThat(node.register("a%1B", "'int'")).startsWith("42208");
    }

    @Test
    void shouldReturnAVersionWithMetadataAndFindTheLatestByItsProperties() {
        String metadata = "'metadata':{'properties':{'major':'1','team':'x'}}";
        node.register("a", "'int'");
        assertThat(node.call("POST /subjects/a/versions", body("'int'", metadata)))
                .contains("'version':2", "'major':'1'");
        node.call("POST /subjects/a/versions", body("'long'", metadata));
        node.call("POST /subjects/a/versions", body("'long'", metadata.replace('1', '2')));

        assertThat(node.call("GET /subjects/a/metadata?key=major&value=1&key=team&value=x"))
                .contains("'version':3");
        assertThat(node.call("GET /subjects/a/metadata?key=major&value=3")).startsWith("40403");
        assertThat(node.call("GET /subjects/b/metadata?key=major&value=1")).startsWith("40401");
    }

    @Test
    void shouldRefuseABodyOfTheWrongShape() {
        assertThat(node.call("PUT /config", "'FULL'")).startsWith("400 ").contains("object");
        assertThat(node.call("POST /subjects/a/versions", body("'int'", "'references':1")))
                .startsWith("400 ")
                .contains("array");
    }

    @Test
    void shouldRefuseAnOversizedRequest() {
        assertThat(node.register("a", " ".repeat(2 << 20))).startsWith("413 ").contains("2 MiB");
    }

    @ParameterizedTest
    @CsvSource({"Host: localhost:8081, 200", "Host: rebound.example, 403", "Origin: http://localhost, 403"})
    void shouldRefuseWhatAWebPageSends(String header, String status) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            socket.getOutputStream()
                    .write(("GET /subjects HTTP/1.0\r\n" + header + "\r\n\r\n").getBytes(StandardCharsets.UTF_8));

            assertThat(socket.getInputStream().readAllBytes())
                    .asString(StandardCharsets.UTF_8)
                    .startsWith("HTTP/1.1 " + status);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "LocalHost:8081, true",
        "varve-1:8081, true",
        "varve-1.my-shop_default, true",
        "host.docker.internal:8081, true",
        "192.0.2.7:8081, true",
        "[2001:db8::1]:8081, true",
        "rebound.example:8081, false",
        "rebound.example., false",
        "localhost.rebound.example, false",
        "127.0.0.1.rebound.example, false",
        "a.b_c.example, false"
    })
    void shouldTakeOnlyNamesOutsideThePublicDnsForLocal(String host, boolean isLocal) {
        assertThat(AllowedHosts.LOCAL.allows(host)).isEqualTo(isLocal);
    }

    @Test
    @Tag("slow")
    void shouldParseALargeSchemaOnlyWhileTheStateMemoryHasRoom() {
        String large = "{'type':'int','note':'" + "x".repeat(200_000) + "'}";
        assertThat(node.register("large", large)).contains("'id':1");

        try (var groups = node.pool.open(StateShare.GROUPS, "groups")) {
            groups.set(node.pool.limitBytes() / 2);
            assertThat(node.call("POST /subjects/large", TestRegistry.body(large)))
                    .startsWith("503 parsing the schema needs 2 MiB");
            assertThat(node.register("small", "'int'")).contains("'id':2");
        }

        assertThat(node.call("POST /subjects/large", TestRegistry.body(large))).contains("'id':1");
        await().until(() -> node.pool.usedBytes() < TestRegistry.LIMIT_BYTES);
    }

    @Test
    void aCutOffNodeServesTheSchemasThatItHasAndRefusesOtherRequests() {
        node.register("a", "'int'");
        try (TestBroker host = new TestBroker()) {
            var log = new BrokerLog(host.broker.data(), node.controller, () -> CompletableFuture.completedFuture(true));
            node.log.confirmation = log::confirmMetadata;
            host.broker.progressChanged(new ProgressView(Contact.EXCLUDED, false, List.of(), Optional.empty()));

            assertThat(node.call("GET /schemas/ids/1")).startsWith("{'schema'");
            assertThat(List.of(node.call("GET /schemas/ids/2"), node.register("b", "'long'")))
                    .allMatch(refusal -> refusal.matches("503.*cut off from the cluster.*"));

            host.broker.progressChanged(ProgressView.HEALTHY);
            assertThat(node.register("b", "'string'")).isEqualTo("{'id':2}");
        }
    }

    @Test
    void aCutOffNodeClosesItsConnectionsAndAcceptsNewOnes() throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            socket.setSoTimeout(10_000);
            socket.getOutputStream().write("GET /subjects HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
            assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");

            node.sendClientsAway();

            assertThat(socket.getInputStream().readAllBytes()).asString().endsWith("[]");
        }
        assertThat(node.call("GET /subjects")).isEqualTo("[]");
    }

    @Test
    void shouldShowAndChangeOnlyWhatTheAclsAllow() {
        node.register("hidden", avro("x"));
        node.security.user("shop");
        node.security.enforce().allow("shop", Operation.OPERATION_ALL, RESOURCE_SUBJECT, "own");
        node.logIn("shop", "wrong");
        assertThat(node.call("GET /subjects")).startsWith("401 ");
        node.logIn("shop", TestSecurity.PASSWORD);
        String refers = body("['R']", "'references':[{'name':'R','subject':'hidden','version':1}]");

        assertThat(node.register("own", "'int'")).isEqualTo("{'id':2}");
        assertThat(List.of(node.call("GET /subjects"), node.call("GET /schemas")))
                .allMatch(list -> list.contains("own") && !list.contains("hidden"));
        assertThat(node.call("GET /schemas/ids/1")).startsWith("40403");
        assertThat(List.of(
                        node.call("GET /subjects/hidden/versions/1"),
                        node.call("DELETE /subjects/hidden"),
                        node.call("POST /subjects/own/versions", refers),
                        node.call("POST /compatibility/subjects/own/versions", refers),
                        node.call("PUT /config", "{'compatibility':'NONE'}"),
                        node.call("PUT /mode/own?force=true", "{'mode':'IMPORT'}")))
                .allMatch(refusal -> refusal.matches("40301 .*varve acl allow shop.*"));
        assertThat(node.security.audit)
                .anyMatch(line -> line.matches(".*User:shop.*subject 'own': version 1 with the id 2.*"));
    }

    @ParameterizedTest
    @CsvSource({
        "'', 40403, may not read its subject",
        "?subject=own, 40403, may not read its subject",
        "?subject=hidden, 40301, varve acl allow shop"
    })
    void shouldAnswerAlikeForAHiddenAndAnAbsentIdAndTellOnlyTheOperator(String query, String code, String cause) {
        node.register("hidden", "'int'");
        node.security.user("shop");
        node.security.enforce().allow("shop", Operation.OPERATION_READ, RESOURCE_SUBJECT, "own");
        node.logIn("shop", TestSecurity.PASSWORD);

        String hidden = node.call("GET /schemas/ids/1" + query);

        assertThat(hidden).startsWith(code).contains(cause);
        assertThat(node.security.control.denials().all())
                .extracting(Refusal::getName)
                .containsExactly("hidden");
        assertThat(node.call("GET /schemas/ids/2" + query)).isEqualTo(hidden.replace("Schema 1", "Schema 2"));
    }

    @Test
    void shouldBlameAnUnknownIdOnlyIfNoMissingPermissionExplainsIt() {
        node.register("own", "'int'");
        Caller shop = node.security.user("shop");
        node.security.enforce().allow("shop", Operation.OPERATION_READ, RESOURCE_SUBJECT, "own");
        node.security.allow("shop", Operation.OPERATION_READ, RESOURCE_SUBJECT, "unused");
        Predicate<String> mayBeHidden = subject -> node.registry
                .getSchema(
                        shop,
                        GetSchemaRequest.newBuilder()
                                .setId(9)
                                .setSubject(subject)
                                .build())
                .handle((found, failure) -> BrokerException.errorOf(failure).containsMetadata("may_be_hidden_from"))
                .join();

        assertThat(mayBeHidden).accepts("", "unused").rejects("own");
        node.security.allow("shop", Operation.OPERATION_READ, RESOURCE_SUBJECT, "*");
        assertThat(mayBeHidden).rejects("", "unused");
    }

    @ParameterizedTest
    @CsvSource({"Basic ZHVtbXk6ZHVtbXk=", "Bearer dummy"})
    void shouldIgnoreALoginOnlyWhileTheClusterHasNoUsers(String header) {
        node.headers.put("Authorization", header);
        assertThat(node.call("GET /subjects")).isEqualTo("[]");

        node.security.user("shop");
        assertThat(node.call("GET /subjects")).startsWith("401 ");
    }
}
