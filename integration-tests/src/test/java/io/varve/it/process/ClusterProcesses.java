// SPDX-License-Identifier: Apache-2.0
package io.varve.it.process;

import io.varve.client.VarveClient;
import io.varve.proto.Ports;
import io.varve.proto.Uuids;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * Nodes 1 to N of one cluster, the first three of them voters, each in a process of its own and with ports that it keeps. Confined to one thread.
 */
public final class ClusterProcesses implements AutoCloseable {
    private static final int PORTS_PER_NODE = 4;
    private static final int PEER_PORT = 3;
    private static final int VOTERS = 3;

    private final Path directory;
    private final String clusterId = Uuids.toText(Uuids.random());
    private final Map<Integer, NodeFiles> files = new LinkedHashMap<>();
    private final Map<Integer, NodeProcess> running = new TreeMap<>();
    private final List<String> errorLinesOfThoseGone = new ArrayList<>();
    private final FailedAllocations failedAllocations = new FailedAllocations();
    private List<String> voters;

    private ClusterProcesses(Path directory, List<String> voters) {
        this.directory = directory;

        this.voters = voters;
    }

    /** Prepares the nodes' directories below this one; starts nothing. */
    public static ClusterProcesses format(Path directory, int nodes) throws IOException {
        return format(directory, nodes, (id, files) -> files);
    }

    /** @param adjust puts a node's data elsewhere, or gives it other settings */
    public static ClusterProcesses format(Path directory, int nodes, BiFunction<Integer, NodeFiles, NodeFiles> adjust)
            throws IOException {
        int portBase = Ports.run(nodes * PORTS_PER_NODE);
        List<String> voters = new ArrayList<>();
        for (int id = 1; id <= Math.min(nodes, VOTERS); id++) {
            voters.add(voter(id, portBase + (id - 1) * PORTS_PER_NODE));
        }
        ClusterProcesses cluster = new ClusterProcesses(directory, voters);
        for (int id = 1; id <= nodes; id++) {
            cluster.format(id, adjust.apply(id, cluster.plainFiles(id, portBase + (id - 1) * PORTS_PER_NODE)));
        }
        return cluster;
    }

    private NodeFiles plainFiles(int id, int portBase) throws IOException {
        Path work = Files.createDirectories(directory.resolve("node-" + id));
        return NodeFiles.on(portBase, work, work.resolve("data"))
                .with("node.id", id)
                .with("peer.bind", "\"127.0.0.1:" + (portBase + PEER_PORT) + "\"")
                .with("quorum.voters", voters);
    }

    private void format(int id, NodeFiles node) throws IOException {
        files.put(id, node);
        NodeProcess.format(node, List.of("--cluster-id", clusterId));
    }

    /** Gives a node that does not run an empty, formatted data directory. */
    public void replaceDisk(int id) throws IOException {
        Directories.delete(files(id).dataDirectory());
        format(id, files(id));
    }

    /** Prepares a node without a vote, and starts it; returns when it takes requests. */
    public void join(int id) throws IOException {
        format(id, plainFiles(id, Ports.run(PORTS_PER_NODE)));
        launch(id);
        process(id).awaitReady();
    }

    /** A node that was stopped is gone with its machine. */
    public NodeFiles leave(int id) throws IOException {
        if (running.containsKey(id)) {
            throw new IllegalStateException("node " + id + " runs");
        }
        NodeFiles gone = files(id);
        addErrorLines(id, gone, errorLinesOfThoseGone);
        files.remove(id);
        return gone;
    }

    /** Writes other voters into the nodes' configuration, which each reads when it starts again. */
    public void askFirst(Collection<Integer> ids) {
        voters = ids.stream().map(id -> voter(id, files(id).publicPort())).toList();
        files.replaceAll((id, node) -> node.with("quorum.voters", voters));
    }

    /** Another setting for this node, from its next start on. */
    public void configure(int id, String key, Object value) {
        files.put(id, files(id).with(key, value));
    }

    private static String voter(int id, int portBase) {
        return "\"%d@127.0.0.1:%d:%d\"".formatted(id, portBase + 1, portBase + PEER_PORT);
    }

    public Collection<Integer> ids() {
        return files.keySet();
    }

    /** Those that were started and not ended since. */
    public Collection<Integer> runningIds() {
        return List.copyOf(running.keySet());
    }

