// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.SchemaRegistry;
import io.varve.client.SchemaSerdes;
import io.varve.client.Serde;
import org.junit.jupiter.api.Test;

class MockSchemaRegistryTest {
    private final MockSchemaRegistry registry = new MockSchemaRegistry();
    private final SchemaSerdes serdes = SchemaSerdes.forValues(registry);

    @Test
    void subjectsShareIdsAndCountTheirOwnVersions() {
        registry.register("a-value", SchemaRegistry.Definition.of(SchemaRegistry.Type.JSON, "true"));
        Serde<String> serde = serdes.json(Serde.string(), "{}");

        assertThat(serde.serialize("a", "1")).containsExactly(0, 0, 0, 0, 2, '1');
        assertThat(serde.deserialize("b", serde.serialize("b", "1"))).isEqualTo("1");
        assertThat(registry.lookup("b-value", registry.schema(2))).isEqualTo(new SchemaRegistry.Version(1, 2));
        assertThat(registry.versions("a-value")).hasSize(2);
    }

    @Test
    void anInjectedFailureAndAnUnregisteredSchemaFailTheSerde() {
        Serde<String> serde = serdes.autoRegister(false).json(Serde.string(), "{}");
        registry.failNext(MockErrors.timeout());

        assertThatThrownBy(() -> serde.serialize("a", "1")).hasMessageContaining("timed out");
        assertThatThrownBy(() -> serde.serialize("a", "1")).hasMessageContaining("a-value has no version");
    }
}
