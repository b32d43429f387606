// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.image.EntityType.CLUSTER;
import static io.varve.metadata.image.EntityType.ROLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.EntityConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.RequestId;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.proto.v1.ErrorReason;
import java.io.IOException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EntityConfigCommandsTest {
    private final World world = new World().nodes(1).atLevel(FeatureRange.ENTITY_CONFIGS);

    @Test
    void shouldMergeReplaceAndForgetConfigs() {
        world.apply(set(CLUSTER, "", false, "a"));
        world.apply(set(CLUSTER, "", false, "b"));
        assertThat(world.image().entityConfigs().cluster()).containsOnlyKeys("a", "b");

        world.apply(set(CLUSTER, "", true, "c"));
        assertThat(world.image().entityConfigs().cluster()).containsOnlyKeys("c");

        world.apply(set(CLUSTER, "", true));
        assertThat(world.image().entityConfigs()).isEqualTo(EntityConfigs.EMPTY);
    }

    @Test
    void shouldKeepTheMapOfOneTypeWhileAnotherChanges() {
        world.apply(set(ROLE, "admins", false, "User:a"));
        var roles = world.image().entityConfigs().all(ROLE);

        world.apply(set(CLUSTER, "", false, "a"));

        assertThat(world.image().entityConfigs().all(ROLE)).isSameAs(roles);
    }

    @Test
    void shouldNotApplyARepeatedCommandTwice() {
        var command = MetadataCommand.unfenced(set(ROLE, "r", false, "a")).once(new RequestId(World.uuid("r"), 1));
        world.applied(command);
        world.apply(set(ROLE, "r", true));

        assertThat(world.applied(command).result()).isEqualTo(new Done());
        assertThat(world.image().entityConfigs().all(ROLE)).isEmpty();
    }

    @Test
    void shouldWaitForItsFeatureLevel() {
        World before = new World().nodes(1).atLevel(FeatureRange.ENTITY_CONFIGS - 1);

        assertThat(before.reasonOf(set(ROLE, "r", false, "a"))).isEqualTo(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
    }

    @Test
    void shouldRefuseGrowthBeyondEachLimit() {
        String[] full = IntStream.range(0, EntityConfigCommands.MAX_PER_ENTITY)
                .mapToObj(i -> "k" + i)
                .toArray(String[]::new);
        String tooLong = "x".repeat(EntityConfigCommands.MAX_TEXT_CHARS + 1);
        assertThat(world.reasonOf(set(ROLE, "r", false, tooLong))).isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        world.apply(set(ROLE, "r0", false, full));
        assertThat(world.reasonOf(set(ROLE, "r0", false, "a"))).isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        for (int i = 1; i < EntityConfigCommands.MAX_PER_TYPE / full.length; i++) {
            assertThat(world.apply(set(ROLE, "r" + i, false, full))).isEqualTo(new Done());
        }

        assertThat(world.reasonOf(set(ROLE, "r", false, "a"))).isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        assertThat(world.apply(set(CLUSTER, "", false, "a"))).isEqualTo(new Done());
        assertThat(world.apply(set(ROLE, "r0", true))).isEqualTo(new Done());
        assertThat(world.apply(set(ROLE, "r", false, "a"))).isEqualTo(new Done());
    }

    @Test
    void shouldReadBackCommandsAndSnapshotsOfEveryType() throws IOException {
        for (EntityType type : EntityType.values()) {
            var command = MetadataCommand.unfenced(set(type, "n", true, "a", "b"));
            assertThat(CommandCodec.decode(CommandCodec.encode(command)))
                    .isEqualTo(new CommandCodec.Decoded.Understood(command));
            world.applied(command);
        }

        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(world.image()))).isEqualTo(world.image());
    }

    private static AlterEntityConfigs set(EntityType type, String name, boolean replace, String... keys) {
        var changes = new TreeMap<String, Optional<String>>();
        for (String key : keys) {
            changes.put(key, Optional.of("1"));
        }
        return new AlterEntityConfigs(type, name, replace, changes);
    }
}
