// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.machine.World.uuid;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.command.StoreCheck;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.metadata.image.RequestId;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.machine.CommandCodec.Decoded;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Pins the bytes that a Raft directory may hold for years. A difference means that a directory can no longer be read, or that two releases interpret
 * it differently. Use {@code -Dupdate-golden=true} only to record a new version of the format.
 */
class GoldenFormatTest {

    static final Path GOLDEN = Path.of("src/test/resources/golden");

    private final World world = new World().activate().nodes(1, 2);

    private List<CommandBody> commands() {
        var topic = new TopicToCreate(
                "orders",
                uuid("orders"),
                2,
                2,
                new TreeMap<>(Map.of("retention.ms", "1000", "durability", "written")),
                Placement.seeded(42),
                false);
        var given =
                new TopicToCreate("__x", uuid("x"), 1, 1, new TreeMap<>(), new Placement(0, List.of(List.of(2))), true);
        var ref = new BrokerRef(1, 3);
        return List.of(
                new CommandBody.ActivateController(1, uuid("c")),
                World.registration(3, 7, true, List.of(new ReplicaId(uuid("orders"), 1))),
                new CommandBody.FenceBrokers(List.of(ref), "silent"),
                new CommandBody.UnfenceBroker(ref),
                new CommandBody.CreateTopics(List.of(topic, given)),
                new CommandBody.DeleteTopics(List.of(new CommandBody.TopicToDelete(uuid("x"), "__x"))),
                new CommandBody.CreatePartitions(uuid("orders"), 4, Placement.seeded(43)),
                new CommandBody.AlterPartition(
                        ref, List.of(new CommandBody.PartitionToAlter(uuid("orders"), 1, 2, 3, List.of(ref)))),
                new CommandBody.ElectLeaders(
                        CommandBody.ElectionType.UNCLEAN,
                        List.of(new CommandBody.PartitionToElect(
                                uuid("orders"), 1, Optional.of(new CommandBody.UncleanChoice(ref, 5))))),
                new CommandBody.ResignLeadership(ref, uuid("orders"), 1, 2, "EIO", true, false),
                new CommandBody.AlterConfigs(
                        uuid("orders"),
                        new TreeMap<>(Map.of("retention.ms", Optional.empty(), "segment.ms", Optional.of("5")))),
                new CommandBody.AllocateProducerIds(ref),
                new CommandBody.NoOp(0xCAFEBABE, 9));
    }

    /** Returns commands with a golden file of their own, so that the earlier files remain unchanged. */
    private static List<CommandBody> laterCommands() {
        var ref = new BrokerRef(1, 2);
        var report = new NodeReport(1, 1, new ReplicaReport(4, 900, 950));
        return List.of(
                new CommandBody.ElectLeaders(
                        CommandBody.ElectionType.TRANSFER,
                        List.of(CommandBody.PartitionToElect.transfer(uuid("orders"), 1, ref))),
                new CommandBody.ElectLeaders(
                        CommandBody.ElectionType.UNCLEAN,
                        List.of(new CommandBody.PartitionToElect(
                                uuid("orders"),
                                1,
                                Optional.of(new CommandBody.UncleanChoice(ref, 5, List.of(report)))))),
                new CommandBody.BeginShutdown(ref),
                new CommandBody.TakeDirectoryOffline(ref, "EIO"));
    }

    private static List<CommandBody> damageCommands() {
        var ref = new BrokerRef(1, 2);
        return List.of(new CommandBody.ReportDamage(ref, List.of(new ReplicaId(uuid("orders"), 1)), "bad checksum"));
    }

    private static List<CommandBody> freshStartCommands() {
        var ref = new BrokerRef(1, 2);
        return List.of(new CommandBody.ReportFreshStart(ref, List.of(new ReplicaId(uuid("orders"), 1))));
    }

