// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.machine.World;
import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * Repeats one kind of work on real voters, and fails the first change of voter 1's directory, then the second, and so on: once with an I/O error,
 * and once as a disk that stays full. Voter 3 is down meanwhile, so every commit and every election depends on what voter 1 has promised.
 */
final class FailedWrites {
    static final int CONTROL_BYTES = 256;

    private static final int COUNTDOWN = 0;
    private static final int LASTS = 4;
    private static final int FIRED = 8;
    private static final int WHAT = 12;
    private static final int VICTIM = 1;
    private static final int OTHER = 2;
    private static final int SPARE = 3;

    /** Fills most of a segment. No voter can decode it, so it changes nothing. */
    private static final byte[] LARGE = new byte[100_000];

    /** While voters install snapshots, they take one after this many entries. It purges the closed segments before the last half of them. */
    private static final int PURGE_ENTRIES = 40;

    private static final int CHANGES_MAX = 200;

    enum Work {
        FOLLOW,
        LEAD,
        SNAPSHOT,
        VOTE,
        CAMPAIGN,
        START,
        TRUNCATE,
        INSTALL
    }

    private final VoterGroup group;
    private final ByteBuffer control;
    private final Path directory;
    private final List<String> committed = new ArrayList<>();
    private int topics;
    private boolean lasts;
    private int nth;
    private long termWithoutVictim;

