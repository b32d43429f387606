// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.ratis.RaftStartException.Kind;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts voters whose logs contradict the leader's, without the incarnation check that a node performs first. */
@Timeout(120)
@Tag("slow")
class ForgetfulVotersTest {

    /** Long timeouts prevent elections on a busy machine. */
    private static final RaftSettings.Tuning LONG_TIMEOUTS = new RaftSettings.Tuning(
            Duration.ofSeconds(1), Duration.ofSeconds(2), Duration.ofMinutes(10), 20_000, 1 << 20);

    @TempDir
    Path directory;

    /** The first leader stopped before it replicated its first entry. It then receives the next leader's heartbeat before any entry. */
    @Test
    void shouldFollowAfterItLedForAMomentBeforeAllOthers() throws Exception {
        try (var group = new VoterGroup(directory, 3, LONG_TIMEOUTS)) {
            var first = group.settings(1);
            vote(group.settings(2), first);
            vote(group.settings(3), first);
            vote(first, first);
            writeFirstEntry(first);
            group.start(2);
            group.start(3);
            group.voter(group.leader()).populate("orders");
            long term = group.voter(group.leader()).quorum.leader().term();
            group.kill(2);
            group.kill(3);

            group.start(1);
            sendHeartbeat(first, group.settings(2), term);
            group.start(2);
            group.start(3);

            group.awaitTopicEverywhere("orders");
        }
    }

    @Test
    void shouldFormTheQuorumAlthoughRatisCopyOfTheFirstVotersIsDamaged() throws Exception {
        try (var group = new VoterGroup(directory, 3, LONG_TIMEOUTS)) {
            group.start(1);
            group.kill(1);
            Path copy = current(group.settings(1)).resolve("raft-meta.bootstrap");
            Files.writeString(copy, "damaged", StandardOpenOption.TRUNCATE_EXISTING);

            group.startAll();

            group.voter(group.leader()).populate("orders");
            group.awaitTopicEverywhere("orders");
        }
    }

    /** Sends a heartbeat without a previous entry, as a leader does while entries are in flight. */
    private static void sendHeartbeat(RaftSettings to, RaftSettings leader, long term) throws Exception {
        var channel = NettyChannelBuilder.forAddress(to.bindHost(), to.bindPort())
                .usePlaintext()
                .build();
        try {
            var answer = new CompletableFuture<AppendResult>();
            var request = RaftRpcRequestProto.newBuilder()
                    .setRequestorId(ByteString.copyFromUtf8(leader.identity().peerName()))
                    .setReplyId(ByteString.copyFromUtf8(to.identity().peerName()))
                    .setRaftGroupId(RaftGroupIdProto.newBuilder()
                            .setId(RaftGroupId.valueOf(to.identity().clusterId())
                                    .toByteString()));
            RaftServerProtocolServiceGrpc.newStub(channel)
                    .appendEntries(new StreamObserver<>() {
                        @Override
                        public void onNext(AppendEntriesReplyProto reply) {
                            answer.complete(reply.getResult());
                        }

                        @Override
                        public void onError(Throwable why) {
                            answer.completeExceptionally(why);
                        }

                        @Override
                        public void onCompleted() {}
                    })
                    .onNext(AppendEntriesRequestProto.newBuilder()
                            .setServerRequest(request)
                            .setLeaderTerm(term)
                            .setLeaderCommit(0)
                            .build());
            assertThat(answer.get(20, TimeUnit.SECONDS)).isEqualTo(AppendResult.SUCCESS);
        } finally {
            channel.shutdownNow();
        }
    }

    /** Stores a vote for the first voter in term 1. */
    private static void vote(RaftSettings voter, RaftSettings first) throws Exception {
        Files.createDirectories(current(voter).resolveSibling("sm"));
        Files.createDirectories(current(voter));
        Files.writeString(
                current(voter).resolve("raft-meta"),
                "term=1\nvotedFor=" + first.identity().peerName() + "\n");
    }