    @Test
    void shouldKeepTheBytesOfGroupConfigs() throws IOException {
        var changes = new TreeMap<String, Optional<String>>(
                Map.of("queue.locks", Optional.empty(), "queue.order", Optional.of("key")));
        List<CommandBody> commands = Stream.of(CommandBody.AlterGroupConfigs.Mode.values())
                .<CommandBody>map(mode -> new CommandBody.AlterGroupConfigs("mailers", mode, changes))
                .toList();
        assertGoldenCommands(commands, "commands-v1-group-configs.txt");

        commands.forEach(world.atLevel(6)::apply);
        assertGoldenSnapshot("snapshot-v1-group-configs.txt");
        assertThat(world.image().groupConfig("mailers").isOrdered()).isTrue();
    }

    @Test
    void shouldKeepTheBytesOfMqttRoutes() throws IOException {
        var topic = new TopicToCreate("mqtt", uuid("mqtt"), 2, 1, new TreeMap<>(), Placement.seeded(1), false);
        var commands = new ArrayList<CommandBody>(List.of(new CommandBody.CreateDefaultMqttRoute(topic)));
        for (var direction : MqttRoute.Direction.values()) {
            commands.add(new CommandBody.AddMqttRoute(
                    new MqttRoute(direction + "/{key}", uuid("mqtt"), "mqtt", direction, List.of(5L, 7L))));
        }
        commands.add(new CommandBody.RemoveMqttRoute("BOTH/{key}"));
        assertGoldenCommands(commands, "commands-v1-mqtt-routes.txt");

        commands.forEach(world.atLevel(7)::apply);
        assertGoldenSnapshot("snapshot-v1-mqtt-routes.txt");
        assertThat(world.image().mqttRoutes().list()).hasSize(3);
    }

    @Test
    void shouldKeepTheBytesOfMirrorLinks() throws IOException {
        var spec = new LinkSpec(
                List.of("old:9092"),
                new LinkSpec.Selection(List.of("*"), List.of("tmp*")),
                new LinkSpec.Selection(List.of("g*"), List.of("gone")),
                new TreeMap<>(Map.of("retention.ms", "5")),
                1000,
                true);
        var topics = Stream.of("a", "b", "c")
                .map(name -> new TopicToCreate(name, uuid(name), 1, 1, new TreeMap<>(), Placement.seeded(1), false))
                .map(topic -> new MirrorCommand.SourceTopic(topic, uuid("source " + topic.name()), true))
                .toList();
        var pause = new TopicMode.Pause(TopicMode.PauseReason.DIVERGED, "offset 7 differs");
        var promotion = new MirrorCommand.TopicToPromote(uuid("c"), List.of(1), List.of(9L));
        List<CommandBody> commands = List.of(
                new MirrorCommand.SetLink("old", 0, "cluster", spec),
                new MirrorCommand.SyncMirrorTopics("old", -1, topics, 10),
                new MirrorCommand.StoreMirrorProgress(
                        "old", -1, List.of(new MirrorCommand.TopicProgress(uuid("a"), 20, 30))),
                new MirrorCommand.PauseMirrorTopics("old", List.of(uuid("a"), uuid("b")), pause),
                new MirrorCommand.ResumeMirrorTopics("old", List.of(uuid("b")), true),
                new MirrorCommand.Promote("old", -1, List.of(promotion), List.of("g1"), 40),
                new MirrorCommand.SetReadOnly(List.of(uuid("c")), true, 50),
                new MirrorCommand.PauseLink("old", true),
                new MirrorCommand.DeleteLink("other"));
        assertGoldenCommands(commands, "commands-v1-mirroring.txt");

        commands.forEach(world.atLevel(10)::apply);
        assertGoldenSnapshot("snapshot-v1-mirroring.txt");
        assertThat(world.image().mirrorTopics("old")).hasSize(2);
        assertThat(world.image().link("old").orElseThrow().promotedTopics()).containsOnlyKeys("c");
    }

