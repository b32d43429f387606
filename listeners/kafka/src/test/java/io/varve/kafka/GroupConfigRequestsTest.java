// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Kafka's config requests with the resource GROUP. */
@Timeout(60)
class GroupConfigRequestsTest {
    private static final ConfigResource GROUP = new ConfigResource(ConfigResource.Type.GROUP, "mailers");
    private static final String RESET = "share.auto.offset.reset";

    private final TestListener listener = new TestListener();
    private final Admin admin = listener.admin();

    @AfterEach
    void stop() {
        admin.close();
        listener.close();
    }

    @Test
    void shouldSetListAndDeleteGroupConfigs() throws Exception {
        assertThat(described(RESET)).returns("latest", ConfigEntry::value).returns(true, ConfigEntry::isDefault);
        assertThat(described("share.record.lock.duration.ms").type()).isEqualTo(ConfigEntry.ConfigType.INT);

        alter(RESET, "EARLIEST", OpType.SET, true);
        assertThat(described(RESET).isDefault()).isTrue();
        alter(RESET, "EARLIEST", OpType.SET, false);
        assertThat(described(RESET))
                .returns("earliest", ConfigEntry::value)
                .returns(ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG, ConfigEntry::source);
        assertThat(listed()).containsExactly(GROUP);

        alter(RESET, "", OpType.DELETE, false);
        assertThat(listed()).isEmpty();
    }

    @Test
    void shouldNameWhatIsWrongWithAChange() {
        assertThatThrownBy(() -> alter(RESET, "first", OpType.SET, false))
                .hasCauseInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("\"first\" is not latest, earliest");
        assertThatThrownBy(() -> alter(RESET, "latest", OpType.APPEND, false))
                .hasCauseInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("is not a list");
    }

    @Test
    void shouldUnsetWhatAlterConfigsOmits() throws Exception {
        alter(RESET, "earliest", OpType.SET, false);
        var resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(GROUP.type().id())
                .setResourceName(GROUP.name());
        resource.configs().add(new AlterableConfig().setName("queue.order").setValue("key"));
        var request = new AlterConfigsRequestData();
        request.resources().add(resource);

        assertThat(listener.ask(2, request).errorCounts()).containsOnlyKeys(Errors.NONE);
        assertThat(listener.node.image.get().groupConfig(GROUP.name()).values())
                .isEqualTo(Map.of("queue.order", "key"));
    }

    private void alter(String name, String value, OpType operation, boolean validateOnly) throws Exception {
        admin.incrementalAlterConfigs(
                        Map.of(GROUP, List.of(new AlterConfigOp(new ConfigEntry(name, value), operation))),
                        new AlterConfigsOptions().validateOnly(validateOnly))
                .all()
                .get();
    }

    private ConfigEntry described(String name) throws Exception {
        return admin.describeConfigs(List.of(GROUP))
                .all()
                .get()
                .values()
                .iterator()
                .next()
                .get(name);
    }

    private List<ConfigResource> listed() throws Exception {
        return List.copyOf(admin.listConfigResources(Set.of(GROUP.type()), new ListConfigResourcesOptions())
                .all()
                .get());
    }
}
