// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import com.google.protobuf.Parser;
import io.varve.group.GroupSettings;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.CheckpointedOffset;
import io.varve.proto.tiering.v1.ClusterIndex;
import io.varve.proto.tiering.v1.ClusterPoint;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.replication.Partition;
import io.varve.simulation.mirror.Batch;
import io.varve.simulation.mirror.Batch.Kind;
import io.varve.storage.LogId;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the consistent points in the bucket against the committed logs (I61). Each transaction writes its number to both topics. */
public final class CutChecks {
    public static final String MOVES = "moves-repartition";
    public static final String LEDGER = "ledger";

    /** Every transaction commits an offset for it. It belongs to the first partition of the offsets topic. */
    public static final String GROUP = Stream.iterate(0, n -> n + 1)
            .map(n -> "counter-" + n)
            .filter(name -> GroupSettings.TOPIC.shardOf(name) == 0)
            .findFirst()
            .orElseThrow();

    private final TierChecks checks;
    private final Map<String, List<String>> neededKeys = new HashMap<>(); // by point

    public CutChecks(TierChecks checks) {
        this.checks = checks;
    }

    public int points() {
        return neededKeys.size();
    }

    /** Checks the new points, and that the listed ones still have their objects. */
    public void check(MetadataImage image) {
        String writer = ClusterConfigs.of(image).backupWriter();
        String key = Keys.cluster(writer) + "index";
        if (checks.bucket.find(key) == null) {
            return;
        }
        try {
            for (ListedPoint listed :
                    read(Formats.Type.CLUSTER_INDEX, ClusterIndex.parser(), key).getPointsList()) {
                if (listed.getConsistent()) {
                    neededKeys
                            .computeIfAbsent(
                                    Keys.point(writer, listed.getMetadataIndex(), listed.getTimeMs()), this::checkPoint)
                            .stream()
                            .filter(needed -> !isPurged(needed))
                            .forEach(this::bytes);
                }
            }
        } catch (StoreException e) {
            checks.fail("I61", "a consistent point is unusable: " + e.getMessage());
        }
    }

    private boolean isPurged(String key) {
        RemotePrefix prefix = Keys.parseTopic(key);
        return prefix != null && checks.bucketChecks.isPurging(prefix);
    }

    private List<String> checkPoint(String point) {
        checks.count("consistent points");
        List<String> keys = new ArrayList<>(List.of(point + "point"));
        Map<String, Part> parts = new TreeMap<>();
        for (String id : read(Formats.Type.CLUSTER_POINT, ClusterPoint.parser(), keys.get(0))
                .getTopicsMap()
                .values()) {
            String key = point + "topic-" + id;
            keys.add(key);
            Checkpoint cut = read(Formats.Type.CHECKPOINT, Checkpoint.parser(), key);
            RemotePrefix prefix = RemotePrefix.parse(id).orElseThrow();
            if (cut.getKept() && !checks.bucketChecks.isPurging(prefix)) {
                TierLog log = checks.log(new LogId(prefix.topicId(), 0));
                History past = log.history.prefix(cut.getHighWatermarks(0));
                long startOffset = checkKept(log, past, key + "-0", Keys.kept(prefix, 0), keys);
                parts.put(cut.getTopic(), new Part(log, cut, startOffset, past));
            }
        }
        Part moves = parts.get(MOVES);
        Part ledger = parts.get(LEDGER);
        if (moves != null && ledger != null) {
            compare(point, moves, ledger);
        }
        return keys;
    }

    /** One topic at a point, with its history until then. */
    private record Part(TierLog log, Checkpoint cut, long startOffset, History past) {}

    private void compare(String point, Part moves, Part ledger) {
        CheckpointedOffset offset = moves.cut().getGroupsList().stream()
                .filter(group -> group.getName().equals(GROUP))
                .map(group -> group.getOffsets(0))
                .findFirst()
                .orElse(CheckpointedOffset.newBuilder().setMetadata("-1 ").build());
        var cut = new CutTransactions(
                committed(moves.past()),
                committed(ledger.past()),
                Integer.parseInt(offset.getMetadata().trim()),
                number -> checks.isTransactionLost(number)
                        || moves.log().uncertainValues.contains(Integer.toString(number))
                        || ledger.log().uncertainValues.contains(Integer.toString(number)));
        checks.count("cuts compared");
        if (cut.isCheckedAfterLoss()) {
            checks.count("cuts compared after a loss");
        }
        cut.all()
                .forEach(number ->
                        checks.count("transactions in cuts " + (cut.isLost().test(number) ? "exempted" : "checked")));
        if (!cut.isAtomic()) {
            checks.fail("I61", point + " has " + cut);
        } else if (moves.startOffset() > offset.getOffset() && !cut.mayLackOffset()) {
            checks.fail(
                    "I61",
                    moves.log(),
                    "is kept from offset " + moves.startOffset() + ", but its group is at " + offset.getOffset());
        }
    }

    private static TreeSet<Integer> committed(History past) {
        return past.between(0, Long.MAX_VALUE).stream()
                .filter(batch -> past.outcome(batch.baseOffset()) == Kind.COMMIT)
                .flatMap(batch -> batch.items().stream())
                .map(item -> Integer.parseInt(item.value()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Compares the keys in the kept objects with those at the cut, and returns their log start. */
    private long checkKept(TierLog log, History past, String key, String directory, List<String> keys) {
        Manifest manifest = Formats.manifest(key, bytes(key));
        keys.add(key);
        List<Batch> batches = new ArrayList<>();
        for (ObjectEntry entry : manifest.getEntriesList()) {
            String object = Keys.object(directory, entry);
            keys.add(object);
            batches.addAll(History.decode(ByteBuffer.wrap(bytes(object), 0, (int) entry.getSizeBytes())));
        }
        long start = manifest.getLogStartOffset();
        Map<String, String> kept = past.state(batches, start, past.endOffset());
        Map<String, String> expected = past.state(start, past.endOffset());
        if (!checks.haveSameKeys(log, past, past.endOffset(), kept, expected)) {
            checks.fail("I61", log, "has the keys " + kept + " in " + key + " instead of " + expected);
        }
        return start;
    }

    private <T> T read(Formats.Type type, Parser<T> parser, String key) {
        return Formats.decode(type, parser, key, ByteBuffer.wrap(bytes(key)));
    }

    private byte[] bytes(String key) {
        Bucket.Content content = checks.bucket.find(key);
        if (content == null) {
            throw StoreException.notFound(key);
        }
        return content.bytes();
    }

    /** Trims as Kafka Streams does after a commit. */
    public void trim(TierWriter writer, Partition leader, long offset) {
        writer.trim(checks.log(leader.id()), leader, offset);
    }

    /** Whether no round may ever complete, because a partition has only a damaged copy or has lost a marker (T14). */
    public boolean mayBeBlockedForGood() {
        return checks.liveLogs().stream().anyMatch(log -> checks.hasOnlyDamagedCopy(log) || log.lacksMarker());
    }
}