    @Test
    void shouldKeepTheBytesOfRestoresAndPrefixes() throws IOException {
        var source = new RemotePrefix(uuid("source"), 2);
        var configs = new TreeMap<>(Map.of("cleanup.policy", "compact"));
        var topic = new TopicToCreate("a", uuid("a"), 1, 1, configs, Placement.seeded(1), false);
        List<CommandBody> commands = List.of(
                new CommandBody.BeginRestore(topic, source, uuid("store")),
                new CommandBody.LoadRestore(uuid("a"), 7),
                new CommandBody.FinishRestore(uuid("a")),
                new CommandBody.ForgetPrefix(source));
        assertGoldenCommands(commands, "commands-v1-tiering.txt");

        world.nodes(1).atLevel(11);
        commands.forEach(
                body -> world.applied(MetadataCommand.unfenced(body).checked(StoreCheck.passed(uuid("store")))));
        assertGoldenSnapshot("snapshot-v1-tiering.txt");
        assertThat(world.image().removedPrefixes()).containsOnlyKeys(new RemotePrefix(uuid("a"), 0));
    }

    @Test
    void shouldKeepTheBytesOfCommands() throws IOException {
        assertGoldenCommands(commands(), "commands-v1.txt");
        assertGoldenCommands(laterCommands(), "commands-v1-later.txt");
        assertGoldenCommands(damageCommands(), "commands-v1-damage.txt");
        assertGoldenCommands(freshStartCommands(), "commands-v1-fresh-start.txt");
    }

    static void assertGoldenCommands(List<CommandBody> commands, String file) throws IOException {
        var lines = new ArrayList<String>();
        for (var body : commands) {
            var command = MetadataCommand.decidedBy(1, body)
                    .once(new RequestId(uuid("r"), 1))
                    .at(1_700_000_000_000L);
            byte[] bytes = CommandCodec.encode(command);
            assertThat(CommandCodec.decode(bytes)).isEqualTo(new Decoded.Understood(command));
            lines.add(body.getClass().getSimpleName() + " " + HexFormat.of().formatHex(bytes));
        }
        assertThat(lines).isEqualTo(golden(file, lines));
    }

    @Test
    void shouldKeepTheBytesOfSnapshot() throws IOException {
        for (var body : commands()) {
            world.applied(MetadataCommand.decidedBy(1, body).once(new RequestId(uuid("r" + body), 1)));
        }
        assertGoldenSnapshot("snapshot-v1.txt");
    }

    @Test
    void shouldKeepTheBytesOfSnapshotWithDirectoryOffline() throws IOException {
        laterCommands().forEach(world::apply);
        assertThat(world.image().broker(1).orElseThrow().liveness())
                .isEqualTo(new BrokerImage.Liveness(true, true, 2, true, BrokerImage.Duty.ALL));
        assertGoldenSnapshot("snapshot-v1-later.txt");
    }

    @Test
    void shouldKeepTheBytesOfUncleanElection() throws IOException {
        var record = new MetadataRecord.UncleanElectionRecord(
                uuid("orders"), 1, 2, 7, List.of(new NodeReport(2, 9, new ReplicaReport(4, 900, 950))));

        var encoded = RecordCodec.encode(record);
        var lines = List.of(HexFormat.of().formatHex(encoded.toByteArray()));
        assertThat(lines).isEqualTo(golden("unclean-election-v1.txt", lines));
        assertThat(RecordCodec.decode(encoded)).isEqualTo(record);
    }

    private void assertGoldenSnapshot(String file) throws IOException {
        byte[] bytes = SnapshotCodec.encode(world.image());
        var lines = List.of(HexFormat.of().formatHex(bytes).split("(?<=\\G.{120})"));
        assertThat(lines).isEqualTo(golden(file, lines));
        assertThat(SnapshotCodec.decode(bytes)).isEqualTo(world.image());
    }

    static List<String> golden(String name, List<String> now) throws IOException {
        if (Boolean.getBoolean("update-golden")) {
            Files.createDirectories(GOLDEN);
            Files.write(GOLDEN.resolve(name), now);
        }
        return Files.readAllLines(GOLDEN.resolve(name));
    }
}
