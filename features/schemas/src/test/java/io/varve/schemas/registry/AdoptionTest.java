// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static io.varve.schemas.registry.TestRegistry.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.NewTopicSpec;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.SchemaRegistryDescription;
import io.varve.proto.v1.SetSchemaTopicRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A topic that another registry has written. */
@Timeout(60)
class AdoptionTest {
    private static final String SORTED =
            "{'fields': [{'default': null, 'name': 'x-1', 'type': 'int'}], 'name': 'R', 'type': 'record'}";

    @AutoClose
    private final TestRegistry node = new TestRegistry();

    @BeforeEach
    void createTopic() {
        node.controller
                .createTopics(List.of(NewTopicSpec.of("_schemas", 1, 1, Map.of("cleanup.policy", "compact"))), false)
                .join();
        put("a", "", 7, SORTED);
    }

    /** The key has the order of older releases of Karapace. */
    private void put(String subject, String moreOfKey, int id, String schema) {
        node.log.put(
                "{'subject':'" + subject + "','version':1,'magic':1," + moreOfKey + "'keytype':'SCHEMA'}",
                body(schema, "'id':" + id));
    }

    private SchemaRegistryDescription choose(boolean adopt, boolean force) {
        return node.registry
                .setSchemaTopic(
                        Caller.cluster(),
                        SetSchemaTopicRequest.newBuilder()
                                .setTopic("_schemas")
                                .setAdopt(adopt)
                                .setForce(force)
                                .build())
                .join()
                .getRegistry();
    }

    private Set<HealthReason> warnings() {
        return RegistryHealth.check(node.registry.tail(), TestRegistry.LIMIT_BYTES, node.image.get(), 1)
                .keySet();
    }

    @Test
    void shouldLeaveTheTopicAloneUntilItIsChosen() {
        assertThat(List.of(node.call("GET /schemas/ids/7"), node.call("GET /subjects"), node.register("b", "'int'")))
                .allMatch(refusal -> refusal.matches("503 .*varve schema adopt.*"));
        assertThat(node.log.records()).hasSize(1);
        assertThatThrownBy(node.registry.catchUp()::join).hasMessageContaining("varve schema adopt");
    }

    @Test
    void shouldKeepTheGuidThatAnotherRegistryHasStored() {
        String guid = new UUID(1, 2).toString();
        node.log.put(
                "{'subject':'b','version':1,'magic':1,'keytype':'SCHEMA'}",
                body("'int'", "'id':8", "'guid':'" + guid + "'"));
        choose(true, false);
        node.call("DELETE /subjects/b");

        assertThat(node.call("GET /schemas/guids/" + guid)).contains("int");
    }

    @Test
    void shouldMatchAFollowedVersionDespiteItsLayoutAndItsInvalidName() {
        choose(false, false);

        assertThat(node.register(
                        "a", "{'type':'record','name':'R','fields':[{'name':'x-1','type':'int','default':null}]}"))
                .isEqualTo("{'id':7}");
        assertThat(node.register("b", "'int'")).startsWith("42205").contains("varve schema adopt _schemas");
        assertThat(warnings()).containsExactly(HealthReason.SCHEMAS_READ_ONLY);
    }

    @Test
    void shouldMatchAJsonSchemaWhosePropertiesAnotherRegistryHasSorted() {
        node.log.put(
                "{'keytype':'SCHEMA','subject':'j','version':1}",
                body("{'title':'J','type':'string'}", "'id':8,'schemaType':'JSON'"));
        choose(false, false);

        assertThat(node.register("j", "{'type':'string','title':'J'}", "'schemaType':'JSON'"))
                .isEqualTo("{'id':8}");
    }

