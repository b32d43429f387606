// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.readers;

import io.varve.client.Admin;
import io.varve.client.ConsumerRecord;
import io.varve.client.GroupDescription;
import io.varve.client.NewQueue;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.QueueDescription;
import io.varve.client.TopicPartition;
import io.varve.tools.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group or a queue of one topic, and the ledger of what it has processed. While it is open, one member
 * stays, and two more join and leave at random. Its members call {@link #process}; the rest belongs to the scenario's thread.
 */
final class Group {
    private static final int UNKNOWN = Integer.MAX_VALUE;

    final String name;
    final Member.Kind kind;
    final boolean fromEnd;
    final Topic topic;

    private final Run run;
    private final Admin admin;
    private final Random random;
    private final BitSet processed = new BitSet(); // guarded by this
    private final Set<String> outputs = new HashSet<>(); // guarded by this
    private final List<Thread> members = new ArrayList<>();
    private AtomicBoolean closing = new AtomicBoolean();

    /** The group must process every record in the log from this id on. */
    private int firstId;

    Group(Run run, Topic topic, Member.Kind kind, int number, Random random) {
        this.run = run;
        this.admin = run.operator.admin();
        this.topic = topic;
        this.kind = kind;
        this.random = random;
        this.fromEnd = random.nextInt(3) > 0;
        this.name = String.join("-", topic.name, kind.label(), fromEnd ? "end" : "beginning", "" + number);
        this.firstId = fromEnd ? UNKNOWN : 0;
        run.count("groups", 1);
    }

    void create() {
        if (kind == Member.Kind.QUEUE) {
            NewQueue queue = NewQueue.of(name, topic.name)
                    .config("share.auto.offset.reset", fromEnd ? "latest" : "earliest")
                    .withoutDeadLetterTopic();
            run.await("change failed", name, () -> {
                boolean exists = admin.queues().list().join().found().stream()
                        .anyMatch(listed -> listed.name().equals(name));
                if (!exists) {
                    admin.queues().create(queue).join();
                }
                return null;
            });
        }
    }

    boolean isOpen() {
        return !members.isEmpty();
    }

    void open() {
        if (!isOpen()) {
            Run.log(name + " opens");
            closing = new AtomicBoolean();
            spawnMember(false);
        }
    }

    /** Waits until the member that stays has joined and the group's start is stored, and then lets the others come and go. */
    void awaitStart() {
        if (members.size() != 1) {
            return;
        }
        if (fromEnd) {
            run.await("start not stored", name, this::missingStart);
        }
        if (firstId == UNKNOWN) {
            firstId = topic.nextId();
            Run.log(name + " must process the ids from " + firstId);
        }
        spawnMember(true);
        spawnMember(true);
    }

    private void spawnMember(boolean visits) {
        AtomicBoolean closed = closing;
        Random own = new Random(random.nextLong());
        String id = name + "/" + members.size();
        members.add(Program.spawn(() -> {
            Thread.currentThread().setName(id);
            while (!closed.get()) {
                Member.waitUntil(orAfter(closed, visits ? own.nextInt(40_000) : 0));
                if (!closed.get()) {
                    int visitMillis = own.nextInt(own.nextBoolean() ? 500 : 20_000);
                    new Member(run, this, own, visits ? orAfter(closed, visitMillis) : closed::get).read();
                }
            }
        }));
    }

    private static BooleanSupplier orAfter(AtomicBoolean closed, long millis) {
        long endNanos = System.nanoTime() + millis * 1_000_000;
        return () -> closed.get() || System.nanoTime() - endNanos >= 0;
    }

    private @Nullable String missingStart() {
        Set<TopicPartition> missing = new HashSet<>(topic.allPartitions());
        if (kind == Member.Kind.QUEUE) {
            QueueDescription queue = admin.queues().describe(name).join();
            queue.partitions().stream()
                    .filter(p -> p.workers() > 0 && p.firstUnfinishedOffset().isPresent())
                    .forEach(p -> missing.remove(p.partition()));
        } else if (!admin.groups()
                .describe(List.of(name), false)
                .join()
                .get(0)
                .members()
                .isEmpty()) {
            missing.removeAll(admin.groups().listOffsets(name).join().keySet());
        }
        return missing.isEmpty() ? null : "it has no member or no offset for " + missing + "; " + topic;
    }

    /** Closes all members of these groups at once. */
    static void close(List<Group> groups) {
        groups.forEach(group -> group.closing.set(true));
        for (Group group : groups.stream().filter(Group::isOpen).toList()) {
            group.run.await(
                    "close hangs",
                    group.name,
                    () -> group.members.stream()
                            .filter(Thread::isAlive)
                            .map(thread -> "a member is at " + List.of(thread.getStackTrace()))
                            .findFirst()
                            .orElse(null));
            group.members.clear();
            Run.log(group.name + " is closed");
        }
    }

    /** A group with a member reads the new topic from its beginning, and any other starts again as it is configured. */
    void topicRecreated() {
        firstId = fromEnd && !isOpen() ? UNKNOWN : 0;
    }

    void process(String value, int partition, long offset) {
        int id = Integer.parseInt(value);
        if (topic.isAborted(id)) {
            run.violation("aborted record", name + " got id " + id + " at " + partition + ":" + offset + "; " + topic);
        }
        boolean isRepeated;
        synchronized (this) {
            isRepeated = processed.get(id);
            processed.set(id);
        }
        run.count(isRepeated ? "repeated" : "processed", 1);
    }

    /** Takes a committed output of a transform, which is the id, partition and offset of its input. */
    synchronized void processOutput(ConsumerRecord<String, String> output) {
        String value = Objects.requireNonNull(output.value());
        if (!outputs.add(value)) {
            run.violation(
                    "output twice",
                    name + " has a second output for the id, partition and offset " + value + " at "
                            + output.topicPartition() + ":" + output.offset() + "; " + topic);
        }
        String[] input = value.split(" ", -1);
        process(input[0], Integer.parseInt(input[1]), Long.parseLong(input[2]));
    }

    /** Waits until the group has processed its part of the log and has no lag, and returns whether it did. */
    boolean awaitCompletion(NavigableMap<Integer, ConsumerRecord<String, String>> log) {
        return run.await("not processed", name, () -> unprocessed(log)) && run.await("lag", name, this::lag);
    }

    private @Nullable String unprocessed(NavigableMap<Integer, ConsumerRecord<String, String>> log) {
        Map<Integer, List<Long>> missing = new TreeMap<>();
        synchronized (this) {
            log.tailMap(firstId).forEach((id, record) -> {
                if (!processed.get(id)) {
                    missing.computeIfAbsent(record.partition(), p -> new ArrayList<>())
                            .add(record.offset());
                }
            });
        }
        if (missing.isEmpty()) {
            return null;
        }
        StringBuilder text = new StringBuilder("of the ids from " + firstId + " it lacks");
        missing.forEach((partition, offsets) -> text.append(" %d records of partition %d at the offsets %d to %d,"
                .formatted(offsets.size(), partition, Collections.min(offsets), Collections.max(offsets))));
        return text + " and " + Objects.requireNonNullElse(lag(), "it has no lag") + "; " + topic;
    }

    private @Nullable String lag() {
        if (kind == Member.Kind.QUEUE) {
            QueueDescription queue = admin.queues().describe(name).join();
            return queue.lag().orElse(-1) == 0 ? null : "it has a lag: " + queue.partitions();
        }
        GroupDescription group = admin.groups().describe(name).join();
        Map<Integer, GroupDescription.@Nullable Position> behind = new TreeMap<>();
        for (TopicPartition partition : topic.allPartitions()) {
            GroupDescription.Position position = group.positions().get(partition);
            if (position == null || !isAtEnd(position)) {
                behind.put(partition.partition(), position);
            }
        }
        return behind.isEmpty() ? null : "it has a lag in " + behind + " with " + group.members();
    }

    private static boolean isAtEnd(GroupDescription.Position position) {
        long committed = position.committed().map(OffsetAndMetadata::offset).orElse(0L);
        return position.endOffset().orElse(-1) == committed;
    }
}
