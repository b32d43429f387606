// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.machine.EntityConfigCommands;
import io.varve.proto.v1.Error;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BatchLimitTest {
    private static final int MIB = 1 << 20;
    private static final NodeProfile SELF =
            new NodeProfile(new UUID(7, 7), 1, "test", 28 * MIB, 8 * MIB, Map.of(), false, 3);

    private final TestImage image = new TestImage().nodes(1, 2).node(3, true);

    @Test
    void shouldAllowATopicUpToTheSmallestLimit() {

        publish(2, 28);
        publish(3, 64);

        assertThat(problem(28)).isEmpty();
        assertThat(problem(29)).isPresent();
    }

    @Test
    void shouldNameTheSmallestNodeEvenWhileItIsDown() {

        publish(2, 12);
        publish(3, 28);
        assertThat(problem(20).orElseThrow().getMessage()).contains("node 2's limit of 12 MiB");

        publish(3, 8);

        assertThat(problem(20).orElseThrow().getMessage()).contains("node 3's limit of 8 MiB");
    }

    @Test
    void shouldPublishOnlyAChange() {

        publish(2, 28);

        assertThat(new BatchLimit(2, 28 * MIB).publication(image.get())).isEmpty();
        assertThat(new BatchLimit(3, 8 * MIB).publication(image.get())).isEmpty();
    }

    private void publish(int node, int mib) {
        var command = new BatchLimit(node, mib * MIB).publication(image.get()).orElseThrow();
        image.plus(new EntityConfigRecord(
                command.type(), command.name(), EntityConfigCommands.outcome(image.get(), command)));
    }

    private Optional<Error> problem(int mib) {
        return BatchLimit.problem(image.get(), SELF, "large", Map.of("max.message.bytes", Integer.toString(mib * MIB)));
    }
}
