// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.node.partition.TopicSettings;
import io.varve.record.BatchHeader;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.Hole;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.testkit.SimFs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Damages sealed and active segments on any number of nodes, as long as each batch keeps one acceptable copy. It judges that from the bytes on the disks, and
 * never asks the code that repairs them. <i>Confined to the simulator's thread.</i>
 */
final class DiskDamage {
    private static final int BLOCK_BYTES = 256;
    private static final int OFFSET_DIGITS = 20;
    private static final int ONE_IN_ACTIVE = 4;

    private enum Kind {
        PAYLOAD_FLIP,
        HEADER_FLIP,
        ZEROED_BLOCK,
        TRUNCATED_FILE,
        MISSING_FILE,
        UNREADABLE_BLOCK,
        /** A flip in an index, a producer snapshot or a file of aborted ranges. */
        DERIVED_FILE
    }

    /** Damage to the bytes from {@code from} to {@code until}. A flip affects only the first. */
    private record Blow(Kind kind, Path file, int from, int until, int bit) {
        /** Returns what can be read of the file afterwards. */
        byte[] leaves(byte[] contents) {
            byte[] left = contents.clone();
            switch (kind) {
                case PAYLOAD_FLIP, HEADER_FLIP, DERIVED_FILE -> left[from] ^= (byte) (1 << bit);
                case ZEROED_BLOCK -> Arrays.fill(left, from, until, (byte) 0);
                case TRUNCATED_FILE, MISSING_FILE, UNREADABLE_BLOCK -> left = Arrays.copyOf(left, from);
            }
            return left;
        }

        void hit(SimFs disk) {
            switch (kind) {
                case PAYLOAD_FLIP, HEADER_FLIP, DERIVED_FILE -> disk.flipBit(file, 8L * from + bit);
                case ZEROED_BLOCK ->
                    BitSet.valueOf(Arrays.copyOfRange(disk.contents(file), from, until)).stream()
                            .forEach(set -> disk.flipBit(file, 8L * from + set));
                case TRUNCATED_FILE -> disk.cut(file, from);
                case MISSING_FILE -> disk.remove(file);
                case UNREADABLE_BLOCK -> disk.failReads(file, from, until);
            }
        }
    }

    private final World world;
    private final Map<LogId, Set<Integer>> struck = new TreeMap<>();
    private final Map<String, Long> counts = new TreeMap<>();

    /** The first offset of a log that may have been written into a file that was already damaged. */
    private final Map<LogId, Long> laterFrom = new TreeMap<>();

    DiskDamage(World world) {
        this.world = world;
    }

    /** Damages this node's replica of the partition that {@code which} selects. Returns false if it has none, or the damage would be too much. */
    boolean strike(int node, long which) {
        MetadataImage image = world.log().committed();
        List<TopicImage> topics = List.copyOf(image.topics().all());
        if (topics.isEmpty()) {
            return false;
        }
        SimRandom random = new SimRandom(which);
        TopicImage topic = random.pick(topics);
        PartitionImage p = random.pick(topic.partitions());
        LogId id = new LogId(topic.id(), p.partition());
        SimFs disk = world.host(node).disk();
        List<Path> segments = files(disk, id, ".log");
        if (!p.replicas().contains(node) || segments.isEmpty()) {
            return false;
        }
        random = random.stream("node", node);
        Kind kind = random.pick(List.of(Kind.values()));
        Path active = segments.get(segments.size() - 1);
        boolean isActive = kind != Kind.DERIVED_FILE && random.nextInt(ONE_IN_ACTIVE) == 0;
        List<Path> targets = isActive ? List.of(active) : sealedFiles(disk, id, active, kind);
        if (targets.isEmpty()) {
            return false;
        }
        Path file = random.pick(targets);
        byte[] contents = readable(disk, file);
        if (isActive) { // The rest may still be written or lost.
            contents = Arrays.copyOf(contents, flushedBytes(node, id, file));
        }
        if (contents.length == 0) {
            return false;
        }
        Blow blow = aim(kind, file, contents, random);
        List<ByteBuffer> lost = new ArrayList<>();
        if (kind != Kind.DERIVED_FILE) {
            lost.addAll(intact(file, readable(disk, file)));
            lost.removeAll(intact(file, blow.leaves(readable(disk, file))));
        }
        boolean isCompacted = isCompacted(topic);
        boolean hitsLaterBatches = isActive && kind != Kind.PAYLOAD_FLIP;
        if (!keepsACopy(node, id, p, lost, isCompacted || kind == Kind.DERIVED_FILE)
                || (hitsLaterBatches && !keepsACopy(node, id, p, lost, true))) {
            return false;
        }
        if (hitsLaterBatches) {
            laterFrom.merge(id, flushedEndOffset(node, id), Math::min);
        }
        world.scheduler().after(0, "damage " + blow + " on node " + node, () -> {});
        count("damaged bytes", kind == Kind.PAYLOAD_FLIP ? bytes(lost) : disk.contents(file).length);
        blow.hit(disk);
        world.host(node).noteRot();
        if (isActive) {
            world.host(node).damagedEnds.add(id);
        }
        Set<Integer> nodes = struck.computeIfAbsent(id, absent -> new TreeSet<>());
        count("all replicas of a partition", nodes.add(node) && nodes.containsAll(p.replicas()) ? 1 : 0);
        count("in active segments", isActive ? 1 : 0);
        count("in compacted logs", isCompacted ? 1 : 0);

        count(kind.name(), 1);
        return true;
    }

