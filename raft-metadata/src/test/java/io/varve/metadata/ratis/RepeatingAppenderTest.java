// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.Timestamp;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The appender reads a real leader's log, and the test plays the follower's replies. */
@Tag("slow")
@SuppressWarnings("NullAway.Init")
class RepeatingAppenderTest {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(Voter.IDENTITY.clusterId());
    private static final int ENTRIES = 6;
    private static final Duration RESEND_DUE = Duration.ofMillis(150);

    private static RaftServer server;

    private long nextIndex = 2;
    private long matchIndex = 1;

    /** After how many more reads of the next index a late reply acknowledges entry 3; negative for never. */
    private int readsUntilLateReply = -1;

    @BeforeAll
    static void lead(@TempDir Path directory) throws Exception {
        int port = Voter.freePort();
        RaftPeer self = RaftPeer.newBuilder()
                .setId("leader")
                .setAddress("127.0.0.1:" + port)
                .build();
        server = RaftServer.newBuilder()
                .setServerId(self.getId())
                .setGroup(RaftGroup.valueOf(GROUP, self))
                .setStateMachine(new BaseStateMachine())
                .setProperties(RatisProperties.of(Voter.settings(directory, Voter.IDENTITY, port), true))
                .setOption(StartupOption.FORMAT)
                .build();
        server.start();
        await().atMost(VoterGroup.LIMIT)
                .until(() -> server.getDivision(GROUP).getInfo().isLeaderReady());
        for (int i = 0; i < ENTRIES; i++) {
            server.submitClientRequestAsync(RaftClientRequest.newBuilder()
                            .setClientId(ClientId.randomId())
                            .setServerId(self.getId())
                            .setGroupId(GROUP)
                            .setMessage(Message.valueOf("entry"))
                            .setType(RaftClientRequest.writeRequestType())
                            .build())
                    .get(VoterGroup.LIMIT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    @AfterAll
    static void close() throws Exception {
        server.close();
    }

    @Test
    void shouldResendEntriesWhoseReplyWasLost() throws Exception {
        RepeatingAppender appender = appender();
        assertThat(firstIndex(appender)).isEqualTo(2);
        nextIndex = 4;

        await().pollDelay(RESEND_DUE).pollInSameThread().until(() -> firstIndex(appender) == 2);
    }

    @Test
    void shouldContinueAfterEntriesThatARestartedFollowerHasCommitted() throws Exception {
        RepeatingAppender appender = appender();
        assertThat(firstIndex(appender)).isEqualTo(2);
        nextIndex = appender.getNextIndexForInconsistency(2, 4);

        // After a series of errors, as with a follower that was down, Ratis pauses before each request.
        await().pollDelay(RESEND_DUE).pollInSameThread().until(() -> firstIndex(appender) == 4);
    }

    @Test
    void shouldBuildAConsistentRequestWheneverALateReplyArrives() throws Exception {
        RepeatingAppender appender = appender();
        for (int reads = 0; reads < 6; reads++) {
            nextIndex = 2;
            matchIndex = 1;
            readsUntilLateReply = reads;

            var request = Objects.requireNonNull(appender.newAppendEntriesRequest(reads, false));

            assertThat(request.getEntries(0).getIndex())
                    .isEqualTo(request.getPreviousLog().getIndex() + 1);
        }
    }

    private static long firstIndex(RepeatingAppender appender) throws Exception {
        return Objects.requireNonNull(appender.newAppendEntriesRequest(1, false))
                .getEntries(0)
                .getIndex();
    }

    private RepeatingAppender appender() throws Exception {
        return new RepeatingAppender(
                server.getDivision(GROUP),
                fake(LeaderState.class, (method, arguments) -> request(arguments)),
                fake(FollowerInfo.class, this::follower)) {
            @Override
            public long getHeartbeatWaitTimeMs() {
                return Integer.MAX_VALUE; // Otherwise Ratis cuts a request short on a slow machine.
            }
        };
    }

    private Object follower(String method, Object[] arguments) {
        return switch (method) {
            case "getName" -> "follower";
            case "getId" -> RaftPeerId.valueOf("follower");
            case "getSnapshotIndex" -> 0L;
            case "getMatchIndex" -> matchIndex;
            case "getLastRpcResponseTime" -> Timestamp.currentTime();
            case "setNextIndex" -> nextIndex = (long) arguments[0];
            case "getNextIndex" -> {
                if (readsUntilLateReply-- == 0) {
                    matchIndex = 3;
                    nextIndex = 4;
                }
                yield nextIndex;
            }
            default -> throw new UnsupportedOperationException(method);
        };
    }

    @SuppressWarnings("unchecked") // These are the arguments of LeaderState.newAppendEntriesRequestProto.
    private static Object request(Object[] arguments) {
        return AppendEntriesRequestProto.newBuilder()
                .addAllEntries((List<LogEntryProto>) arguments[1])
                .setPreviousLog(((TermIndex) arguments[2]).toProto())
                .build();
    }

    private static <T> T fake(Class<T> type, BiFunction<String, Object[], Object> answers) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> answers.apply(method.getName(), arguments)));
    }
}
