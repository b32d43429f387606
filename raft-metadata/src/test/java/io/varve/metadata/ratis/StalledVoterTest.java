// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.QuorumListener;
import io.varve.metadata.command.CommandBody.NoOp;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.ProtoUtils;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** These tests imitate a hung disk by holding the locks that a thread would hold while it waits for that disk. */
@Timeout(120)
@Tag("slow")
class StalledVoterTest {
    private static final MetadataCommand NO_OP = MetadataCommand.unfenced(new NoOp(0, 0));

    private VoterGroup group;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        group = new VoterGroup(directory, 3, RaftSettings.Tuning.DEFAULT).startAll();
        soon().untilAsserted(() -> group.voter(group.leader()).populate("before"));
        group.awaitTopicEverywhere("before");
    }

    @AfterEach
    void stop() {
        group.close();
    }

    @Test
    void shouldReplaceShunnedLeaderWithoutItsDiskAndLetItFollowAfterwards() throws Exception {
        int hung = group.leader();
        synchronized (disk(hung)) {
            var unused = quorum(hung).submit(NO_OP);
            soon().until(() -> hasBacklog(hung));
            synchronized (quorum(hung).division()) {
                shun(hung);
                soon().untilAsserted(() -> leaderOtherThan(hung).create("during"));
            }
        }

        group.awaitTopicEverywhere("during");
        soon().until(() -> !hasBacklog(hung));
        assertThat(group.voter(hung).fatal).isNotDone();
    }

    @Test
    void shouldNotTransferToShunnedVoterButCountItsVote() {
        int leader = group.leader();
        int shunned = group.followers().get(0);
        shun(shunned);

        assertThatThrownBy(() -> quorum(leader).handOver(quorum(shunned).name()).get())
                .hasMessageContaining("node " + shunned + " is stalled");
        group.stop(leader);

        soon().untilAsserted(() -> leaderOtherThan(shunned).create("after"));
    }

    @Test
    void shouldLetVoterLeadWhenItIsNoLongerShunned() {
        int first = group.leader();
        shun(first);
        soon().untilAsserted(() -> leaderOtherThan(first).create("during"));

        shun(0);

        soon().untilAsserted(() -> {
            quorum(group.leader()).handOver(quorum(first).name()).get();
            group.voter(first).create("after");
        });
    }

    @Test
    void shouldReportProgressWhileTheServerAndItsLogAreLocked() throws Exception {
        int hung = group.leader();
        RatisQuorum quorum = quorum(hung);
        synchronized (quorum.division()) {
            var lock = ((RaftLogBase) quorum.division().getRaftLog()).writeLock();
            try (lock) {
                soon().until(() -> hasBacklog(hung)
                        && quorum.leader().term() > 0
                        && quorum.image().index() > 0
                        && quorum.applyingThread().isEmpty());
            }
        }
    }

    @Test
    void shouldNameTheThreadThatAppliesAnEntry() throws Exception {
        RatisQuorum quorum = quorum(1);
        var named = new CompletableFuture<Boolean>();
        quorum.addListener(new QuorumListener() {
            @Override
            public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
                named.complete(quorum.applyingThread().equals(Optional.of(Thread.currentThread())));
            }
        });

        soon().untilAsserted(() -> group.voter(group.leader()).create("after"));

        assertThat(named.get()).isTrue();
    }

    @Test
    void shouldNotAcknowledgeUnflushedEntriesThatArriveAgainOnANewConnection() throws Exception {
        RatisQuorum leader = quorum(group.leader());
        int hung = group.followers().get(0);
        synchronized (disk(hung)) {
            long index = leader.submit(NO_OP).get().index();
            soon().until(() -> quorum(hung).flushes().started() >= index);

            leader.division()
                    .getRaftServer()
                    .getServerRpc()
                    .handleException(quorum(hung).division().getId(), new IOException("reconnect"), true);

            soon().during(Duration.ofSeconds(3))
                    .until(() -> leader.state().voters().get(hung - 1).matchIndex() < index);
        }

        soon().untilAsserted(() -> group.voter(group.leader()).create("after"));
        group.awaitTopicEverywhere("after");
    }

    @Test
    void shouldEndNoVoterWhenAllDisksHang() throws Exception {
        RatisQuorum leader = quorum(group.leader());
        synchronized (disk(1)) {
            synchronized (disk(2)) {
                synchronized (disk(3)) {
                    var unused = leader.submit(NO_OP);
                    soon().during(Duration.ofSeconds(20))
                            .until(() -> group.running.values().stream().noneMatch(voter -> voter.fatal.isDone()));
                }
            }
        }

        soon().untilAsserted(() -> group.voter(group.leader()).create("after"));
        group.awaitTopicEverywhere("after");
    }

    @Test
    void shouldRefuseFurtherCallsWhileManyAreBlocked() throws Exception {
        var hung = quorum(group.followers().get(0)).division();
        var caller = quorum(group.leader()).division();
        var request = RequestVoteRequestProto.newBuilder()
                .setPreVote(true)
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                                hung.getGroup().getGroupId()))
                        .setRequestorId(caller.getId().toByteString())
                        .setReplyId(hung.getId().toByteString()))
                .build();
        var rpc = caller.getRaftServer().getServerRpc();
        var threads = Executors.newCachedThreadPool();
        synchronized (hung) {
            for (int i = 0; i < RequestGate.MAX_RUNNING; i++) {
                var unused = threads.submit(() -> rpc.requestVote(request));
            }
            threads.shutdown();
            soon().untilAsserted(() ->
                    assertThatThrownBy(() -> rpc.requestVote(request)).hasMessageContaining("unfinished requests"));
        }

        soon().untilAsserted(() -> group.voter(group.leader()).create("after"));
        group.awaitTopicEverywhere("after");
    }

    /** Returns the lock that every flush and every vote of this voter takes. */
    private Object disk(int id) throws IOException {
        return ((MetaStateMachine) quorum(id).division().getStateMachine()).logNames();
    }

    private boolean hasBacklog(int id) {
        var flushes = quorum(id).flushes();
        return flushes.finished() < flushes.started();
    }

    private void shun(int id) {
        group.running.values().forEach(voter -> voter.quorum.shun(id));
    }

    private Voter leaderOtherThan(int excluded) {
        return group.voter(group.running.keySet().stream()
                .filter(id -> id != excluded && quorum(id).leader().self())
                .findFirst()
                .orElseThrow());
    }

    private RatisQuorum quorum(int id) {
        return group.voter(id).quorum;
    }

    private static ConditionFactory soon() {
        return await().atMost(VoterGroup.LIMIT).ignoreExceptions();
    }
}
