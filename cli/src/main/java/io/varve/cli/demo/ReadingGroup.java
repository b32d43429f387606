// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.local.TemporaryCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * A consumer group with two members. When one is killed, the other resumes from the committed offsets. Confined to one thread, except for {@link
 * #records} and {@link #times}.
 */
final class ReadingGroup {
    static final String NAME = "demo";
    private static final int MEMBERS = 2;

    private final TemporaryCluster cluster;
    private final Display display;
    private final int partitionCount;
    private final List<ObservedRecords> observed = new ArrayList<>();
    private final List<Reader> readers = new ArrayList<>();
    // Partitions by member, before the kill.
    private Map<String, List<Integer>> shares = Map.of();
    private long readWhenShared;
    private long killedNanos;
    private boolean takenOver;

    ReadingGroup(TemporaryCluster cluster, Display display, int records, int partitionCount) {
        this.cluster = cluster;
        this.display = display;
        this.partitionCount = partitionCount;
        for (int member = 0; member < MEMBERS; member++) {
            observed.add(new ObservedRecords(records, partitionCount));
        }
    }

    /** Starts the consumers without waiting for them to join. */
    void start(String topic) throws IOException {
        for (ObservedRecords seen : observed) {
            Reader reader = new Reader(cluster.consume(topic, NAME), seen);
            readers.add(reader);
            Thread.ofPlatform().daemon().name("demo-reader-" + readers.size()).start(reader);
        }
    }

    /** Returns whether all partitions are assigned and each member has at least one. */
    boolean isShared(DemoTopic view) {
        requireAlive();
        readWhenShared = observed.get(0).records();
        shares = view.assignments(NAME);
        return shares.size() == MEMBERS
                && shares.values().stream().noneMatch(List::isEmpty)
                && assigned(shares) == partitionCount;
    }

    /** Returns whether the member that will be killed has read a record since both members were assigned partitions. */
    boolean isConsuming() {
        requireAlive();
        return observed.get(0).records() > readWhenShared;
    }

    void killOne() {
        killedNanos = System.nanoTime();
        readers.get(0).kill();
    }

    /** Checks whether the surviving member has all partitions, and reports that once. */
    void poll(DemoTopic view) {
        requireAlive();
        if (takenOver) {
            return;
        }
        Map<String, List<Integer>> now = view.assignments(NAME);
        takenOver = now.size() == 1 && assigned(now) == partitionCount;
        if (takenOver) {
            TreeSet<Integer> gained = new TreeSet<>();
            shares.forEach((member, partitions) -> gained.addAll(now.containsKey(member) ? List.of() : partitions));
            display.event("the other consumer takes over partitions "
                    + gained.toString().replaceAll("[\\[\\]]", "") + " after "
                    + Display.span((System.nanoTime() - killedNanos) / 1_000_000));
        }
    }

    boolean hasTakenOver() {
        return takenOver;
    }

    /** Kills the consumers. No output is lost once the lag is zero, because they print records before they commit. */
    void end() {
        readers.forEach(Reader::kill);
    }

    boolean hasEnded() {
        requireAlive();
        return readers.stream().allMatch(Reader::hasEnded);
    }

    /** Returns the number of records read, including duplicates. */
    long records() {
        return observed.stream().mapToLong(ObservedRecords::records).sum();
    }

    int times(int number) {
        return observed.stream().mapToInt(seen -> seen.times(number)).sum();
    }

    Comparison compare(SentRecords ledger) {
        return ObservedRecords.compare(observed, ledger);
    }

    private static int assigned(Map<String, List<Integer>> shares) {
        return shares.values().stream().mapToInt(List::size).sum();
    }

    private void requireAlive() {
        for (Reader reader : readers) {
            if (reader.hasFailed()) {
                throw new CommandFailure(
                        ExitStatus.FAILURE,
                        "READER_STOPPED",
                        "a member of group " + NAME + " stopped before everything was read: "
                                + (reader.readError().isEmpty() ? lastLogLine() : reader.readError()),
                        "see the consumers' log, " + cluster.consumerLog());
            }
        }
    }

    private String lastLogLine() {
        try {
            List<String> lines = Files.readAllLines(cluster.consumerLog());
            return lines.isEmpty() ? "its log is empty" : lines.get(lines.size() - 1);
        } catch (IOException e) {
            return "its log cannot be read: " + e.getMessage();
        }
    }
}
