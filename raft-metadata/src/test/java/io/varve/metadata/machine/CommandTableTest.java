// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.Verifier;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.AbandonedRange;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.machine.CommandCodec.Decoded.Understood;
import io.varve.proto.metadata.v1.Command;
import io.varve.proto.metadata.v1.CommandType;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Neighbouring releases must agree on the bytes, the feature level and the sender of every command. After adding a sample, run this test with
 * {@code -Dupdate-golden}, and check that the golden files have only gained lines.
 */
class CommandTableTest {
    private static final String SAMPLES_FILE = "commands-v1-samples.txt";
    private static final BrokerRef NODE = new BrokerRef(4, 9);
    private static final UUID TOPIC = World.uuid("orders");

    /** Returns the commands that {@link GoldenFormatTest} lacks, and the variants whose fields require another level. */
    private static List<CommandBody> samples() {
        var verifier = new Verifier(ScramMechanism.SHA_256, secret(1), 4096, secret(2), secret(3));
        var changes =
                new TreeMap<String, Optional<String>>(Map.of("User:a", Optional.of(""), "User:b", Optional.empty()));
        var transfer = CommandBody.PartitionToElect.transfer(TOPIC, 1, NODE);
        return List.of(
                new CommandBody.UnregisterBroker(NODE),
                new CommandBody.RaiseFeatureLevel(3),
                new CommandBody.SetBrokerDuty(4, BrokerImage.Duty.LEAVE),
                new CommandBody.SetSlowness(NODE, Optional.empty()),
                new CommandBody.SetSlowness(NODE, Optional.of(new Slowness(Cause.LINK, 900, 10, 5))),
                new CommandBody.SetSlowness(NODE, Optional.of(Slowness.ofStall(Cause.DISK, "disk", 2_000_000))),
                move(MoveKind.OPERATOR),
                move(MoveKind.KEEP_PIN),
                move(MoveKind.HEALING),
                move(MoveKind.PIN),
                move(MoveKind.UNPIN),
                new CommandBody.ElectLeaders(CommandBody.ElectionType.TRANSFER, List.of(transfer), true),
                new CommandBody.AcknowledgeDataLoss(List.of(new CommandBody.AcknowledgedLoss(TOPIC, 1, 2))),
                new CommandBody.AlterEntityConfigs(EntityType.ROLE, "readers", true, changes),
                new CommandBody.AddMqttRoute(
                        new MqttRoute("a/#", TOPIC, "orders", MqttRoute.Direction.BOTH, List.of(), true)),
                new CommandBody.SetAccessMode(AccessMode.OBSERVE, secret(4), true),
                new CommandBody.SetUser(
                        "a", Optional.of(false), List.of(verifier), Set.of(ScramMechanism.SHA_512), true, false),
                new CommandBody.SetUser("a", Optional.empty(), List.of(), Set.of(), false, true),
                new CommandBody.DeleteUser("a", true),
                acls(Resource.RESOURCE_TOPIC, Resource.RESOURCE_GROUP),
                acls(Resource.RESOURCE_MQTT_TOPIC, Resource.RESOURCE_TOPIC),
                acls(Resource.RESOURCE_TOPIC, Resource.RESOURCE_MQTT_TOPIC),
                acls(Resource.RESOURCE_SUBJECT, Resource.RESOURCE_TOPIC),
                acls(Resource.RESOURCE_MQTT_TOPIC, Resource.RESOURCE_SUBJECT),
                new CommandBody.SetQuota("User:a", OptionalLong.of(0), OptionalLong.empty()),
                new CommandBody.SetQuota("User:a", OptionalLong.empty(), OptionalLong.of(1000)),
                new CommandBody.RevokeCertificate("1f"),
                new MirrorCommand.SetLink(
                        "east",
                        0,
                        "id",
                        new LinkSpec(
                                List.of(),
                                LinkSpec.Selection.ALL,
                                LinkSpec.Selection.ALL,
                                new TreeMap<>(),
                                0,
                                false,
                                true,
                                true)),
                new MirrorCommand.StoreCopied(new CopiedRecord("east", "access", List.of(1L), List.of(-2L), 3), 4),
                new CommandBody.AbandonRange(new AbandonedRange(
                        TOPIC, 1, 10, 20, 2, List.of(new AbandonedRange.Marker(7, (short) 3, true, -1)))),
                new CommandBody.MarkQueueTopics(List.of(TOPIC)),
                move(MoveKind.THROTTLE),
                new CommandBody.RaiseToBaseline(14));
    }

