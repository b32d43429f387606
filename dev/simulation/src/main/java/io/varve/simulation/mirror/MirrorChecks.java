// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.record.BatchHeader;
import io.varve.simulation.check.BatchSeen;
import io.varve.simulation.check.Checker;
import io.varve.simulation.check.ReplicaView;
import io.varve.simulation.check.ScopedObserver;
import io.varve.simulation.check.UserLogs;
import io.varve.simulation.check.Violation;
import io.varve.simulation.mirror.Batch.Kind;
import io.varve.simulation.mirror.SourceCluster.Group;
import io.varve.simulation.mirror.SourceCluster.Offset;
import io.varve.simulation.mirror.SourceCluster.Place;
import io.varve.simulation.mirror.SourceCluster.Topic;
import io.varve.simulation.mirror.SourceLog.Entry;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Checks I57 to I60 and L15 from the committed logs, the committed metadata and the model source. It asks the link nothing. */
public final class MirrorChecks implements UserLogs.Observer {
    private record GroupPlace(String group, Place place) {}

    private final SourceCluster source;
    private final SourceClients clients;
    private final Checker checker;
    private final Map<LogId, LocalLog> logs = new LinkedHashMap<>();
    private final Map<GroupPlace, GroupRecord.Stored> offsets = new HashMap<>();
    private final Set<String> movedGroups = new HashSet<>();
    private final Map<String, Set<String>> promotedTopics = new HashMap<>(); // by link
    private MetadataImage image = MetadataImage.EMPTY;

    public MirrorChecks(SourceCluster source, SourceClients clients, Checker checker) {
        this.source = source;
        this.clients = clients;
        this.checker = checker;
        checker.userLogs().observe(new ScopedObserver(this, logs::containsKey, SourceClients.GROUPS::contains));
        checker.userLogs().setSourceStarts(id -> logs.containsKey(id) ? log(id).sourceStart() : 0);
    }

    private void fail(String invariant, LocalLog local, String text) {
        checker.broken(invariant, local.id, local + " " + text);
    }

    private LocalLog log(LogId id) {
        return Objects.requireNonNull(logs.get(id));
    }

    private List<LocalLog> logsOf(TopicImage topic) {
        return topic.partitions().stream()
                .map(p -> log(new LogId(topic.id(), p.partition())))
                .toList();
    }

    // ---- metadata

    @Override
    public void imageCommitted(MetadataImage now) {
        image = now;
        for (TopicImage topic : now.topics().all()) {
            for (PartitionImage p :
                    SourceClients.TOPICS.contains(topic.name()) ? topic.partitions() : List.<PartitionImage>of()) {
                LogId id = new LogId(topic.id(), p.partition());
                LocalLog local = logs.computeIfAbsent(
                        id, absent -> new LocalLog(id, topic, checker.userLogs().tiers()));
                if (local.periods.isEmpty() || !local.mode.equals(topic.mode())) {
                    modeChanged(local, topic.mode(), p.leaderEpoch());
                }
            }
        }
    }

    @Override
    public void imageApplied(int node, MetadataImage applied) {
        logs.forEach((id, local) -> applied.topic(id.topicId())
                .flatMap(topic -> topic.partition(id.partition()))
                .filter(partition -> partition.leader() == node)
                .ifPresent(partition -> local.leaderApplied(partition.leaderEpoch())));
    }

    private void modeChanged(LocalLog local, TopicMode mode, int leaderEpoch) {
        TopicMode before = local.mode;
        local.setMode(mode);
        local.wasWritable |= mode.isWritable();
        local.wasPaused |= mode.pause().isPresent();
        SourceLog previous = local.source();
        if (before.acceptLoss() && previous != null) {
            local.acceptedLossEndOffset = previous.endOffset();
        }
        if (local.periods.isEmpty() || before.kind() != mode.kind()) {
            // A quorum recovery can forget a promotion. The link must not copy then, so the period has no source (X14).
            Topic topic = mode.isMirror() && !before.isWritable() ? source.topic(mode.sourceTopicId()) : null;
            int partition = local.place.partition();
            SourceLog copied = topic == null || partition >= topic.partitions().size()
                    ? null
                    : topic.partitions().get(partition);
            local.periods.put(leaderEpoch, new LocalLog.Period(mode.kind(), copied));
        }
        if (before.isMirror() && mode.isWritable()) {
            promotedTopics
                    .computeIfAbsent(before.link(), link -> new TreeSet<>())
                    .add(local.place.topic());
            promoted(local, image.link(before.link()).orElseThrow());
        } else if (before.kind() != mode.kind()) {
            source.count(
                    !mode.isMirror()
                            ? "partitions demoted"
                            : before.isWritable() ? "promotions forgotten" : "partitions adopted");
        } else if (mode.pause().isPresent() && !mode.pause().equals(before.pause()) && local.place.partition() == 0) {
            paused(local, mode.pause().get());
        }
    }

