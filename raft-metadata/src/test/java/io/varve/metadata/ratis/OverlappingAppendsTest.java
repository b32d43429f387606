// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** After a broken stream, a leader resends an entry together with newer ones while the follower is still writing the first. */
@Timeout(120)
@Tag("slow")
class OverlappingAppendsTest {
    private static final long TERM = 1_000;
    private static final int ROUNDS = 50;

    private final RaftGroupId group = RaftGroupId.valueOf(new UUID(1, 1));

    @Test
    void shouldHaveEveryEntryThatItAcknowledges(@TempDir Path directory) throws Exception {
        var tuning = new RaftSettings.Tuning(
                Duration.ofMinutes(5), Duration.ofMinutes(6), Duration.ofHours(1), 20_000, 1 << 20);
        var settings = new RaftSettings(
                new RaftIdentity(group.getUuid(), 1, new UUID(1, 2)),
                directory,
                "127.0.0.1",
                0,
                List.of(),
                tuning,
                Optional.empty());
        try (RaftServer follower = RaftServer.newBuilder()
                .setServerId(peer("follower").getId())
                .setGroup(RaftGroup.valueOf(group, peer("follower"), peer("leader")))
                .setStateMachine(new BaseStateMachine())
                .setProperties(RatisProperties.of(settings, false))
                .build()) {
            follower.start();
            for (long first = 0; first < 2 * ROUNDS; first += 2) {
                var one = follower.appendEntriesAsync(entries(first, first));
                AppendEntriesReplyProto both =
                        follower.appendEntriesAsync(entries(first, first + 1)).get();
                one.get();

                assertThat(both.getResult()).isEqualTo(AppendEntriesReplyProto.AppendResult.SUCCESS);
                assertThat(follower.getDivision(group).getRaftLog().getNextIndex())
                        .isEqualTo(both.getMatchIndex() + 1);
            }
        }
    }

    private static RaftPeer peer(String name) {
        return RaftPeer.newBuilder().setId(name).setAddress("127.0.0.1:0").build();
    }

    private AppendEntriesRequestProto entries(long first, long last) {
        var request = AppendEntriesRequestProto.newBuilder()
                .setLeaderTerm(TERM)
                .setLeaderCommit(-1)
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group))
                        .setRequestorId(peer("leader").getId().toByteString())
                        .setReplyId(peer("follower").getId().toByteString()));
        if (first > 0) {
            request.setPreviousLog(TermIndexProto.newBuilder().setTerm(TERM).setIndex(first - 1));
        }
        for (long index = first; index <= last; index++) {
            request.addEntries(LogEntryProto.newBuilder()
                    .setTerm(TERM)
                    .setIndex(index)
                    .setStateMachineLogEntry(
                            StateMachineLogEntryProto.newBuilder().setCallId(index)));
        }
        return request.build();
    }
}