    public NodeFiles files(int id) {
        NodeFiles found = files.get(id);
        if (found == null) {
            throw new IllegalArgumentException("there is no node " + id + " among " + files.keySet());
        }
        return found;
    }

    /** All nodes' addresses, for a client. */
    public String bootstrap() {
        return files.values().stream().map(NodeFiles::bootstrap).collect(Collectors.joining(","));
    }

    /** Returns a new client with default settings, which the caller closes. */
    public VarveClient client() {
        return VarveClient.builder().bootstrap(bootstrap()).build();
    }

    /** Starts a process and returns at once. */
    public void launch(int id) throws IOException {
        checkNotRunning(id);
        running.put(id, NodeProcess.launchAtFullSize(files(id)));
    }

    /** Starts a process through this launcher, with 768 MiB and the JVM options of production, and returns at once. */
    public void launch(int id, Path launcher) throws IOException {
        checkNotRunning(id);
        running.put(id, NodeProcess.launchInstalled(files(id), launcher));
    }

    /** Starts a process with this much memory instead of 768 MiB, and returns at once. */
    public void launchWithMemory(int id, int memoryMib) throws IOException {
        checkNotRunning(id);
        running.put(id, NodeProcess.launchWithMemory(files(id), memoryMib));
    }

    private void checkNotRunning(int id) {
        if (running.containsKey(id)) {
            throw new IllegalStateException("node " + id + " runs already");
        }
    }

    /** Starts those that do not run, and returns when all take requests. */
    public void startAll() throws IOException {
        for (int id : ids()) {
            if (!running.containsKey(id)) {
                launch(id);
            }
        }
        awaitReady();
    }

    /** Returns when all that run take requests. */
    public void awaitReady() throws IOException {
        for (NodeProcess node : running.values()) {
            node.awaitReady();
        }
    }

    /** kill -9. */
    public void kill(int id) {
        process(id).kill();
        running.remove(id);
    }

    /** SIGTERM; returns the exit code. */
    public int stop(int id) throws IOException {
        int code = process(id).stop();
        running.remove(id);
        return code;
    }

    /** SIGTERM to all that run, at once; returns when the last one is gone. */
    public void stopAll() throws IOException {
        running.values().forEach(NodeProcess::terminate);
        for (int id : runningIds()) {
            int code = stop(id);
            if (code != 0) {
                throw new IOException("node " + id + " stopped with exit code " + code);
            }
        }
    }

    /** SIGSTOP. */
    public void freeze(int id) throws IOException {
        process(id).freeze();
    }

    /** SIGCONT. */
    public void thaw(int id) throws IOException {
        process(id).thaw();
    }

    /** Whether its process still runs. */
    public boolean isAlive(int id) {
        return process(id).isAlive();
    }

    /** Returns its exit code when it has ended by itself; fails after a while. */
    public int awaitEnd(int id) throws IOException {
        int code = process(id).awaitEnd();
        running.remove(id);
        return code;
    }

    /** What an operator's browser would get from its HTTP port. */
    public HttpResponse<String> get(int id, String path) throws IOException {
        return process(id).get(path);
    }

    /** What nodes have said so far that an operator would have to act on. */
    public List<String> errorLines() throws IOException {
        List<String> lines = new ArrayList<>(errorLinesOfThoseGone);
        for (Map.Entry<Integer, NodeFiles> node : files.entrySet()) {
            addErrorLines(node.getKey(), node.getValue(), lines);
        }
        return lines;
    }

    /** Returns the log lines in which the nodes reported a failed allocation of heap or direct memory. */
    public List<String> failedAllocations() throws IOException {
        List<String> lines = new ArrayList<>();
        for (int id : ids()) {
            failedAllocations.in(NodeProcess.log(files(id))).forEach(line -> lines.add("node " + id + ": " + line));
        }
        return lines;
    }

    private static void addErrorLines(int id, NodeFiles node, List<String> lines) throws IOException {
        NodeProcess.errorLines(node).forEach(line -> lines.add("node " + id + ": " + line));
    }

    /** Kills what still runs. */
    @Override
    public void close() {
        running.values().forEach(NodeProcess::close);
        running.clear();
    }

    /** Returns the process of a node that runs. */
    public NodeProcess process(int id) {
        NodeProcess found = running.get(id);
        if (found == null) {
            throw new IllegalStateException("node " + id + " does not run");
        }
        return found;
    }
}