    /** L15: a pause names a blocker that exists. */
    private void paused(LocalLog local, TopicMode.Pause pause) {
        source.count("pauses as " + pause.reason());
        Topic topic = Objects.requireNonNull(source.topic(local.mode.sourceTopicId()));
        boolean isGone = source.topics().get(topic.name()) != topic;
        boolean mayDiffer = topic.partitions().stream().anyMatch(SourceLog::wasTruncated)
                || (local.wasWritable && !topic.isTakenOver());
        boolean hasRemoved = topic.partitions().stream().anyMatch(log -> log.hasRemoved() || log.startOffset() > 0);
        boolean isJustified = switch (pause.reason()) {
            case OPERATOR -> true;
            case SOURCE_DELETED, SOURCE_RECREATED -> isGone;
            case DIVERGED, UNUSABLE_BATCH, MISSING_TAIL -> isGone || mayDiffer || (local.wasWritable && hasRemoved);
            case STALE -> topic.isCompacted();
            case OPEN_TRANSACTION -> isGone || mayDiffer || hasRemoved;
        };
        if (!isJustified) {
            fail("L15", local, "is paused although nothing on the source explains it: " + pause);
        }
    }

    /** I59: at a planned promotion, the cluster has every record and every committed offset of the source. */
    private void promoted(LocalLog local, MirrorLink link) {
        boolean isForced = Objects.requireNonNull(link.promotedTopics().get(local.place.topic()))
                .forced();
        source.count(isForced ? "partitions promoted by force" : "partitions promoted as planned");
        SourceLog copied = local.source();
        if (isForced || copied == null) {
            return;
        }
        Batch last = local.lastNonEmpty();
        if (local.endOffset() < copied.endOffset()) {
            fail(
                    "I59",
                    local,
                    "is promoted at offset " + local.endOffset() + ", but the source ends at " + copied.endOffset());
        } else if (last != null && RecordChecks.difference(last, copied).isPresent()) {
            fail(
                    "I59",
                    local,
                    "is promoted although "
                            + RecordChecks.difference(last, copied).get());
        } else if (!local.wasWritable) {
            RecordChecks.ofLastValues(local, copied).ifPresent(text -> fail("I58", local, text));
        }
        Topic topic =
                source.topic(link.promotedTopics().get(local.place.topic()).sourceTopicId());
        if (topic != null
                && image.topic(local.id.topicId()).orElseThrow().partitions().size()
                        < topic.partitions().size()) {
            fail("I59", local, "is promoted although its topic lacks a partition of the source");
        }
        source.groups().forEach((name, group) -> {
            if (!movedGroups.contains(name) && group.offsets.containsKey(local.place)) {
                lagOf(name, local, copied).ifPresent(text -> fail("I59", local, "is promoted although " + text));
                if (group.hasMembers) {
                    fail("I59", local, "is promoted although group " + name + " has members on the source");
                }
            }
        });
    }

    private Optional<String> lagOf(String group, LocalLog local, SourceLog copied) {
        GroupRecord.Stored stored = offsets.get(new GroupPlace(group, local.place));
        long here = stored == null || !stored.topicId().equals(local.id.topicId()) ? -1 : stored.offset();
        long there = Math.min(source.group(group).offset(local.place), copied.endOffset());
        return here >= there
                ? Optional.empty()
                : Optional.of("group " + group + " is at offset " + here + ", and at " + there + " on the source");
    }