    private static void writeFirstEntry(RaftSettings leader) throws Exception {
        var peers = RaftConfigurationProto.newBuilder();
        for (var voter : leader.initialVoters()) {
            var name = new RaftIdentity(leader.identity().clusterId(), voter.nodeId(), voter.directoryId()).peerName();
            peers.addPeers(RaftPeerProto.newBuilder()
                    .setId(ByteString.copyFromUtf8(name))
                    .setAddress(voter.host() + ":" + voter.port()));
        }
        var log = current(leader).resolve("log_inprogress_0").toFile();
        try (var out =
                new SegmentedRaftLogOutputStream(log, false, 1 << 20, 1 << 16, ByteBuffer.allocateDirect(1024))) {
            out.write(LogEntryProto.newBuilder()
                    .setTerm(1)
                    .setIndex(0)
                    .setConfigurationEntry(peers)
                    .build());
        }
    }

    private static Path current(RaftSettings voter) {
        return voter.directory()
                .resolve(voter.identity().clusterId().toString())
                .resolve("current");
    }

    /** The leader never resends entries that the voter has acknowledged. */
    @Test
    void shouldDetectThatItIsStuckAfterARestoreFromAnOlderCopy() throws Exception {
        try (var group = new VoterGroup(directory, 3, LONG_TIMEOUTS).startAll()) {
            group.voter(group.leader()).populate("orders");
            int victim = group.followers().get(0);
            group.awaitTopicEverywhere("orders");
            var root = group.settings(victim).directory();
            group.kill(victim);
            Voter.copy(root, directory.resolve("image"));
            group.start(victim);
            group.voter(group.leader()).create("more");
            group.awaitTopicEverywhere("more");
            // A follower can apply an entry before the leader has its acknowledgement, so another round follows.
            group.voter(group.leader()).create("newest");
            group.awaitTopicEverywhere("newest");
            group.kill(victim);
            Files.move(root, directory.resolve("newer"));
            Files.move(directory.resolve("image"), root);

            var why = group.start(victim).fatal.get(60, TimeUnit.SECONDS);

            assertThat(why)
                    .isInstanceOfSatisfying(
                            RaftStartException.class, e -> assertThat(e.kind()).isEqualTo(Kind.SET_BACK));
            assertThat(root.resolve("rebuilding")).exists();
        }
    }

    /** Two voters lose entries that the third has, and commit new ones. */
    @Test
    void shouldSayWhatWasLostWhenTheOthersHaveForgottenIt() throws Exception {
        try (var group = new VoterGroup(directory, 3, LONG_TIMEOUTS).startAll()) {
            group.voter(group.leader()).populate("orders");
            group.awaitTopicEverywhere("orders");
            // One leader commits all lost entries. Otherwise both histories might have the same terms and be
            // indistinguishable.
            int keeper = group.leader();
            List<Integer> others = List.copyOf(group.followers());
            for (int id : others) {
                group.kill(id);
                Voter.copy(group.settings(id).directory(), directory.resolve("image" + id));
                group.start(id);
            }
            group.voter(group.leader()).create("more");
            group.awaitTopicEverywhere("more");
            // The commit index follows an entry in the log, so only a further entry ensures that it is stored.
            group.voter(group.leader()).create("newest");
            group.awaitTopicEverywhere("newest");
            for (int id : new int[] {1, 2, 3}) {
                group.kill(id);
            }
            for (int id : others) {
                Files.move(group.settings(id).directory(), directory.resolve("newer" + id));
                Files.move(directory.resolve("image" + id), group.settings(id).directory());
                group.start(id);
            }
            group.voter(group.leader()).create("other");

            var first = group.start(keeper);

            await().atMost(VoterGroup.LIMIT).until(first.fatal::isDone);
            assertThat(first.fatal.get()).hasMessageContaining("has lost committed entries that this node has");
            assertThat(Objects.requireNonNull((RaftStartException) first.fatal.get())
                            .hint())
                    .contains("--initial-voters none");
        }
    }
}
