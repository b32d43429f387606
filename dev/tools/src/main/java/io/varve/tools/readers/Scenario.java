// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.readers;

import io.varve.client.Admin;
import io.varve.client.Consumer;
import io.varve.client.NewTopic;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicDescription;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.tools.Program;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs rounds on one topic, which has a group of each kind. A round opens and closes groups, changes the topic, and
 * ends with a check of every group. <i>Confined to one thread.</i>
 */
final class Scenario {
    private static final int PARTITIONS_MAX = 8;

    private enum Change {
        GROW,
        /** The topic is deleted under its writers and readers, so its unread records are excused. */
        RECREATE_BUSY,
        /** The topic is deleted after every group has processed all of it. */
        RECREATE_IDLE
    }

    private final Run run;
    private final Admin admin;
    private final int number;
    private final Random random;
    private final Topic topic;
    private final List<Group> groups = new ArrayList<>();

    /** The transforms also of earlier rounds, for the thread that reads their output. */
    private final Map<String, Group> transforms = new ConcurrentHashMap<>();

    private String topicId = "";
    private int groupsCreated;

    Scenario(Run run, int number, Random random) {
        this.run = run;
        this.admin = run.operator.admin();
        this.number = number;
        this.random = random;
        this.topic = new Topic(run, "t" + number);
    }

    void runUntil(long endNanos) {
        run.await("change failed", Member.OUTPUT, () -> {
            ignore("TOPIC_ALREADY_EXISTS", admin.createTopic(NewTopic.of(Member.OUTPUT, 1, 3)));
            admin.describeTopic(Member.OUTPUT).join();
            return null;
        });
        create();
        Random plain = new Random(random.nextLong());
        Random transactions = new Random(random.nextLong());
        Program.spawn(() -> topic.write(plain));
        Program.spawn(() -> topic.writeTransactions(transactions));
        Program.spawn(this::readOutput);
        for (int round = 0; round < 2 || System.nanoTime() - endNanos < 0; round++) {
            addMissingGroups();
            // The first rounds of the topics together have every change, and a kill.
            change(Change.values()[round < 2 ? (2 * number + round) % 3 : random.nextInt(3)], round + number == 0);
            if (round >= 2 && random.nextInt(3) == 0) {
                change(Change.values()[random.nextInt(2)], false);
            }
            shuffle();
            check();
            topic.resume();
            retire(group -> random.nextInt(6) == 0);
            run.count("rounds", 1);
        }
        addMissingGroups();
        check();
        retire(group -> true);
    }

    private void addMissingGroups() {
        for (Member.Kind kind : Member.Kind.values()) {
            if (groups.stream().noneMatch(group -> group.kind == kind)) {
                Group group = new Group(run, topic, kind, ++groupsCreated, new Random(random.nextLong()));
                if (kind == Member.Kind.TRANSFORM) {
                    transforms.put(group.name, group);
                }
                groups.add(group);
                group.create();
            }
        }
        open(groups);
    }

    private static void open(List<Group> some) {
        some.forEach(Group::open);
        some.forEach(Group::awaitStart);
    }

    private List<Group> select(Predicate<Group> condition) {
        return groups.stream().filter(condition).toList();
    }

    private void retire(Predicate<Group> condition) {
        List<Group> retired = select(condition);
        Group.close(retired);
        groups.removeAll(retired);
    }

    /** Lets some time pass, in which other partitions are quiet and other groups have no member. */
    private void shuffle() {
        Run.sleep(random.nextInt(3_000));
        List<Group> away = select(group -> random.nextInt(4) == 0);
        Group.close(away);
        open(select(group -> !away.contains(group)));
        topic.keys = random.nextBoolean() ? random.nextInt(1, 4) : 100;
        Run.sleep(random.nextInt(4_000));
    }