    private boolean isCompacted(TopicImage topic) {
        return world.plan().shape().tiering()
                && !topic.internal()
                && TopicSettings.of(topic, 1).log().compaction().enabled();
    }

    /** Returns whether later events have taken a hole beyond the limits of a repair, so that its partition must wait for an operator (H13). */
    boolean needsOperator() {
        for (LogId id : struck.keySet()) {
            TopicImage topic = world.log().committed().topic(id.topicId()).orElse(null);
            PartitionImage p = topic == null ? null : topic.partitions().get(id.partition());
            PartitionLog led = p == null || !p.hasLeader() ? null : log(p.leader(), id);
            if (topic == null || p == null || led == null) {
                continue;
            }
            boolean lacksSuccessor =
                    isCompacted(topic) && p.isr().size() == 1 && p.elr().isEmpty(); // H11
            for (Hole hole : led.holes()) {
                long offset = hole.baseOffset();
                boolean wasNeverCopied = offset >= laterFrom.getOrDefault(id, Long.MAX_VALUE);
                boolean isDeletedElsewhere = p.replicas().stream()
                        .map(node -> log(node, id))
                        .anyMatch(other -> other != null && other.logStartOffset() > offset);
                if (lacksSuccessor
                        || ((wasNeverCopied || isDeletedElsewhere) && !hasCopy(id, p, offset, led.epochAt(offset)))) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean hasCopy(LogId id, PartitionImage p, long offset, int leaderEpoch) {
        return p.replicas().stream()
                .filter(node -> {
                    PartitionLog log = log(node, id);
                    return log == null || log.logStartOffset() <= offset;
                })
                .flatMap(node -> flushed(node, id).stream())
                .anyMatch(batch -> BatchHeader.baseOffset(batch, 0) <= offset
                        && offset < BatchHeader.nextOffset(batch, 0)
                        && BatchHeader.partitionLeaderEpoch(batch, 0) == leaderEpoch);
    }

    private static List<Path> sealedFiles(SimFs disk, LogId id, Path active, Kind kind) {
        String activeBase = name(active).substring(0, OFFSET_DIGITS);
        return files(disk, id, "").stream()
                .filter(file -> name(file).compareTo(activeBase) < 0 && readable(disk, file).length > 0)
                .filter(file -> name(file).endsWith(".log") != (kind == Kind.DERIVED_FILE))
                .toList();
    }

    /** Returns the position after the active segment's last batch that is intact and flushed. */
    private int flushedBytes(int node, LogId id, Path active) {
        long flushedEnd = flushedEndOffset(node, id);
        return intact(active, readable(world.host(node).disk(), active)).stream()
                .filter(batch -> BatchHeader.nextOffset(batch, 0) <= flushedEnd)
                .mapToInt(batch -> batch.arrayOffset() + batch.remaining())
                .max()
                .orElse(0);
    }

    private long flushedEndOffset(int node, LogId id) {
        PartitionLog log = log(node, id);
        return log == null ? 0 : log.flushedEndOffset();
    }

    private @Nullable PartitionLog log(int node, LogId id) {
        RunningNode running = world.running(node);
        HostedReplica replica = running == null ? null : running.replicas().find(id);
        return replica == null ? null : replica.log();
    }

    private static Blow aim(Kind kind, Path file, byte[] contents, SimRandom random) {
        int from = kind == Kind.MISSING_FILE ? 0 : random.nextInt(contents.length);
        if (kind == Kind.UNREADABLE_BLOCK) {
            from -= from % TolerantFile.BLOCK_BYTES;
        } else if (kind == Kind.PAYLOAD_FLIP || kind == Kind.HEADER_FLIP) {
            List<ByteBuffer> batches = intact(file, contents);
            if (!batches.isEmpty()) {
                ByteBuffer batch = random.pick(batches);
                int payload = batch.remaining() - BatchHeader.SIZE_BYTES;
                from = batch.arrayOffset()
                        + (kind == Kind.PAYLOAD_FLIP && payload > 0
                                ? BatchHeader.SIZE_BYTES + random.nextInt(payload)
                                : random.nextInt(BatchHeader.SIZE_BYTES));
            }
        }
        return new Blow(kind, file, from, Math.min(contents.length, from + BLOCK_BYTES), random.nextInt(8));
    }

    /**
     * A compacted log (H11) and a producer snapshot need one whole replica. Any
     * other batch needs one flushed copy.
     */
    private boolean keepsACopy(int node, LogId id, PartitionImage p, List<ByteBuffer> lost, boolean needsWholeReplica) {
        Set<Integer> damaged = struck.getOrDefault(id, Set.of());
        List<Integer> others = p.isr().stream()
                .filter(other -> other != node && p.wantedReplicas().contains(other))
                .filter(other -> p.move().isEmpty() || p.move().get().from().contains(other)) // It may be cancelled.
                .toList();

        if (needsWholeReplica) {
            return world.survives(p, node) && !damaged.containsAll(others);
        }
        Set<ByteBuffer> copies = new HashSet<>();
        others.forEach(other -> copies.addAll(flushed(other, id)));
        return copies.containsAll(lost);
    }

    private List<ByteBuffer> flushed(int node, LogId id) {
        SimFs disk = world.host(node).disk();
        long flushedEnd = flushedEndOffset(node, id);
        List<Path> segments = files(disk, id, ".log");
        List<ByteBuffer> all = new ArrayList<>();
        for (Path file : segments) {
            boolean isSealed = !file.equals(segments.get(segments.size() - 1));
            intact(file, readable(disk, file)).stream()
                    .filter(batch -> isSealed || BatchHeader.nextOffset(batch, 0) <= flushedEnd)
                    .forEach(all::add);
        }
        return all;
    }

    /** Returns the batches that pass their CRC, up to the first header that does not continue the segment. */
    private static List<ByteBuffer> intact(Path segment, byte[] contents) {
        List<ByteBuffer> batches = new ArrayList<>();
        ByteBuffer bytes = ByteBuffer.wrap(contents);
        long offset = Long.parseLong(name(segment).substring(0, OFFSET_DIGITS));
        for (int at = 0; at + BatchHeader.SIZE_BYTES <= contents.length; ) {
            int size = BatchHeader.sizeInBytes(bytes, at);
            if (size < BatchHeader.SIZE_BYTES
                    || size > contents.length - at
                    || BatchHeader.magic(bytes, at) != BatchHeader.MAGIC
                    || BatchHeader.baseOffset(bytes, at) != offset) {
                break;
            }
            if (BatchHeader.crc(bytes, at) == BatchHeader.computeCrc(bytes, at)) {
                batches.add(bytes.slice(at, size));
            }
            offset = BatchHeader.nextOffset(bytes, at);
            at += size;
        }
        return batches;
    }

    private static byte[] readable(SimFs disk, Path file) {
        int end = disk.firstUnreadable(file);
        return end < 0 ? disk.contents(file) : Arrays.copyOf(disk.contents(file), end);
    }

    private static List<Path> files(SimFs disk, LogId id, String suffix) {
        Path folder = SimHost.DATA.resolve("logs").resolve(id.toString());
        try {
            return !disk.isDirectory(folder)
                    ? List.of()
                    : disk.list(folder).stream()
                            .filter(name -> name.endsWith(suffix) && name.matches("\\d{20}\\.[a-z]+"))
                            .map(folder::resolve)
                            .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    private static long bytes(List<ByteBuffer> batches) {
        return batches.stream().mapToLong(ByteBuffer::remaining).sum();
    }

    private void count(String what, long amount) {
        if (amount > 0) {
            counts.merge(what, amount, Long::sum);
        }
    }

    Map<String, Long> counts() {
        return counts;
    }
}