    @Test
    void shouldSkipIdsOnceWhenItAdopts() {
        choose(true, false);

        assertThat(choose(true, false).getOwned()).isTrue();
        assertThat(node.register("b", "'int'")).isEqualTo("{'id':10008}");
        assertThat(node.register("c", SORTED)).as("a new version must be valid").startsWith("42201");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void shouldAdoptWhatItCannotUseOnlyByForce() {
        node.log.put("garbage", "{}");
        node.log.put("{'keytype':'CONFIG','subject':'b'}", "{'alias':'a'}");
        put(":.other:a", "", 1, "'int'");
        put("c", "", 7, "'long'");

        assertThatThrownBy(() -> choose(true, false)).hasMessageContaining("was not adopted");
        assertThat(warnings()).contains(HealthReason.SCHEMAS_SKIPPED);
        assertThat(String.join("\n", choose(true, true).getFindingsList()))
                .hasLineCount(4)
                .contains("garbage", "alias", "context", "share the id 7");
        assertThat(node.call("GET /schemas/ids/7/schema?subject=c")).isEqualTo("'long'");
        assertThat(node.register("d", "'long'"))
                .as("an ambiguous id is not handed out")
                .isEqualTo("{'id':10008}");
    }

    @Test
    void shouldCountARecordOfRedpandaOnlyAtItsOwnOffset() {
        put("won", "'seq':1,'node':0,", 8, "'int'");
        put("lost", "'seq':1,'node':1,", 8, "'long'");

        assertThat(choose(true, true).getFindingsList())
                .singleElement()
                .asString()
                .contains("lost", "not its offset 2");
        assertThat(node.call("GET /subjects")).isEqualTo("['a','won']");
    }

    @Test
    void shouldPreferTheLiveSchemaOfAnIdThatWasImportedOverADeletedOne() {
        node.log.put("{'keytype':'DELETE_SUBJECT','subject':'a'}", "{'version':1}");
        node.log.put("{'keytype':'CLEAR_SUBJECT','subject':null}", "{}");
        put("b", "", 7, "'long'");
        choose(false, false);

        assertThat(node.call("GET /schemas/ids/7/schema")).isEqualTo("'long'");
    }

    @Test
    void shouldNotStartAgainAtTheFirstIdWhileItsTopicIsReplaced() {
        node.controller.deleteTopics(List.of("_schemas")).join();
        node.controller
                .createTopics(List.of(NewTopicSpec.of("released", 1, 1, Map.of("schema.registry", "none"))), false)
                .join();

        assertThat(node.register("b", "'int'")).matches("503 .*varve schema adopt.*");
    }

    @Test
    void shouldTakeKarapacesEmptyValueForATombstone() {
        node.log.put("{'subject':'a','version':1,'magic':1,'keytype':'SCHEMA'}", "");

        assertThat(choose(true, false).getVersions()).isZero();
    }

    @Test
    void shouldDeleteEverySpellingOfAKey() {
        put("a", "'seq':1,'node':0,", 7, SORTED);
        choose(true, false);
        node.call("DELETE /subjects/a/versions/1");
        node.call("DELETE /subjects/a?permanent=true");

        node.log.compact(true);

        assertThat(node.log.records())
                .map(record -> record.getValue().toStringUtf8())
                .containsExactly("{\"maxId\":10007}");
        assertThat(node.registry.tail().copy().state().heapBytes()).isZero();
    }

    @Test
    void shouldLoadBeyondItsLimitButServeNothingBeyondTheHeap() {
        String large = " ".repeat(500_000) + "'int'";
        IntStream.range(10, 15).forEach(id -> put("s" + id, "", id, large));
        assertThat(choose(false, false).getMemoryBytes()).isGreaterThan(2 * TestRegistry.LIMIT_BYTES);

        IntStream.range(15, 20).forEach(id -> put("s" + id, "", id, large));

        assertThat(List.of(node.call("GET /subjects"), node.call("GET /schemas/ids/7")))
                .allMatch(refusal -> refusal.matches("503 .*VARVE_MEMORY"));
        assertThat(warnings()).contains(HealthReason.SCHEMAS_NOT_LOADED);
        assertThatThrownBy(() -> choose(false, false))
                .cause()
                .isInstanceOfSatisfying(
                        BrokerException.class,
                        refusal -> assertThat(refusal.error().getRetriable()).isFalse());
    }

    @Test
    void shouldReturnAndInheritTheMetadataAndRulesOfAMigratedVersion() {
        String rules = "'ruleSet':{'domainRules':[{'name':'encrypt'}]}";
        node.log.put(
                "{'keytype':'SCHEMA','subject':'b','version':1,'magic':1}",
                body("'int'", "'id':8", rules, "'metadata':{'properties':{'confluent:version':'1','team':'x'}}"));
        choose(true, true);

        assertThat(node.register("b", "'int'")).contains("'id':8,", rules, "'team':'x'");
        assertThat(node.register("b", "'int'", "'metadata':{'properties':{'team':'x'}}"))
                .contains("'id':8,");
        assertThat(node.register("b", "'long'")).contains("'version':2,", rules, "'confluent:version':'2','team':'x'");
        assertThat(node.register("b", "'float'", rules, "'metadata':{}"))
                .contains("'version':3,", rules)
                .doesNotContain("team");
        assertThat(node.register("b", "'double'", rules.replace("encrypt", "other")))
                .startsWith("42201");
        assertThat(node.register("b", "'double'", "'ruleSet':{}")).matches("\\{'id':\\d+}");
    }
}
