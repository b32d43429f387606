// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.ClusterProcesses;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftFormat;
import io.varve.metadata.ratis.RaftIdentity;
import io.varve.metadata.ratis.VoterId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The first start of a cluster on a machine that is so busy that the first leader is replaced before anybody hears of it. */
@Timeout(300)
@Tag("release")
class FirstLeaderStoppedIT {
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    @Test
    void shouldFormAClusterWithAVoterThatLedForAMomentBeforeAllOthers() throws IOException {
        try (ClusterProcesses nodes = ClusterProcesses.format(directory, 3)) {
            RaftFormat first = format(nodes, 1);
            for (int id : nodes.ids()) {
                Path current = Files.createDirectories(current(nodes, id));
                Files.createDirectories(current.resolveSibling("sm"));
                Files.writeString(
                        current.resolve("raft-meta"),
                        "term=1\nvotedFor=" + first.identity().peerName() + "\n");
            }
            writeFirstEntry(nodes, first);
            for (int id : nodes.ids()) {
                nodes.launch(id);
            }
            // Voters start as soon as all others have noted them; the first one is not to lead again.
            for (int id : nodes.ids()) {
                await(raft(nodes, id).resolve("noted"));
            }
            nodes.freeze(1);
            await(raft(nodes, 2).resolve("everStarted"));
            await(raft(nodes, 3).resolve("everStarted"));
            nodes.thaw(1);

            nodes.awaitReady();
            for (int id : nodes.ids()) {
                assertThat(nodes.get(id, "/health/ready").statusCode())
                        .as("node %d has the metadata", id)
                        .isEqualTo(200);
            }
        }
    }

    private static void writeFirstEntry(ClusterProcesses nodes, RaftFormat leader) throws IOException {
        RaftConfigurationProto.Builder peers = RaftConfigurationProto.newBuilder();
        for (VoterId voter : leader.voters()) {
            String name =
                    new RaftIdentity(leader.identity().clusterId(), voter.nodeId(), voter.directoryId()).peerName();
            peers.addPeers(RaftPeerProto.newBuilder()
                    .setId(ByteString.copyFromUtf8(name))
                    .setAddress("127.0.0.1:" + nodes.files(voter.nodeId()).raftPort()));
        }
        Path log = current(nodes, 1).resolve("log_inprogress_0");
        try (SegmentedRaftLogOutputStream out = new SegmentedRaftLogOutputStream(
                log.toFile(), false, 1 << 20, 1 << 16, ByteBuffer.allocateDirect(1024))) {
            out.write(LogEntryProto.newBuilder()
                    .setTerm(1)
                    .setIndex(0)
                    .setConfigurationEntry(peers)
                    .build());
        }
    }

    private static void await(Path file) {
        Awaitility.await(file.toString()).atMost(DEADLINE).until(() -> Files.exists(file));
    }

    private static RaftFormat format(ClusterProcesses nodes, int id) throws IOException {
        return RaftDirectory.formatOf(raft(nodes, id)).orElseThrow();
    }

    private static Path raft(ClusterProcesses nodes, int id) {
        return nodes.files(id).dataDirectory().resolve("raft");
    }

    private static Path current(ClusterProcesses nodes, int id) throws IOException {
        return raft(nodes, id)
                .resolve(format(nodes, id).identity().clusterId().toString())
                .resolve("current");
    }
}
