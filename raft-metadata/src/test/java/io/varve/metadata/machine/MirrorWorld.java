// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.machine.World.uuid;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.command.MirrorCommand.SetLink;
import io.varve.metadata.command.MirrorCommand.SourceTopic;
import io.varve.metadata.command.MirrorCommand.SyncMirrorTopics;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ErrorReason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Three nodes with the link {@code old}. Every test ends with a valid image that survives a snapshot. */
abstract class MirrorWorld {
    static final long CREATED_MILLIS = 1000;

    final World world = new World().activate().nodes(1, 2, 3).atLevel(FeatureRange.MIRRORING);

    @BeforeEach
    void createLink() {
        applyTwice(new SetLink("old", MirrorCommand.NEW_LINK, "cluster", LinkSpec.of("*")));
    }

    @AfterEach
    void checkImage() throws IOException {
        assertThat(ImageInvariants.violation(world.image())).isEmpty();
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(world.image()))).isEqualTo(world.image());
        byte[] snapshot = SnapshotCodec.encode(world.image());
        assertThat(SnapshotCodec.crc(world.image()))
                .isEqualTo(ByteBuffer.wrap(snapshot).getInt(snapshot.length - Integer.BYTES));
    }

    /** Applies a command that must succeed, and checks that repeating it changes nothing. */
    void applyTwice(CommandBody command) {
        assertThat(world.apply(command).rejection()).isEmpty();
        Applied again = world.applied(MetadataCommand.unfenced(command));
        assertThat(again.result().rejection()).isEmpty();
        assertThat(again.delta().records()).isEmpty();
    }

    /** Applies a command that must be refused without changing anything, and returns the message with its hint. */
    String refused(CommandBody command, ErrorReason reason) {
        Applied applied = world.applied(MetadataCommand.unfenced(command));
        assertThat(applied.delta().records()).isEmpty();
        assertThat(applied.result().rejection().map(MetadataError::reason)).contains(reason);
        return applied.result().rejection().orElseThrow().toString();
    }

    static SourceTopic source(String name, int partitions, Map<String, String> configs) {
        var topic =
                new TopicToCreate(name, uuid(name), partitions, 0, new TreeMap<>(configs), Placement.seeded(1), false);
        return new SourceTopic(topic, uuid("source " + name), false);
    }

    List<TopicResult> sync(SourceTopic... topics) {
        var command = new SyncMirrorTopics("old", link().version(), List.of(topics), CREATED_MILLIS);
        return ((CommandResult.Topics) world.apply(command)).topics();
    }

    void mirror(String... names) {
        for (String name : names) {
            assertThat(sync(source(name, 2, Map.of())).get(0).error()).isEmpty();
        }
    }

    MirrorLink link() {
        return world.image().link("old").orElseThrow();
    }

    TopicImage topic(String name) {
        return world.image().topic(name).orElseThrow();
    }

    List<Integer> epochs(String name) {
        return topic(name).partitions().stream()
                .map(PartitionImage::leaderEpoch)
                .toList();
    }

    static LinkSpec withConfigs(Map<String, String> configs) {
        return new LinkSpec(
                List.of(), LinkSpec.Selection.ALL, LinkSpec.Selection.ALL, new TreeMap<>(configs), 0, false);
    }
}
