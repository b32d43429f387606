// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static io.varve.schemas.registry.TestRegistry.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.security.Caller;
import io.varve.proto.v1.DecodedValue;
import io.varve.proto.v1.EncodeValuesRequest;
import io.varve.proto.v1.SetSchemaTopicRequest;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The subject {@code pos} has two versions, {@code stop} refers to the first, and a trip refers to a stop and to a position (R14). */
@Timeout(60)
class ReferencesTest {
    private enum Language {
        AVRO(
                "{'type':'record','name':'Pos','fields':[{'name':'lat','type':'int'},{'name':'lon','type':'int'}]}",
                "{'type':'record','name':'Pos','fields':[{'name':'lon','type':'int'},{'name':'lat','type':'int'}]}",
                "{'type':'record','name':'Stop','fields':[{'name':'at','type':['null','Pos']}]}",
                "{'type':'record','name':'Trip','fields':[{'name':'stop','type':'Stop'},{'name':'at','type':'Pos'}]}"),
        PROTOBUF(
                "syntax = 'proto3'; message Pos { int32 lat = 1; }",
                "syntax = 'proto3'; message Pos { int32 lat = 1; int32 lon = 2; }",
                "syntax = 'proto3'; import 'Pos'; message Stop { Pos at = 1; }",
                "syntax = 'proto3'; import 'Stop'; import 'Pos'; message Trip { Stop stop = 1; Pos at = 2; }"),
        JSON(
                "{'type':'integer'}",
                "{'type':'number'}",
                "{'properties':{'at':{'$ref':'Pos'}}}",
                "{'properties':{'stop':{'$ref':'Stop'},'at':{'$ref':'Pos'}}}");

        final String[] texts;

        Language(String... texts) {
            this.texts = texts;
        }
    }

    @AutoClose
    private final TestRegistry node = new TestRegistry();

    private Language language = Language.AVRO;

    private void registerParts(Language of) {
        language = of;
        node.register("pos", of.texts[0], type());
        node.register("pos", of.texts[1], type());
        assertThat(node.register("stop", of.texts[2], type(), "'references':[" + pos(1) + "]"))
                .isEqualTo("{'id':3}");
    }

    private String type() {
        return "'schemaType':'" + language + "'";
    }

    private static String pos(int version) {
        return "{'name':'Pos','subject':'pos','version':" + version + "}";
    }

    private String trip(int posVersion, String more) {
        return body(
                language.texts[3],
                type(),
                more + "'references':[{'name':'Stop','subject':'stop','version':1}," + pos(posVersion) + "]");
    }

    private void storeConflict(String trip) {
        node.log.put("{'keytype':'SCHEMA','subject':'trip','version':1,'magic':1}", trip);
    }

    @ParameterizedTest
    @EnumSource
    void shouldRefuseANewSchemaThatGivesOneNameTwoVersions(Language of) {
        registerParts(of);
        assertThat(node.call("POST /subjects/trip/versions", trip(1, ""))).isEqualTo("{'id':4}");

        for (String path : new String[] {"/subjects/trip/versions", "/compatibility/subjects/trip/versions"}) {
            assertThat(node.call("POST " + path, trip(2, "")))
                    .startsWith("42201")
                    .contains("'Pos' as version 2 of subject 'pos' and as version 1 of subject 'pos'");
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepTheIdOfAStoredConflictAndWarnAboutIt(Language of) {
        registerParts(of);
        node.call("PUT /mode?force=true", "{'mode':'IMPORT'}");
        assertThat(node.call("POST /subjects/trip/versions", trip(2, "'id':9,")))
                .isEqualTo("{'id':9}");
        node.call("DELETE /mode");

        assertThat(node.call("POST /subjects/trip/versions", trip(2, ""))).isEqualTo("{'id':9}");
        node.call("DELETE /subjects/trip");
        assertThat(node.call("POST /subjects/trip/versions", trip(2, ""))).isEqualTo("{'id':9}");
        var adoption = SetSchemaTopicRequest.newBuilder().setTopic("_schemas").setAdopt(true);
        assertThat(node.registry
                        .setSchemaTopic(Caller.cluster(), adoption.build())
                        .join()
                        .getWarningsList())
                .singleElement()
                .asString()
                .contains("version 2 of subject 'trip' is served", "only one definition");
    }

    @Test
    void shouldDecodeAStoredAvroConflictWithTheDeclaredVersionAndEncodeNothing() {
        registerParts(Language.AVRO);
        storeConflict(trip(2, "'id':9,"));

        DecodedValue trip = node.decode("0000000009" + "00" + "1a68");

        assertThat(trip.getJson()).endsWith("\"at\":{\"lon\":13,\"lat\":52}}");
        assertThat(trip.getWarning()).contains("version 1 of subject 'pos'");
        assertEncodesNothing();
    }

    private void assertEncodesNothing() {
        var encode = EncodeValuesRequest.newBuilder().setSubject("trip").addValues("{}");
        assertThatThrownBy(node.registry.encodeValues(Caller.cluster(), encode.build())::join)
                .hasMessageContaining("readers would disagree");
    }

    @Test
    void shouldDropNoFieldOfTheDeclaredVersionOfAStoredProtobufConflict() {
        registerParts(Language.PROTOBUF);
        storeConflict(trip(2, "'id':9,"));

        assertThat(node.decode("000000000900" + "1204" + "0834100d").getJson()).contains("{\"lat\":52,\"lon\":13}");
        assertEncodesNothing();
    }

    @Test
    void shouldStillDecodeAStoredConflictThatOnlyTheHiddenVersionResolves() {
        node.call("PUT /config", "{'compatibility':'NONE'}");
        node.register("pos", language.texts[0].replaceFirst("'int'", "{'type':'enum','name':'Gone','symbols':['N']}"));
        node.register("pos", language.texts[0]);
        node.register("stop", language.texts[2].replace("'Pos'", "'Gone'"), "'references':[" + pos(1) + "]");
        storeConflict(trip(2, "'id':9,"));

        assertThat(node.decode("0000000009" + "0200" + "001a").getJson()).contains("{\"at\":\"N\"}");
    }

    @Test
    void shouldFindAnAvroSchemaWhoseReferencesAreInlined() {
        registerParts(Language.AVRO);
        String inlined = language.texts[2].replace("'Pos'", language.texts[0]);

        assertThat(node.call("POST /subjects/stop", body(inlined))).contains("'id':3,", "'references'");
        assertThat(node.register("stop", inlined)).isEqualTo("{'id':3}");
        assertThat(node.call("POST /subjects/stop", body(language.texts[2].replace("'Pos'", language.texts[1]))))
                .startsWith("40403");
    }

    @Test
    void shouldKeepTheIdOfAnInlinedVersionBesideANewerOneWithReferences() {
        registerParts(Language.AVRO);
        String inlined = language.texts[2].replace("'Pos'", language.texts[0]);
        assertThat(node.register("both", inlined)).isEqualTo("{'id':4}");
        assertThat(node.register("both", language.texts[2], "'references':[" + pos(1) + "]"))
                .isEqualTo("{'id':3}");

        assertThat(node.register("both", inlined)).isEqualTo("{'id':4}");
    }
}
