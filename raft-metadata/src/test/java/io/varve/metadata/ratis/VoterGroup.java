// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.awaitility.Awaitility.await;

import io.varve.metadata.MetadataRejection;
import io.varve.metadata.VoterSet;
import io.varve.metadata.machine.World;
import io.varve.proto.ErrorReasons;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;

/** Several real voters in this process, by their node ids, each in a directory of its own. */
final class VoterGroup implements AutoCloseable {

    static final Duration LIMIT = Duration.ofSeconds(40);

    final TreeMap<Integer, Voter> running = new TreeMap<>();
    private final TreeMap<Integer, RaftSettings> settings = new TreeMap<>();

    /** Formats, does not start. */
    VoterGroup(Path directory, int count, RaftSettings.Tuning tuning) throws IOException {
        this(directory, count, tuning, port -> port);
    }

    /** @param route gives the port at which the others reach a voter that listens on the given one */
    VoterGroup(Path directory, int count, RaftSettings.Tuning tuning, IntUnaryOperator route) throws IOException {
        var bound = new TreeMap<Integer, Integer>();
        var voters = new ArrayList<RaftSettings.Voter>();
        for (int id = 1; id <= count; id++) {
            int port = Voter.freePort();
            bound.put(id, port);
            voters.add(new RaftSettings.Voter(id, World.uuid("dir" + id), "127.0.0.1", route.applyAsInt(port)));
        }
        var ids = voters.stream()
                .map(v -> new VoterId(v.nodeId(), v.directoryId()))
                .toList();
        for (var v : voters) {
            var identity = new RaftIdentity(World.uuid("cluster"), v.nodeId(), v.directoryId());
            var root = directory.resolve("node" + v.nodeId());
            RaftDirectory.format(root, identity, ids);
            settings.put(
                    v.nodeId(),
                    new RaftSettings(
                            identity,
                            root,
                            v.host(),
                            Objects.requireNonNull(bound.get(v.nodeId())),
                            voters,
                            tuning,
                            Optional.empty()));
        }
    }

    /**
     * Starts a voter that the others do not know yet, on an empty disk.
     *
     * @param root its Raft directory
     */
    VoterSet.Voter join(int id, Path root) throws IOException {
        var identity = new RaftIdentity(World.uuid("cluster"), id, World.uuid(root.toString()));
        RaftDirectory.format(root, identity, List.of());
        RaftVote.give(root, identity, voter(leader()).quorum.voters());
        var tuning = settings.firstEntry().getValue().tuning();
        settings.put(
                id,
                new RaftSettings(identity, root, "127.0.0.1", Voter.freePort(), List.of(), tuning, Optional.empty()));
        start(id);
        return named(id);
    }

    /** Returns the entry for a running voter in a set of voters. */
    VoterSet.Voter named(int id) {
        return new VoterSet.Voter(
                voter(id).quorum.name(), id, "127.0.0.1:" + settings(id).bindPort(), "127.0.0.1:1");
    }

    /** Makes exactly these nodes the voters, and waits until the leader has applied that. New voters must already be running. */
    void vote(Integer... ids) throws Exception {
        while (true) {
            var leader = voter(leader()).quorum;
            var now = leader.voters();
            var to = new ArrayList<VoterSet.Voter>();
            for (int id : ids) {
                to.add(running.containsKey(id) ? named(id) : now.on(id).orElseThrow());
            }
            if (names(now.voters()).equals(names(to))) {
                return;
            }
            try {
                leader.changeVoters(now, to).get(LIMIT.toSeconds(), TimeUnit.SECONDS);
                await().atMost(LIMIT)
                        .until(() -> leader.voters().index() > now.index()
                                || !leader.leader().self());
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof MetadataRejection why && ErrorReasons.isRetriable(why.reason()))) {
                    throw e;
                }
            }
        }
    }

    private static List<String> names(List<VoterSet.Voter> voters) {
        return voters.stream().map(VoterSet.Voter::name).sorted().toList();
    }

    RaftSettings settings(int id) {
        return Objects.requireNonNull(settings.get(id));
    }

    VoterGroup startAll() {
        settings.keySet().forEach(this::start);
        return this;
    }

    Voter start(int id) {
        var voter = Voter.start(settings(id));
        running.put(id, voter);
        return voter;
    }

    /** Waits until exactly one leader is ready, and returns its id. */
    int leader() {
        await().atMost(LIMIT)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> leaders().size() == 1);
        return leaders().get(0);
    }

    private List<Integer> leaders() {
        return running.entrySet().stream()
                .filter(e -> e.getValue().quorum.leader().self())
                .map(e -> e.getKey())
                .toList();
    }

    List<Integer> followers() {
        int leader = leader();
        return running.keySet().stream().filter(id -> id != leader).toList();
    }

    Voter voter(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    void stop(int id) {
        taken(id).close();
    }

    /** As near to kill -9 as it gets within one process. */
    void kill(int id) {
        taken(id).quorum.kill();
    }

    private Voter taken(int id) {
        return Objects.requireNonNull(running.remove(id));
    }

    void awaitTopicEverywhere(String topic) {
        await().atMost(LIMIT)
                .until(() -> running.values().stream()
                        .allMatch(v -> v.quorum.image().topic(topic).isPresent()));
    }

    @Override
    public void close() {
        running.values().parallelStream().forEach(Voter::close);
        running.clear();
    }
}
