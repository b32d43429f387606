// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static io.varve.schemas.registry.TestRegistry.avro;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.NewTopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The stored topic has schemas in all three languages, a reference, a config, a mode, and a soft and a permanent deletion. */
@Timeout(60)
class ReleasedSchemasTest {
    @AutoClose
    private final TestRegistry node = new TestRegistry();

    @BeforeEach
    void load() throws IOException {
        var configs = Map.of("cleanup.policy", "compact", "schema.registry", "own");
        node.controller
                .createTopics(List.of(NewTopicSpec.of("_schemas", 1, 1, configs)), false)
                .join();
        for (String line : Files.readAllLines(Path.of("src/test/resources/schemas-72f723fc.txt"))) {
            if (!line.startsWith("#")) {
                String[] fields = line.split("\t", 2);
                node.log.put(fields[0], fields.length == 1 ? null : fields[1]);
            }
        }
    }

    @Test
    void shouldServeWhatTheReleaseRegistered() {
        assertThat(node.call("GET /subjects?deleted=true"))
                .isEqualTo("['bills-value','money','notes-value','orders-value']");
        assertThat(node.call("GET /subjects/orders-value/versions")).isEqualTo("[2]");
        assertThat(node.call("GET /subjects/orders-value/versions?deleted=true"))
                .isEqualTo("[1,2]");
        assertThat(node.call("GET /schemas/ids/10004")).contains("PROTOBUF", "Money total = 1;");
        assertThat(node.call("GET /subjects/money/versions/1/referencedby")).isEqualTo("[10004]");
        assertThat(node.call("GET /schemas/ids/10005/schema")).isEqualTo("{'type':'string'}");
        assertThat(node.call("GET /config/orders-value")).isEqualTo("{'compatibilityLevel':'FULL'}");
        assertThat(node.call("GET /mode/money")).isEqualTo("{'mode':'READONLY'}");
        assertThat(RegistryHealth.check(node.registry.tail(), TestRegistry.LIMIT_BYTES, node.image.get(), 1))
                .isEmpty();
    }

    @Test
    void shouldKeepItsIdsAndNotReuseADeletedOneAfterCompaction() {
        node.log.compact(true);

        assertThat(node.register("orders-value", avro("a", "b?"))).isEqualTo("{'id':10002}");
        assertThat(node.register("new", "'int'")).isEqualTo("{'id':10007}");
    }
}