    /** Returns the topics that the link has ever promoted, even if a quorum recovery has forgotten it. */
    public Set<String> promotedTopics(String link) {
        return promotedTopics.getOrDefault(link, Set.of());
    }

    /** Notes that the topic's demotion is complete, and returns the committed batches of its partitions. */
    public List<List<Batch>> demoted(TopicImage topic) {
        logsOf(topic).forEach(local -> {
            local.isSealed = true;
            local.sealedBatches = List.copyOf(local.batches);
        });
        return logsOf(topic).stream().map(local -> local.batches).toList();
    }

    public long endOffset(LogId id) {
        return log(id).endOffset();
    }

    // ---- records

    @Override
    public void appended(LogId id, BatchSeen seen, ByteBuffer bytes, boolean isFromProducer) {
        LocalLog local = log(id);
        LocalLog.Period period = local.periodOf(seen.leaderEpoch());
        Batch batch = Batch.of(bytes, seen.baseOffset(), seen.leaderEpoch());
        boolean isCopiedId = batch.producerId() > Integer.MAX_VALUE;
        if (isFromProducer) {
            if (period.kind() != TopicMode.Kind.WRITABLE) {
                fail("I60", local, "is " + period.kind() + ", and takes a producer's " + batch);
            }
        } else if (period.source() == null) {
            if (batch.kind() != Kind.ABORT || !isCopiedId) {
                fail("I60", local, "is " + period.kind() + ", and takes " + batch + ", which no producer sent");
            }
        } else {
            RecordChecks.ofCopy(batch, local, period.source()).ifPresent(text -> fail("I57", local, text));
            if (batch.kind() == Kind.PLAIN ? batch.producerId() != BatchHeader.NO_PRODUCER_ID : !isCopiedId) {
                fail("I60", local, "has " + batch + ", whose producer id a local producer may get");
            }
        }
    }

    @Override
    public void committed(LogId id, BatchSeen seen, ByteBuffer bytes) {
        LocalLog local = log(id);
        SourceLog copied = local.periodOf(seen.leaderEpoch()).source();
        Batch batch = Batch.of(bytes, seen.baseOffset(), seen.leaderEpoch());
        if (copied == null) {
            source.count(
                    batch.kind().isMarker()
                            ? "transactions aborted by a promotion"
                            : "batches produced after a promotion");
            if (!batch.kind().isMarker() && !local.open.isEmpty()) {
                fail("I60", local, "takes " + batch + " while copied transactions are open: " + local.open.keySet());
            }
            if (local.isSealed && !local.sealedBatches.contains(batch)) {
                fail("I60", local, "commits " + batch + " after its demotion was complete");
            }
            local.add(batch);
            return;
        }
        count(batch, local, copied);
        RecordChecks.ofSuccessor(batch, local, copied).ifPresent(text -> fail("I57", local, text));
        List<Batch> ended = local.add(batch);
        RecordChecks.ofOutcome(batch, ended, local, copied)
                .or(() -> RecordChecks.ofSkipped(batch, local, copied))
                .ifPresent(text -> fail("I58", local, text));
    }

    private void count(Batch batch, LocalLog local, SourceLog copied) {
        boolean isExempt = batch.baseOffset() < RecordChecks.exactFrom(local, copied);
        source.count("copied batches " + (isExempt ? "exempted" : "checked"));
        if (batch.items().isEmpty()) {
            source.count(
                    batch.baseOffset() < copied.startOffset()
                            ? "fillers below the source's log start"
                            : "other fillers");
        } else if (batch.kind().isMarker()) {
            source.count(copied.originOf(batch) == null ? "transactions aborted in a gap" : "markers copied");
        } else {
            source.count(
                    batch.items().size() < batch.endOffset() - batch.baseOffset()
                            ? "sparse batches copied"
                            : "whole batches copied");
        }
        if (local.wasWritable) {
            source.count("batches copied after an adoption");
        }
    }

    @Override
    public void cut(LogId id, long endOffset) {
        log(id).cutTo(endOffset);
    }

    /** I57: a mirror deletes no record that its source still has (X12). */
    @Override
    public void startDecided(LogId id, long offset) {
        LocalLog local = log(id);
        local.localStartOffset = Math.max(local.localStartOffset, offset);
        SourceLog copied = local.source();
        if (copied != null && !local.wasWritable && local.startOffset() > copied.startOffset()) {
            fail(
                    "I57",
                    local,
                    "deletes the records below offset " + offset + ", but the source starts at "
                            + copied.startOffset());
        }
    }