    @Test
    void shouldHaveExactlyOneRowForEveryTypeAndEveryRecord() {
        assertThat(CommandTable.ROWS.stream().map(row -> row.codec().type()))
                .as("every CommandType needs exactly one row in CommandTable")
                .containsExactlyInAnyOrderElementsOf(types());
        assertThat(CommandTable.ROWS.stream().map(row -> row.codec().bodyClass().getName()))
                .as("every record that implements CommandBody needs exactly one row in CommandTable")
                .containsExactlyInAnyOrderElementsOf(records(CommandBody.class).toList());
    }

    @Test
    void shouldKeepTheBytesOfTheSamples() throws IOException {
        GoldenFormatTest.assertGoldenCommands(samples(), SAMPLES_FILE);
    }

    @Test
    void shouldHaveASampleOfEveryType() throws IOException {
        Set<CommandType> missing = types();
        for (CommandBody body : allSamples()) {
            byte[] bytes = CommandCodec.encode(MetadataCommand.unfenced(body));
            missing.remove(Command.parseFrom(bytes).getType());
        }
        assertThat(missing)
                .as("types without golden bytes: add each to CommandTableTest.samples, and run with -Dupdate-golden")
                .isEmpty();
    }

    @Test
    void shouldKeepTheSenderLevelAndRefusalOfEveryCommand() throws IOException {
        List<String> lines =
                allSamples().stream().map(CommandTableTest::requirements).toList();
        assertThat(lines)
                .as("the requirements of a released command must not change; record a new one with -Dupdate-golden")
                .containsExactlyElementsOf(GoldenFormatTest.golden("command-requirements.txt", lines));
    }

    private static String requirements(CommandBody body) {
        OptionalInt sender = CommandTable.sender(body);
        MetadataImage image = new World().nodes(1).image();
        return body.getClass().getSimpleName() + " | " + (sender.isPresent() ? "node " + sender.getAsInt() : "any node")
                + " | "
                + FeatureLevels.refusal(image, body)
                        .map(error -> error.reason() + " | " + error.message() + " | " + error.hint())
                        .orElse("any level");
    }

    private static Stream<String> records(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(CommandTableTest::records)
                : Stream.of(type.getName());
    }

    private static Set<CommandType> types() {
        return EnumSet.complementOf(EnumSet.of(CommandType.COMMAND_TYPE_UNSPECIFIED, CommandType.UNRECOGNIZED));
    }

    private static List<CommandBody> allSamples() throws IOException {
        List<CommandBody> all = new ArrayList<>();
        try (Stream<Path> files = Files.list(GoldenFormatTest.GOLDEN)) {
            for (Path file : files.sorted().toList()) {
                String name = file.getFileName().toString();
                if (name.startsWith("commands-") && !name.equals(SAMPLES_FILE)) {
                    Files.readAllLines(file).forEach(line -> all.add(decode(line)));
                }
            }
        }
        all.addAll(samples());
        return all;
    }

    private static CommandBody decode(String line) {
        byte[] bytes = HexFormat.of().parseHex(line.substring(line.indexOf(' ') + 1));
        return ((Understood) CommandCodec.decode(bytes)).command().body();
    }

    private static CommandBody move(MoveKind kind) {
        return new CommandBody.AlterReassignments(
                List.of(new CommandBody.PartitionToMove(TOPIC, 1, List.of(3, 2), 1000, kind, 7)));
    }

    private static CommandBody acls(Resource added, Resource removed) {
        return new CommandBody.ChangeRules(
                List.of(new AclEntry("User:a", "*", added, "x", false, Operation.OPERATION_READ, true)),
                List.of(new AclEntry("User:b", "*", removed, "y", true, Operation.OPERATION_WRITE, false)));
    }

    private static SecretBytes secret(int value) {
        return SecretBytes.of(new byte[] {(byte) value});
    }
}
