// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.it.process.LoopDisk;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftIdentity;
import io.varve.metadata.ratis.RaftSettings;
import io.varve.metadata.ratis.RatisQuorum;
import io.varve.metadata.ratis.VoterId;
import io.varve.proto.Ports;
import io.varve.proto.v1.ErrorReason;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One of three voters, in this process, has its Raft directory on a disk that loses its power. */
@Timeout(180)
@Tag("release")
class VoterPowerLossIT {
    private static final UUID CLUSTER = new UUID(7, 7);
    private static final int STRUCK = 3;
    private static final int DISK_MIB = 64;
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final RaftSettings.Tuning SNAPSHOT_OFTEN = new RaftSettings.Tuning(
            Duration.ofMillis(300), Duration.ofMillis(600), Duration.ofMinutes(10), 10, 1 << 20);

    @TempDir
    Path directory;

    private final TreeMap<Integer, RaftSettings> settings = new TreeMap<>();
    private final TreeMap<Integer, RatisQuorum> voters = new TreeMap<>();
    private LoopDisk disk;

    @BeforeEach
    void format() throws IOException {
        LoopDisk.assumePossible();
        disk = LoopDisk.create(directory, DISK_MIB);
        int port = Ports.run(3);
        List<RaftSettings.Voter> all = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            all.add(new RaftSettings.Voter(id, new UUID(8, id), "127.0.0.1", port + id - 1));
        }
        List<VoterId> ids =
                all.stream().map(v -> new VoterId(v.nodeId(), v.directoryId())).toList();
        for (RaftSettings.Voter v : all) {
            RaftIdentity identity = new RaftIdentity(CLUSTER, v.nodeId(), v.directoryId());
            Path home = v.nodeId() == STRUCK ? disk.directory() : directory;
            Path root = home.resolve("raft" + v.nodeId());
            RaftDirectory.format(root, identity, ids);
            settings.put(
                    v.nodeId(),
                    new RaftSettings(identity, root, v.host(), v.port(), all, SNAPSHOT_OFTEN, Optional.empty()));
        }
    }

    @AfterEach
    void stop() {
        voters.values().parallelStream().forEach(RatisQuorum::close);
        if (disk != null) {
            whenNobodyUsesIt(disk::close);
        }
    }

    private RaftSettings settings(int id) {
        return Objects.requireNonNull(settings.get(id));
    }

    private RatisQuorum voter(int id) {
        return Objects.requireNonNull(voters.get(id));
    }

    private RatisQuorum start(int id) {
        RatisQuorum voter = RatisQuorum.start(settings(id));
        voters.put(id, voter);
        return voter;
    }

    private void stop(int id) {
        voter(id).close();
        voters.remove(id);
    }

    /** @param journalKept whether names and sizes reach the disk, and contents do not */
    private void losePower(boolean journalKept) throws IOException {
        disk.powerOff(journalKept);
        stop(STRUCK);
        whenNobodyUsesIt(disk::powerOn);
    }

    /** Ratis closes its files a little after it says that it is closed, and one that it could not write only as garbage. */
    private static void whenNobodyUsesIt(ThrowingRunnable what) {
        await().atMost(DEADLINE).ignoreExceptions().untilAsserted(() -> {
            System.gc();
            what.run();
        });
    }

    private RatisQuorum leader() {
        await().atMost(DEADLINE)
                .until(() -> voters.values().stream().anyMatch(v -> v.leader().self()));
        return voters.values().stream()
                .filter(v -> v.leader().self())
                .findFirst()
                .orElseThrow();
    }

    /** Entries without effect. Whoever leads takes them: another one may, from any moment on. */
    private void write(int entries) throws Exception {
        for (int i = 0; i < entries; i++) {
            CommandBody nothing =
                    new CommandBody.DeleteTopics(List.of(new CommandBody.TopicToDelete(new UUID(9, i), "")));
            await().atMost(DEADLINE)
                    .ignoreExceptionsMatching(VoterPowerLossIT::ledNoMore)
                    .until(() -> {
                        leader().submit(MetadataCommand.unfenced(nothing)).get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                        return true;
                    });
        }
    }

    private static boolean ledNoMore(Throwable failure) {
        return failure.getCause() instanceof MetadataRejection why
                && why.reason() == ErrorReason.ERROR_REASON_NOT_CONTROLLER;
    }

    private Path current(int id) {
        return settings(id).directory().resolve(CLUSTER.toString()).resolve("current");
    }

    private boolean hasWholeLog(int id) throws IOException {
        try (var files = Files.list(current(id))) {
            return files.anyMatch(f -> f.getFileName().toString().matches("log_(inprogress_0|0-.*)"));
        }
    }

    @Test
    void shouldStartAgainWithTheSnapshotThatItWasSentBeforeThePowerWent() throws Exception {
        // given a voter that missed what the others have in their snapshots only
        List.of(1, 2, STRUCK).forEach(this::start);
        write(3);
        await().atMost(DEADLINE).until(() -> voter(STRUCK).image().index() > 0);
        stop(STRUCK);
        for (int round = 0; hasWholeLog(1) || hasWholeLog(2); round++) {
            int one = 1 + round % 2;
            stop(one); // the next leader begins a segment
            start(one);
            write(25);
        }
        // when it is sent one, and loses its power
        long index = leader().image().index();
        start(STRUCK);
        await().atMost(DEADLINE).until(() -> voter(STRUCK).image().index() >= index);
        losePower(true);
        // then it comes back, and takes part
        start(STRUCK);
        write(1);
        long newest = leader().image().index();
        await().atMost(DEADLINE).until(() -> voter(STRUCK).image().index() >= newest);
    }

    @Test
    void shouldRememberTheVoteThatACandidateHeardOf() throws Exception {
        start(STRUCK);
        int term = 100;
        assertThat(vote(2, term).getServerReply().getSuccess()).isTrue();
        losePower(false);
        Properties kept = new Properties();
        try (Reader in = Files.newBufferedReader(current(STRUCK).resolve("raft-meta"))) {
            kept.load(in);
        }
        assertThat(kept).containsEntry("term", "100");
        assertThat(kept.getProperty("votedFor")).startsWith("2_");
    }

    private RequestVoteReplyProto vote(int candidate, int term) {
        RaftSettings asked = settings(STRUCK);
        ManagedChannel channel = NettyChannelBuilder.forAddress(asked.bindHost(), asked.bindPort())
                .usePlaintext()
                .build();
        try {
            return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS)
                    .requestVote(RequestVoteRequestProto.newBuilder()
                            .setServerRequest(RaftRpcRequestProto.newBuilder()
                                    .setRequestorId(peer(candidate))
                                    .setReplyId(peer(STRUCK))
                                    .setRaftGroupId(RaftGroupIdProto.newBuilder()
                                            .setId(RaftGroupId.valueOf(CLUSTER).toByteString())))
                            .setCandidateTerm(term)
                            .setCandidateLastEntry(TermIndexProto.newBuilder()
                                    .setTerm(term - 1)
                                    .setIndex(1_000))
                            .build());
        } finally {
            channel.shutdownNow();
        }
    }

    private ByteString peer(int id) {
        return ByteString.copyFromUtf8(settings(id).identity().peerName());
    }
}