    // ---- groups

    /** The group has left the source, and commits its own offsets from now on. */
    public void moved(String group) {
        movedGroups.add(group);
    }

    public boolean hasMoved(String group) {
        return movedGroups.contains(group);
    }

    /** Whether a group that the link copies has a higher offset here than on the source, so that a checkpoint may skip it (X17). */
    public boolean isAnyGroupAhead(String link) {
        return source.groups().entrySet().stream()
                .filter(group -> image.link(link)
                        .filter(known -> known.copiesGroup(group.getKey()))
                        .isPresent())
                .anyMatch(group -> group.getValue().offsets.entrySet().stream().anyMatch(there -> {
                    GroupRecord.Stored here = offsets.get(new GroupPlace(group.getKey(), there.getKey()));
                    return here != null && here.offset() > there.getValue().offset();
                }));
    }

    @Override
    public void offsetsCut(String group, List<GroupRecord> remaining) {
        offsets.keySet().removeIf(place -> place.group().equals(group));
        for (GroupRecord record : remaining) {
            if (record instanceof GroupRecord.Position position) {
                offsets.compute(
                        new GroupPlace(group, new Place(position.topic(), position.partition())),
                        (place, before) -> position.stored());
            }
        }
    }

    /** Whether the cluster has all of the group's offsets on the source. */
    public boolean hasOffsetsOf(String group) {
        return source.group(group).offsets.entrySet().stream().allMatch(there -> {
            GroupRecord.Stored here = offsets.get(new GroupPlace(group, there.getKey()));
            return here != null && here.metadata().equals(there.getValue().metadata());
        });
    }

    /** I59: a copied offset is never ahead of the source's, of its input or of its output, and it moves back only if the source's did. */
    @Override
    public void offsetCommitted(GroupRecord.Position position) {
        GroupPlace place = new GroupPlace(position.group(), new Place(position.topic(), position.partition()));
        GroupRecord.Stored stored = position.stored();
        GroupRecord.Stored before = stored == null ? offsets.remove(place) : offsets.put(place, stored);
        Group group = source.group(position.group());
        Offset original = stored == null ? null : group.history.get(stored.metadata());
        if (stored == null || original == null) {
            return;
        }
        source.count("offsets copied");
        LocalLog local = log(new LogId(stored.topicId(), position.partition()));
        SourceLog copied = Objects.requireNonNull(local.source());
        String subject = "gets offset " + stored.offset() + " for group " + position.group();
        if (stored.offset() > Math.min(original.offset(), local.highestEndOffset())) {
            fail(
                    "I59",
                    local,
                    subject + ", but it ends at " + local.endOffset() + ", and the source's offset was "
                            + original.offset());
        }
        if (before != null && before.topicId().equals(stored.topicId()) && stored.offset() < before.offset()) {
            source.count("offsets moved back");
            if (!group.wasRewound && stored.offset() >= copied.lostEndOffset() && !local.wasWritable) {
                fail(
                        "I59",
                        local,
                        subject + " after " + before + ", although the group never moved back on the source");
            }
        }
        if (position.group().equals(SourceClients.TRANSFORMER)) {
            clients.transformations().stream()
                    .filter(one -> one.input() == copied && one.inputEndOffset() <= stored.offset())
                    .filter(one -> one.inputEndOffset() > copied.lostEndOffset())
                    .flatMap(one -> one.outputs().stream())
                    .filter(this::isMissing)
                    .findFirst()
                    .ifPresent(output -> fail(
                            "I59", local, subject + " before the commit of its output, " + output.entry().original));
        }
    }