    private void change(Change change, boolean mustKill) {
        boolean grows = change == Change.GROW && topic.partitions < PARTITIONS_MAX;
        boolean isIdle = change == Change.RECREATE_IDLE;
        shuffle();
        if (isIdle) {
            check();
            Group.close(select(group -> random.nextInt(4) == 0));
        }
        if (!grows) { // Kafka's consumer keeps its position in a topic's name, whatever the server does.
            Group.close(select(group -> group.kind == Member.Kind.KAFKA));
        }
        if (random.nextInt(6) == 0 || mustKill) {
            run.kill(random.nextInt(1, 4), random.nextInt(200));
        }
        if (grows) {
            grow();
        } else {
            recreate(isIdle);
        }
        for (int i = random.nextInt(3) * 10; i > 0; i--) {
            topic.send("burst" + i, i % 5 == 0 ? random.nextInt(topic.partitions) : null);
        }
        if (isIdle) {
            topic.resume();
        }
    }

    private void grow() {
        int total = Math.min(PARTITIONS_MAX, topic.partitions + random.nextInt(1, 3));
        topic.note("grows from " + topic.partitions + " to " + total + away());
        insist(() -> {
            ignore("INVALID_PARTITIONS", admin.createPartitions(topic.name, total));
            int count = admin.describeTopic(topic.name).join().partitions().size();
            return count == total ? null : "it has " + count + " partitions instead of " + total;
        });
        topic.partitions = total;
        run.count("grown", 1);
    }

    private void recreate(boolean isIdle) {
        topic.note("is deleted while " + (isIdle ? "idle" : "busy") + away());
        topic.deletions.begin();
        insist(() -> {
            ignore("UNKNOWN_TOPIC_OR_PARTITION", admin.deleteTopic(topic.name));
            return null;
        });
        Run.sleep(random.nextInt(4) == 0 ? random.nextInt(5_000) : 0);
        create();
        groups.forEach(Group::topicRecreated);
        run.count("recreated", 1);
    }

    private String away() {
        return ", without members in "
                + select(group -> !group.isOpen()).stream()
                        .map(group -> group.name)
                        .toList();
    }

    private void create() {
        int count = random.nextInt(1, 7);
        String oldId = topicId;
        insist(() -> {
            ignore("TOPIC_ALREADY_EXISTS", admin.createTopic(NewTopic.of(topic.name, count, 3)));
            TopicDescription created = admin.describeTopic(topic.name).join();
            topicId = created.topicId();
            return topicId.equals(oldId) ? "it still has the id " + oldId : null;
        });
        topic.partitions = count;
        topic.created();
        topic.note("is created with " + count + " partitions and the id " + topicId + " before id " + topic.nextId());
    }

    /** Waits for a change. An earlier attempt with an unknown outcome may have applied it, which has this reason. */
    private static void ignore(String reason, CompletableFuture<?> change) {
        try {
            change.join();
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof VarveException known && known.reason().equals(reason))) {
                throw e;
            }
        }
    }

    /** Repeats a change even after its timeout, because the ledger must know the topic's state. */
    private void insist(Supplier<@Nullable String> change) {
        while (!run.await("change failed", topic.name, change)) {
            topic.note("is changed again");
        }
    }

    /** Pauses the writers, and checks all groups. A group that fails is retired, so that its fault is reported once. */
    private void check() {
        open(groups);
        topic.pause();
        var log = topic.readLog();
        Set<Group> failed = ConcurrentHashMap.newKeySet();
        List<Thread> checks = groups.stream()
                .map(group -> Program.spawn(() -> {
                    if (!group.awaitCompletion(log)) {
                        failed.add(group);
                    }
                }))
                .toList();
        Member.waitUntil(() -> checks.stream().noneMatch(Thread::isAlive));
        Run.log(topic.name + " is checked with " + log.size() + " records");
        retire(failed::contains);
    }

    private void readOutput() {
        try (Consumer<String, String> consumer = run.operator
                .consumer(Serde.string(), Serde.string())
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.assign(List.of(TopicPartition.of(Member.OUTPUT, 0)));
            while (true) {
                try {
                    consumer.poll(Duration.ofSeconds(5)).forEach(output -> {
                        Group group = transforms.get(output.key());
                        if (group != null) {
                            group.processOutput(output);
                        }
                    });
                } catch (VarveException e) {
                    Run.log("the reader of the output polls again after " + e);
                    Run.sleep(1_000);
                }
            }
        }
    }
}
