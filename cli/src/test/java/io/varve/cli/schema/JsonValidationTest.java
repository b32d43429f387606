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
