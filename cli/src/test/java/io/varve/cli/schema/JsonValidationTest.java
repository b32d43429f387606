// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaVersion;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonValidationTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'title':'t'|money.json",
                "'title':'t'|../types/money.json",
                "'$id':'https://shop.invalid/a/order'|money.json",
                "'$id':'order.json'|money.json",
                "'$id':'urn:shop:order'|urn:shop:money",
                "'$id':'urn:shop:order'|money.json",
                "'id':'a/b'|money.json",
                "'$schema':'http://json-schema.org/schema#'|https://shop.invalid/money",
                "'$schema':'http://json-schema.org/draft/2020-12/schema#'|money",
                "'$schema':'https://json-schema.org/draft-04/schema','id':'https://shop.invalid/o#'|/money"
            })
    void shouldApplyADeclaredReferenceAndNameTheField(String head, String name) {
        var schema = schema("{" + head + ",'properties':{'price':{'$ref':'" + name + "#/definitions/amount'}}}");
        schema.addReferencesBuilder().setName(name).setSubject("money").setVersion(1);

        JsonValidation validation = of(schema);

        assertThat(validation.problems("{\"price\":1}")).isEmpty();
        assertThat(validation.problems("{\"price\":-1}"))
                .startsWith("$.price: ")
                .contains("minimum");
    }

    @ParameterizedTest
    @CsvSource({"pos,pos,pos,pos", "pos1,pos1,pos2,pos2", "pos1,urn:pos,pos2,urn:pos", "pos,./pos,pos,./pos"})
    void shouldApplyTheVersionThatEachDocumentDeclares(String name1, String ref1, String name2, String ref2) {
        var stop = schema("{'$ref':'" + ref1 + "'}");
        stop.addReferencesBuilder().setName(name1).setSubject("pos").setVersion(1);
        var trip = schema("{'properties':{'stop':{'$ref':'stop'},'end':{'$ref':'" + ref2 + "'}}}");
        trip.addReferencesBuilder().setName("stop").setSubject("stop").setVersion(1);
        trip.addReferencesBuilder().setName(name2).setSubject("pos").setVersion(2);
        String pos = "{'$id':'urn:pos','allOf':[{'$ref':'#/definitions/v'}],'definitions':{'v':{'const':%d}}}";

        var validation = new JsonValidation(
                SchemaVersion.newBuilder().setSchema(trip).build(),
                name -> (name.subject().equals("stop") ? stop : schema(pos.formatted(name.version()))).build());

        assertThat(validation.problems("{\"stop\":1,\"end\":2}")).isEmpty();
        assertThat(validation.problems("{\"stop\":2,\"end\":1}")).contains("$.stop", "$.end");
    }

    @ParameterizedTest
    @CsvSource({
        "007,007",
        "7,7",
        "4294967303,4294967303",
        "a+b,a+b",
        "a b,a%20b",
        "a/b,a~1b",
        "a/b,a%7E1b",
        "~1,~01",
        "100%,100%25",
        "100%,100%",
        "é,%C3%A9",
        "'',''"
    })
    void shouldFollowAPointerToTheDefinitionWithExactlyThatName(String name, String pointer) {
        JsonValidation validation = of(schema("{'items':{'$ref':'#/definitions/" + pointer
                + "'},'definitions':{'7':false,'" + name + "':{'const':1}}}"));

        assertThat(validation.problems("[1]")).isEmpty();
        assertThat(validation.problems("[2]")).startsWith("$[0]");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'prefixItems':[{'type':'integer'}],'items':false} | [1] | ['a']
            {'items':[{'type':'integer'}],'unevaluatedItems':false} | [1] | [1,2]
            {'$ref':'#/$defs/a','maximum':1,'$defs':{'a':{}}} | 1 | 2
            {'items':{'$ref':'#a'},'$defs':{'a':{'$id':'#a','dependencies':{'b':['c']}}}} | [{}] | [{'b':1}]
            {'$ref':'#/definitions/a','maximum':1,'definitions':{'a':{'minimum':0}}} | 2 | -1
            {DRAFT_7,'prefixItems':[false],'maxItems':1} | [1] | [1,2]
            {'format':'date-time'} | '2026-01-02T03:04:05.000678' | '2026-13-02T03:04:05'
            {'format':'date-time','$defs':{}} | '2026-01-02T03:04:05+01:00' | '2026-01-02'
            {'format':'time'} | '03:04:05' | '25:04:05'
            {'format':'duration'} | '-PT0.5S' | '1 s'
            {DRAFT_7,'format':'date-time'} | '2026-01-02T03:04:05Z' | '2026-01-02T03:04:05'
            {'$schema':'https://json-schema.org/draft/2020-12/schema','format':'date','type':'string'} | 'a' | 1
            {'pattern':'^[^[]+$'} | 'a' | '['
            {'patternProperties':{'^[^]$':false}} | {'ab':1} | {'a':1}
            {'format':'regex'} | '[^]' | '('
            """)
    void shouldAcceptOneValueAndRefuseTheOther(String schema, String valid, String invalid) {
        JsonValidation validation =
                of(schema(schema.replace("DRAFT_7", "'$schema':'http://json-schema.org/draft-07/schema#'")));

        assertThat(validation.problems(valid.replace('\'', '"'))).isEmpty();
        assertThat(validation.problems(invalid.replace('\'', '"'))).startsWith("$");
    }

    @Test
    void shouldMatchAGroupThatRepeatsOften() {
        assertThat(of(schema("{'pattern':'^(a|bc)*$'}")).problems('"' + "abc".repeat(10_000) + '"'))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void shouldGiveUpOnAPatternThatBacktracksWithoutEndAndStillValidateTheNextValue() {
        JsonValidation validation = of(schema("{'pattern':'^(a+)+$'}"));

        assertThat(validation.problems('"' + "a".repeat(100) + "!\""))
                .contains("the pattern ^(a+)+$ needs more than 200 million steps for a string of 101 characters");
        assertThat(validation.problems("\"aaa\"")).isEmpty();
    }

    @Test
    void shouldNameAPatternOfAnotherSyntax() {
        assertThatThrownBy(() -> of(schema("{'pattern':'(?i)^a$'}")))
                .hasMessageContaining(
                        "cannot be evaluated: the pattern (?i)^a$ is not a regular expression of ECMA-262");
    }

    @Test
    void shouldLoadNothingButTheBundledMetaSchemas(@TempDir Path directory) throws IOException {
        try (var mock = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0))) {
            mock.configureBlocking(false);
            Path file = Files.writeString(directory.resolve("a.json"), "{}");
            for (String uri : List.of(
                    "http://127.0.0.1:" + mock.socket().getLocalPort() + "/a",
                    file.toUri().toString(),
                    "classpath:draft-07/schema")) {
                assertThatThrownBy(() -> of(schema("{'$ref':'" + uri + "'}")))
                        .hasMessageContaining("is not among its references");
            }
            assertThat(mock.accept()).isNull();
        }
        assertThat(of(schema("{'$ref':'http://json-schema.org/draft-07/schema#'}"))
                        .problems("{\"title\":1}"))
                .contains("$.title");
    }

    @Test
    void shouldReportEndlessRecursion() {
        assertThat(of(schema("{'allOf':[{'$ref':'#'}]}")).problems("1")).contains("recurses too deeply");
    }

    private static Schema.Builder schema(String text) {
        return Schema.newBuilder().setText(text.replace('\'', '"'));
    }

    private static JsonValidation of(Schema.Builder schema) {
        return new JsonValidation(
                SchemaVersion.newBuilder().setSchema(schema).build(),
                name -> schema("{'definitions':{'amount':{'minimum':0}}}").build());
    }
}
