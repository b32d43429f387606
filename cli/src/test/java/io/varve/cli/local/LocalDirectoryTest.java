// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.CommandFailure;
import io.varve.cli.ProcessStat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalDirectoryTest {
    @TempDir
    private Path root = Path.of("");

    private @Nullable Process process;

    @AfterEach
    void killProcess() {
        if (process != null) {
            process.destroyForcibly();
        }
    }

    @Test
    void shouldTreatTheOriginalsRunningNodesAsStoppedInACopy(@TempDir Path elsewhere) throws IOException {
        LocalDirectory original = new LocalDirectory(root);
        LocalNode node = running(original, 1);
        original.save(new LocalState("id", List.of(node), root.toString(), null));
        LocalDirectory copy = new LocalDirectory(elsewhere);
        copy.create(1);
        Files.copy(root.resolve("local.json"), elsewhere.resolve("local.json"));

        assertThat(original.nodes()).containsExactly(node);
        assertThat(node.isAlive()).isTrue();
        assertThat(copy.nodes()).containsExactly(LocalNode.stopped(1, 9000));
        assertThat(LocalNodes.bootstrap(elsewhere)).isEmpty();
    }

    @Test
    void shouldNotTakeAnotherProcessOfTheSamePidForTheNode() {
        ProcessStat self = ProcessStat.of(ProcessHandle.current().pid()).orElseThrow();

        assertThat(new LocalNode(1, 9000, self.pid(), self.startTicks() - 1).isAlive())
                .isFalse();
    }

    @Test
    void shouldLeaveTheVotersAsTheyAreWhenNodesJoin() {
        LocalState grown = LocalState.of("id", 3, 9000).grownTo(5).grownTo(6);

        assertThat(grown.nodes()).extracting(LocalNode::portBase).containsExactly(9000, 9100, 9200, 9300, 9400, 9500);
        assertThat(grown.voters()).extracting(LocalNode::id).containsExactly(1, 2, 3);
    }

    @Test
    void shouldWipeItsOwnFilesOnly() throws IOException {
        LocalDirectory local = new LocalDirectory(root);
        local.create(1);
        local.save(LocalState.of("id", 1, 9000));
        Files.createDirectories(local.data(1).resolve("logs"));
        Files.writeString(local.data(1).resolve("logs/0.log"), "records");
        Files.writeString(root.resolve("mine.txt"), "not yours");

        local.wipe();

        assertThat(root).isDirectoryContaining("glob:**/mine.txt").isDirectoryNotContaining("glob:**/node-1");
        assertThat(local.nodes()).isEmpty();
    }

    @Test
    void shouldWipeTheDirectoryItselfWhenNothingElseIsThere() {
        LocalDirectory local = new LocalDirectory(root.resolve("cluster"));
        local.create(1);
        local.save(LocalState.of("id", 1, 9000));

        local.wipe();

        assertThat(root.resolve("cluster")).doesNotExist();
    }

    @Test
    void shouldLeaveTheRemoteStoreToAFileThatNamesOne() {
        assertThat(List.of(
                        "a: b\nremote.url: s3://b\n",
                        "remote:\r\n  s3.region: r\r\n\r\n  url: s3://b",
                        "remote: {url: /x}"))
                .allMatch(NodeFile::namesRemoteStore);
        assertThat(List.of(
                        "# remote.url: s3://b\n",
                        "remote.upload.interval.ms: 5s\n",
                        "remote:\n  # url: /x\nother:\n  url: x"))
                .noneMatch(NodeFile::namesRemoteStore);
    }

    @Test
    void shouldRefuseAStateThatItDidNotWrite() throws IOException {
        Files.writeString(root.resolve("local.json"), "hello");

        assertThatThrownBy(() -> new LocalDirectory(root).nodes())
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("local.json");
    }

    @Test
    void shouldReadWhatAnEarlierVersionWrote() throws IOException {
        Files.writeString(root.resolve("local.json"), """
                {"nodes": [{"id": 1, "portBase": 9000, "pid": 0, "startTicks": 0}]}
                """);

        assertThat(new LocalDirectory(root).nodes()).containsExactly(LocalNode.stopped(1, 9000));
        assertThat(new LocalDirectory(root).state().orElseThrow().clusterId()).isNull();
    }

    @Test
    void shouldGiveEachNodePortsOfItsOwnAndOneThreeOrFiveOfThemAVote() {
        LocalState four = LocalState.of("id", 4, 7171);

        assertThat(four.bootstrap()).isEqualTo("localhost:7171,localhost:7271,localhost:7371,localhost:7471");
        assertThat(four.voters()).extracting(LocalNode::id).containsExactly(1, 2, 3);
        assertThat(LocalState.of("id", 2, 7171).voters()).hasSize(1);
        assertThat(LocalState.of("id", 9, 7171).voters()).hasSize(5);
        assertThat(LocalState.lastPortBase(3)).isEqualTo(65_326);
    }

    @Test
    void shouldConfigureAllVotersExceptOnASingleNode() {
        LocalState three = LocalState.of("id", 3, 7171);

        assertThat(NodeFile.text(three.nodes().get(1), Path.of("/d"), three.voters(), true, Set.of()))
                .contains(
                        "node.id: 2",
                        "peer.bind: 127.0.0.1:7272",
                        "raft.bind: 127.0.0.1:7273",
                        "http.bind: 127.0.0.1:7280")
                .contains(
                        "quorum.voters: [\"1@127.0.0.1:7173:7172\", \"2@127.0.0.1:7273:7272\", \"3@127.0.0.1:7373:7372\"]");
        LocalState one = LocalState.of("id", 1, 7171);
        assertThat(NodeFile.text(one.nodes().get(0), Path.of("/d"), one.voters(), true, Set.of()))
                .doesNotContain("quorum.voters");
    }

    @Test
    void shouldEnableConsoleActionsInANewClusterButNotForANodeThatJoinsAReadOnlyOne() throws IOException {
        Path first = root.resolve("node.yaml");
        String enabled = "console.actions: true\n";

        assertThat(NodeFile.consoleSettings(first)).isEqualTo(enabled);
        assertThat(NodeFile.consoleSettings(Files.writeString(first, enabled))).isEqualTo(enabled);
        for (String existing : new String[] {"node.id: 1\n", "# " + enabled, "console.actions: false\n"}) {
            assertThat(NodeFile.consoleSettings(Files.writeString(first, existing)))
                    .isEmpty();
        }
    }

    @Test
    void shouldReadFromANodesFileWhetherItCreatesTopics() throws IOException {
        LocalState one = LocalState.of("id", 1, 7171);
        Path file = root.resolve("node.yaml");

        for (boolean creates : new boolean[] {true, false}) {
            Files.writeString(file, NodeFile.text(one.nodes().get(0), Path.of("/d"), one.voters(), creates, Set.of()));
            assertThat(NodeFile.createsTopics(file)).isEqualTo(creates);
        }
        assertThat(NodeFile.createsTopics(Files.writeString(file, "node.id: 1\n# auto.create.topics.enable: true\n")))
                .isFalse();
    }

    @Test
    void shouldUseTheStandardMqttPortsOnlyInTheDefaultCluster() {
        List<NodeAddresses> nodes = Stream.of(7171, 7271, 7971, 8171, 7181, 65_526)
                .map(NodeAddresses::new)
                .toList();

        assertThat(nodes)
                .extracting(node -> node.port(OptionalListener.MQTT).orElseThrow())
                .containsExactly(1883, 1983, 2683, 8174, 7184, 65_529);
        assertThat(nodes)
                .extracting(node -> node.port(OptionalListener.MQTT_WS).orElseThrow())
                .containsExactly(8083, 8183, 8883, 8175, 7185, 65_530);
    }

    @Test
    void shouldReadFromANodesFileWhichListenersItHas() throws IOException {
        LocalState one = LocalState.of("id", 1, 7171);

        for (OptionalListener listener : OptionalListener.values()) {
            String text = NodeFile.text(one.nodes().get(0), Path.of("/d"), one.voters(), true, Set.of(listener));
            Path file = Files.writeString(root.resolve("node.yaml"), text + "# protocol: mqtt\n");
            assertThat(NodeFile.listeners(file)).containsExactly(listener);
        }
    }

    @Test
    void shouldFindRunningNodesOnly() throws IOException {
        LocalDirectory local = new LocalDirectory(root);
        local.save(LocalState.of("id", 2, 9000).with(running(local, 2)));

        assertThat(LocalNodes.bootstrap(root)).contains("localhost:9100");
        assertThat(LocalNodes.bootstrap(root.resolve("nowhere"))).isEmpty();
    }

    @Test
    void shouldFindTheProcessesBehindTheAddressOfARunningNode() throws IOException {
        LocalDirectory local = new LocalDirectory(root);
        LocalNode node = running(local, 2);
        local.save(LocalState.of("id", 2, 9000).with(node));

        assertThat(LocalNodes.pidsBehind(root, "localhost:9000, [::1]:9100 ")).containsExactly(node.pid());
        assertThat(LocalNodes.pidsBehind(root, "localhost:9000")).isEmpty();
    }

    @Test
    void shouldNotCreateADiscardedDirectoryAgain() {
        LocalDirectory local = new LocalDirectory(root.resolve("demo"));
        local.create(1);

        local.discard();

        assertThatThrownBy(() -> local.create(2)).hasMessageContaining("was deleted");
        assertThat(local.root()).doesNotExist();
    }

    @Test
    void shouldMeasureADirectoryWhileANodeReplacesItsFiles() throws Exception {
        LocalDirectory local = new LocalDirectory(root);
        local.create(1);
        local.save(LocalState.of("id", 1, 7171));
        Files.write(local.log(1), new byte[100]);
        FutureTask<Boolean> node = new FutureTask<>(() -> {
            for (int i = 0; i < 3000; i++) {
                Files.delete(Files.createFile(local.nodeDirectory(1).resolve(i + ".tmp")));
            }
            return true;
        });

        new Thread(node, "node").start();

        do {
            assertThat(local.sizeBytes()).isEqualTo(100);
        } while (!node.isDone());
        node.get();
    }

    /** Starts a stand-in process in the node's working directory. */
    private LocalNode running(LocalDirectory local, int id) throws IOException {
        local.create(id);
        process = new ProcessBuilder("sleep", "600")
                .directory(local.nodeDirectory(id).toFile())
                .start();
        return LocalNode.stopped(id, 8900 + 100 * id)
                .startedAs(ProcessStat.of(process.pid()).orElseThrow());
    }
}
