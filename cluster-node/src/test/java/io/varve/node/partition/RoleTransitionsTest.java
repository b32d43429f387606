// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicRestore;
import io.varve.metadata.stream.MetadataUpdate;
import io.varve.node.config.DiskConfig;
import io.varve.replication.LeaderState;
import io.varve.replication.LoopGroup;
import io.varve.replication.Partition;
import io.varve.replication.TierSettings;
import io.varve.replication.WriteMode;
import io.varve.storage.DataDirectory;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.file.TimedFiles;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class RoleTransitionsTest {

    private static final int PARTITIONS = 100;
    private static final UUID TOPIC = new UUID(3, 3);
    private static final UUID DIRECTORY = new UUID(2, 2);

    private final AtomicInteger flushes = new AtomicInteger();
    private final List<CommandBody> reports = new ArrayList<>();
    private final LoopGroup loops = new LoopGroup(1, 0);
    private final PartitionTable table = new PartitionTable();
    private final DataDirectory directory;
    private final RoleTransitions transitions;
    private MetadataImage image = MetadataImage.EMPTY;

    RoleTransitionsTest() throws Exception {
        var files = new TimedFiles(new SimFs(1), nanos -> flushes.incrementAndGet());
        directory = TestReplicas.directory(files, Path.of("/data"));
        transitions = new RoleTransitions(
                1,
                directory,
                TestReplicas.runtime(loops, 1),
                table,
                new DamagedReplicas(() -> new BrokerRef(1, 1), report -> {
                    reports.add(report);
                    return new CompletableFuture<>();
                }),
                TopicSettings::of);
        flushes.set(0);
    }

    @AfterEach
    void close() throws Exception {
        loops.close();
        directory.close();
    }

    @Test
    void shouldCreateTheLogsOfATopicWithOneFlush() {
        createTopic();

        assertThat(directory.logs()).hasSize(PARTITIONS);
        assertThat(flushes).hasValue(1);
    }

    @Test
    void shouldLeaveOtherPartitionsAloneWhenOneChanges() {
        createTopic();
        LogSettings untouched = LogSettings.DEFAULT;
        log(1).configure(untouched);

        apply(List.of(new PartitionRecord(TOPIC, partition(0).nextEpoch())));

        assertThat(log(1).settings()).isSameAs(untouched);
    }

    @Test
    void shouldGiveEveryPartitionTheNewConfigsOfItsTopic() {
        createTopic();

        apply(List.of(topic(Map.of("retention.bytes", "12345"))));

        assertThat(directory.logs().values())
                .hasSize(PARTITIONS)
                .allSatisfy(log -> assertThat(log.settings().retentionBytes()).isEqualTo(12_345));
    }

    @Test
    void shouldRollAtTheLocalRetentionOfATieredTopicAndSuspendRetentionDuringAHold() { // O6, O15
        createTopic();
        var configs = new HashMap<>(Map.of(
                "local.retention.bytes", "20000000", "local.retention.ms", "5", "remote.retention.hold", "true"));
        apply(List.of(topic(configs)));
        assertThat(log(0).settings()).as("they have no effect without tiering").isEqualTo(LogSettings.DEFAULT);

        configs.put("remote.storage.enable", "true");
        apply(List.of(topic(configs)));

        assertThat(log(0).settings())
                .isEqualTo(LogSettings.DEFAULT
                        .withSegmentSizeBytes(20_000_000)
                        .withSegmentAge(Duration.ofMinutes(1))
                        .withRetention(LogSettings.UNLIMITED, LogSettings.UNLIMITED));
        assertThat(TopicSettings.of(image.topic(TOPIC).orElseThrow(), 1)
                        .replica()
                        .tiering())
                .isEqualTo(new TierSettings(0, true, 20_000_000, 5, false));
    }

    @Test
    void shouldLimitCompactedSegmentsToAQuarterOfTheHardWatermark() { // H16
        assertThat(segmentBytes(Map.of("cleanup.policy", "compact"), 1 << 30)).isEqualTo(256 << 20);
        assertThat(segmentBytes(Map.of("cleanup.policy", "compact"), 1)).isEqualTo(1 << 20);
        assertThat(segmentBytes(Map.of("cleanup.policy", "compact"), 0)).isEqualTo(1 << 30);
        assertThat(segmentBytes(Map.of("cleanup.policy", "compact", "segment.bytes", "4096"), 1 << 30))
                .isEqualTo(4096);
        assertThat(segmentBytes(Map.of(), 1 << 30)).isEqualTo(1 << 30);
    }

    private int segmentBytes(Map<String, String> configs, long hardBytes) {
        apply(List.of(topic(configs)));
        return TopicSettings.of(image.topic(TOPIC).orElseThrow(), 1)
                .within(new DiskConfig(hardBytes, hardBytes, Duration.ofSeconds(1)))
                .log()
                .segmentSizeBytes();
    }

    @Test
    void shouldGiveALeaderTheModeOfItsEpoch() {
        var first = partition(0).next(partition(0).inSync(), new PartitionImage.Leadership(1, 2));
        var demoted =
                new TopicMode(TopicMode.Kind.READ_ONLY, "", TopicMode.NO_ID, 1, 0, Optional.empty(), false, false);
        apply(List.of(new BrokerRecord(self()), topic(Map.of()), new PartitionRecord(TOPIC, first)));
        Partition leader = table.find(TOPIC, 0).orElseThrow().partition();
        assertThat(leader.leaderState().join()).map(LeaderState::mode).hasValue(WriteMode.WRITABLE);

        var second = first.next(first.inSync(), new PartitionImage.Leadership(1, 3));
        apply(List.of(new TopicModeRecord(TOPIC, demoted), new PartitionRecord(TOPIC, second)));

        assertThat(leader.leaderState().join()).map(LeaderState::mode).hasValue(WriteMode.READ_ONLY);
    }

    @Test
    void shouldLogALeadershipOnceThoughItsIsrChanges() {
        var logger = (Logger) LoggerFactory.getLogger(RoleTransitions.class);
        var lines = new ListAppender<ILoggingEvent>();
        lines.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(lines);
        try {
            var led = partition(0).next(partition(0).inSync(), new PartitionImage.Leadership(1, 2));
            apply(List.of(new BrokerRecord(self()), topic(Map.of()), new PartitionRecord(TOPIC, led)));
            var alone = new PartitionImage.InSync(List.of(1), List.of(), List.of());
            apply(List.of(new PartitionRecord(TOPIC, led.next(alone, led.leadership()))));
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(null);
        }

        assertThat(lines.list)
                .filteredOn(line -> line.getFormattedMessage().contains("orders-0 epoch 2: became the leader"))
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"LOADING, 0", "DONE, 1"})
    void shouldReportLostRecordsUnlessARestoreImitatesTheUncleanElection(
            TopicRestore.Phase phase, long reported) { // O18
        var restore = new TopicRestore(new RemotePrefix(new UUID(4, 4), 0), phase);
        var unclean = partition(0).nextUnclean(partition(0).inSync(), new PartitionImage.Leadership(1, 2));

        apply(List.of(
                new BrokerRecord(self()),
                topic(Map.of("remote.storage.enable", "true")),
                new MetadataRecord.TopicRemoteRecord(new RemotePrefix(TOPIC, 0), Optional.of(restore)),
                new PartitionRecord(TOPIC, unclean)));

        assertThat(transitions.uncleanElections()).isEqualTo(reported);
    }

    @Test
    void shouldReportAFreshStartIfTheDamageOfANewReplicaBelongedToARemovedOne() { // P43
        List<ReplicaId> replica = List.of(new ReplicaId(TOPIC, 0));
        apply(List.of(new BrokerRecord(self().damaged(replica))));

        createTopic();

        assertThat(reports).containsExactly(new CommandBody.ReportFreshStart(new BrokerRef(1, 1), replica));
    }

    @Test
    void shouldReportAFreshStartIfTheReportAboutARemovedReplicaArrivesAfterTheNewOneIsOpen() { // P43
        List<ReplicaId> replica = List.of(new ReplicaId(TOPIC, 0));
        createTopic();

        apply(List.of(new BrokerRecord(self().damaged(replica))));

        assertThat(reports).containsExactly(new CommandBody.ReportFreshStart(new BrokerRef(1, 1), replica));
    }

    private PartitionLog log(int partition) {
        return directory.find(new LogId(TOPIC, partition)).orElseThrow();
    }

    private static BrokerImage self() {
        return new BrokerImage(
                1,
                1,
                new BrokerImage.Identity(DIRECTORY, DIRECTORY),
                List.of(),
                "",
                FeatureRange.SUPPORTED,
                new BrokerImage.Liveness(false, false, 1),
                List.of());
    }

    private void createTopic() {
        List<MetadataRecord> records = new ArrayList<>(List.of(topic(Map.of())));
        for (int i = 0; i < PARTITIONS; i++) {
            records.add(new PartitionRecord(TOPIC, partition(i)));
        }
        apply(records);
    }

    private static TopicRecord topic(Map<String, String> configs) {
        return new TopicRecord(TOPIC, "orders", new TreeMap<>(configs), Durability.FLUSHED);
    }

    private static PartitionImage partition(int number) {
        return new PartitionImage(
                number,
                new PartitionImage.Assignment(List.of(2, 1), List.of(new UUID(2, 3), DIRECTORY)),
                new PartitionImage.InSync(List.of(2, 1), List.of(), List.of()),
                new PartitionImage.Leadership(2, 1),
                1,
                1,
                Durability.FLUSHED,
                -1);
    }

    private void apply(List<MetadataRecord> records) {
        var delta = new MetadataDelta(image.index() + 1, 1, image.index(), records);
        image = image.plus(delta);
        transitions.apply(MetadataUpdate.of(delta, image), 0).join();
        transitions.loopsCaughtUp().join();
    }
}