    private FailedWrites(Path root, Work work) throws IOException {
        int entries = work == Work.INSTALL ? PURGE_ENTRIES : 1_000;
        var tuning = new RaftSettings.Tuning(
                Duration.ofMillis(600), Duration.ofMillis(1200), Duration.ofHours(1), entries, 0);
        group = new VoterGroup(root, 3, tuning);
        directory = group.settings(VICTIM).directory();
        try (var file = FileChannel.open(root.resolve("control"), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            control = file.map(FileChannel.MapMode.READ_WRITE, 0, CONTROL_BYTES).order(ByteOrder.nativeOrder());
        }
    }

    public static void main(String[] args) {
        Awaitility.doNotCatchUncaughtExceptionsByDefault(); // A leader's threads trip over the log that it has closed.
        try {
            Work work = Work.valueOf(args[0]);
            new FailedWrites(Path.of(args[1]), work).sweep(work);
        } catch (Throwable e) { // Ratis' threads would keep the process alive.
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private void sweep(Work work) throws Exception {
        group.startAll();
        lead(OTHER);
        group.voter(OTHER).populate("first");
        group.awaitTopicEverywhere("first"); // Ratis does not count the vote of an empty log.
        kill(SPARE);
        termWithoutVictim = group.voter(OTHER).quorum.leader().term();
        for (boolean full : List.of(true, false)) {
            lasts = full;
            boolean fired = true;
            for (nth = 1; fired; nth++) {
                assertThat(nth).as("the changes of %s", work).isLessThan(CHANGES_MAX);
                perform(work);
                control.putInt(COUNTDOWN, 0);
                fired = control.getInt(FIRED) != 0;
                System.out.printf("%s, %s, change %d: %s%n", work, full ? "full" : "EIO", nth, fired ? what() : "none");
                assertPromisesStored();
                control.putInt(FIRED, 0);
                recover();
            }
            assertThat(nth).as("the changes of %s", work).isGreaterThan(3);
        }
    }

    private void perform(Work work) throws Exception {
        lead(work == Work.LEAD || work == Work.VOTE || work == Work.TRUNCATE ? VICTIM : OTHER);
        switch (work) {
            case FOLLOW, LEAD -> {
                attempt(this::appendLarge);
                arm();
                attempt(this::appendLarge);
            }
            case SNAPSHOT -> {
                arm();
                attempt(() -> group.voter(VICTIM).quorum.snapshot());
            }
            case VOTE, CAMPAIGN -> {
                arm();
                attempt(() -> handOver(work == Work.VOTE ? OTHER : VICTIM));
            }
            case START -> {
                attempt(() -> group.voter(VICTIM).quorum.snapshot()); // Otherwise each start replays more.
                kill(VICTIM);
                startArmed();
            }
            case TRUNCATE -> {
                attempt(() -> group.voter(VICTIM).quorum.snapshot());
                RatisQuorum follower = group.voter(OTHER).quorum;
                group.kill(OTHER);
                var unused = group.voter(VICTIM).quorum.submit(new byte[1]); // It is never committed.
                await().atMost(VoterGroup.LIMIT).until(follower::hasEnded);
                replaceVictimWhile(() -> true);
            }
            case INSTALL -> {
                attempt(() -> group.voter(VICTIM).quorum.snapshot());
                replaceVictimWhile(this::purge);
            }
        }
        attempt(this::create);
    }

    /** Lets the two other voters work on their own, and then makes the victim necessary again. */
    private void replaceVictimWhile(Callable<Boolean> work) throws Exception {
        kill(VICTIM);
        if (!group.running.containsKey(OTHER)) {
            group.start(OTHER);
        }
        group.start(SPARE);
        lead(OTHER);
        // The leader can still lose its office, because it has been without a majority.
        await().atMost(VoterGroup.LIMIT)
                .pollDelay(Duration.ZERO)
                .ignoreException(CompletionException.class)
                .until(work);
        lead(OTHER);
        kill(SPARE);
        // A leader would begin to change the victim's files before the fault is armed.
        await().atMost(VoterGroup.LIMIT)
                .until(() -> !group.voter(OTHER).quorum.leader().self());
        termWithoutVictim = group.voter(OTHER).quorum.leader().term();
        group.start(VICTIM);
        arm();
    }

    private boolean purge() throws Exception {
        Voter leader = group.voter(group.leader());
        appendLarge().join();
        appendLarge().join();
        var entries = new ArrayList<CompletableFuture<?>>();
        for (int i = 0; i < 2 * PURGE_ENTRIES; i++) {
            entries.add(leader.quorum.submit(new byte[1]));
        }
        entries.forEach(CompletableFuture::join);
        return true;
    }

    private void arm() {
        control.putInt(LASTS, lasts ? 1 : 0).putInt(COUNTDOWN, nth);
    }

    private void startArmed() {
        arm();
        try {
            group.start(VICTIM);
        } catch (RaftStartException e) {
            assertThat(e.kind()).as("%s", e).isEqualTo(Kind.OTHER);
        }
    }

    /** Repeats a request until it succeeds or the victim has stopped. Nothing else may be the result of a failed write. */
    private void attempt(Callable<CompletableFuture<?>> request) {
        await().atMost(VoterGroup.LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .until(() -> {
                    if (hasStopped()) {
                        return true;
                    }
                    CompletableFuture<?> reply = request.call();
                    await().atMost(VoterGroup.LIMIT)
                            .pollInterval(Duration.ofMillis(5))
                            .until(() -> reply.isDone() || hasStopped());
                    return !reply.isCompletedExceptionally();
                });
    }

    private boolean hasStopped() {
        return !group.running.containsKey(VICTIM) || group.voter(VICTIM).fatal.isDone();
    }

    private RatisQuorum leaderOrOther() {
        return group.running.values().stream()
                .map(voter -> voter.quorum)
                .filter(quorum -> quorum.leader().self())
                .findFirst()
                .orElse(group.voter(OTHER).quorum);
    }

    private CompletableFuture<?> appendLarge() {
        return leaderOrOther().submit(LARGE);
    }

    private CompletableFuture<?> create() {
        String topic = "t" + topics++;
        var body = new CommandBody.CreateTopics(List.of(new CommandBody.TopicToCreate(
                topic, World.uuid(topic), 1, 1, new TreeMap<>(), CommandBody.Placement.seeded(1), false)));
        return leaderOrOther().submit(MetadataCommand.unfenced(body)).thenRun(() -> {
            synchronized (committed) {
                committed.add(topic);
            }
        });
    }

    private CompletableFuture<?> handOver(int id) {
        return leaderOrOther().handOver(group.voter(id).quorum.name());
    }

    private void lead(int id) {
        await().atMost(VoterGroup.LIMIT).pollDelay(Duration.ZERO).until(() -> {
            if (group.leader() != id) {
                handOver(id)
                        .orTimeout(5, TimeUnit.SECONDS)
                        .exceptionally(refused -> null)
                        .join();
            }
            return group.leader() == id;
        });
    }

    private void kill(int id) {
        RatisQuorum quorum = group.voter(id).quorum;
        if (group.voter(id).fatal.isDone()) {
            group.stop(id); // As its node does.
        } else {
            group.kill(id);
        }
        await().atMost(VoterGroup.LIMIT).until(quorum::hasEnded);
    }

    /** Runs while a full disk is still full. A running voter changes its files, so a check may have to be repeated. */
    private void assertPromisesStored() {
        var other = group.voter(OTHER).quorum.leader();
        List<String> promised;
        synchronized (committed) {
            promised = List.copyOf(committed);
        }
        await().atMost(Duration.ofSeconds(5))
                .pollDelay(Duration.ZERO)
                .ignoreExceptions()
                .untilAsserted(() -> {
                    assertThat(RaftCheck.run(directory).findings())
                            .allMatch(finding -> finding.problem().equals("the snapshot is damaged or incomplete"));
                    var stored = StoredMetadata.read(directory);
                    assertThat(promised).allMatch(topic -> stored.topic(topic).isPresent(), "is stored");
                    Path current = RaftDirectory.group(
                                    directory, group.settings(VICTIM).identity())
                            .resolve("current");
                    assertThat(new TermFile(current).term().orElseThrow())
                            .isGreaterThanOrEqualTo(
                                    other.self() && other.term() > termWithoutVictim ? other.term() : 0);
                });
    }

    /** Does what a node does: it replaces a voter that has stopped. */
    private void recover() {
        await().atMost(VoterGroup.LIMIT.multipliedBy(2))
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .until(() -> {
                    if (group.running.containsKey(VICTIM) && hasStopped()) {
                        assertThat(group.voter(VICTIM).fatal.join())
                                .isInstanceOfSatisfying(
                                        RaftStartException.class,
                                        e -> assertThat(e.kind()).as("%s", e).isEqualTo(Kind.UNWRITABLE));
                        kill(VICTIM);
                    }
                    if (hasStopped()) {
                        group.start(VICTIM);
                    }
                    attempt(this::create);
                    return !hasStopped();
                });
        group.awaitTopicEverywhere("t" + (topics - 1));
    }

    private String what() {
        byte[] text = new byte[CONTROL_BYTES - WHAT];
        control.get(WHAT, text);
        return new String(text, StandardCharsets.US_ASCII).split("\0", -1)[0];
    }
}