    /** An output counts if its topic has been in every checkpoint since its first. */
    private boolean isMissing(SourceClients.Output output) {
        TopicImage topic = image.topic(SourceClients.OUTPUT).orElse(null);
        Topic copied = source.topics().get(SourceClients.OUTPUT);
        if (topic == null
                || copied == null
                || !topic.mode().sourceTopicId().equals(copied.id())
                || topic.mode().checkpointMillis() == 0) {
            return false;
        }
        List<LocalLog> locals = logsOf(topic);
        int partition = copied.partitions().indexOf(output.log());
        if (partition < 0
                || locals.stream().anyMatch(local -> local.wasPaused)
                || output.entry().original.baseOffset() < output.log().lostEndOffset()) {
            return false;
        }
        Entry marker = output.entry().marker;
        return output.entry().original.endOffset() > output.log().startOffset()
                && (marker == null
                        || partition >= locals.size()
                        || locals.get(partition).highestEndOffset() < marker.original.endOffset());
    }

    // ---- the end of a run

    /**
     * Returns what is still missing after the faults have ended and the source's clients have stopped (L15, I58).
     *
     * @param leaders returns the leader of a partition, or null
     */
    public List<Violation> missing(String linkName, Function<LogId, @Nullable ReplicaView> leaders) {
        List<Violation> missing = new ArrayList<>();
        MirrorLink link = image.link(linkName).orElse(null);
        for (Topic there : source.topics().values()) {
            TopicImage topic = image.topic(there.name()).orElse(null);
            boolean isComplete = topic != null
                    && (!isRunning(topic.mode())
                            || (topic.partitions().size() == there.partitions().size() && hasConfigs(topic, there)));
            if (link != null && link.copiesTopic(there.name()) && !isComplete) {
                missing.add(new Violation(
                        "L15",
                        null,
                        "topic " + there.name() + " has " + there.partitions().size() + " partitions and the configs "
                                + there.configs() + " on the source, but here "
                                + (topic == null
                                        ? "it is missing"
                                        : topic.partitions().size() + " and " + topic.configs())));
            }
        }
        for (LocalLog local : logs.values()) {
            ReplicaView leader = image.topic(local.id.topicId()).isPresent() ? leaders.apply(local.id) : null;
            if (leader != null && isRunning(local.mode)) {
                missingOfMirror(local, leader, Objects.requireNonNull(link)).ifPresent(missing::add);
            } else if (leader != null && !local.mode.isMirror() && leader.lastStableOffset() != local.endOffset()) {
                missing.add(new Violation(
                        "L15",
                        local.id,
                        local + " is promoted, and its LSO is " + leader.lastStableOffset() + " of "
                                + local.endOffset()));
            }
        }
        return missing;
    }

    /** X15: each cluster has its own min ISR. */
    private static boolean hasConfigs(TopicImage topic, Topic there) {
        return there.configs().entrySet().stream()
                .allMatch(config -> config.getKey().equals("min.insync.replicas")
                        || config.getValue().equals(topic.configs().get(config.getKey())));
    }

    private static boolean isRunning(TopicMode mode) {
        return mode.isMirror() && mode.pause().isEmpty();
    }

    private Optional<Violation> missingOfMirror(LocalLog local, ReplicaView leader, MirrorLink link) {
        SourceLog copied = local.source();
        Optional<String> lag;
        if (copied == null || source.log(local.place) != copied) {
            lag = Optional.of("its source topic is gone");
        } else if (local.endOffset() != copied.endOffset() || leader.lastStableOffset() != copied.lastStableOffset()) {
            lag = Optional.of("it ends at " + local.endOffset() + " with LSO " + leader.lastStableOffset()
                    + ", and the source at " + copied.endOffset() + " with LSO " + copied.lastStableOffset());
        } else if (Math.min(leader.logStartOffset(), local.startOffset()) < copied.startOffset()) {
            lag = Optional.of(
                    "it starts at " + leader.logStartOffset() + ", and the source at " + copied.startOffset());
        } else {
            lag = source.groups().entrySet().stream()
                    .filter(group -> link.copiesGroup(group.getKey()) && !movedGroups.contains(group.getKey()))
                    .filter(group -> group.getValue().offsets.containsKey(local.place))
                    .flatMap(group -> lagOf(group.getKey(), local, copied).stream())
                    .findFirst();
            if (lag.isEmpty() && !local.wasWritable) {
                return RecordChecks.ofLastValues(local, copied)
                        .map(text -> new Violation("I58", local.id, local + " " + text));
            }
        }
        return lag.map(text -> new Violation("L15", local.id, local + " is not paused, but " + text));
    }
}
