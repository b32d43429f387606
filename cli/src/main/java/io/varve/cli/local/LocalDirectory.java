// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.WholeFile;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directory of a local cluster.
 *
 * <pre>
 * local.json        the nodes' ports and process ids: {@link LocalState}
 * .lock             held while a command changes something
 * login/            the credentials of a cluster created with --secure: {@link LocalSecurity}
 * remote-store/     the remote store of the nodes whose node.yaml names none
 * node-1/node.yaml  generated once; the user may edit it
 * node-1/node.log   the process's output
 * node-1/data/      the node's storage directory
 * </pre>
 *
 * It may be moved and copied: {@link Relocation}. Confined to one thread, except for {@link #discard}; other processes are excluded by {@link #lock}.
 */
final class LocalDirectory {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int DELETE_PASSES = 100;

    private final Path root;
    private boolean discarded; // guarded by this

    LocalDirectory(Path root) {
        this.root = root.toAbsolutePath().normalize();
    }

    Path root() {
        return root;
    }

    Path nodeDirectory(int id) {
        return root.resolve("node-" + id);
    }

    Path config(int id) {
        return nodeDirectory(id).resolve("node.yaml");
    }

    Path log(int id) {
        return nodeDirectory(id).resolve("node.log");
    }

    Path data(int id) {
        return nodeDirectory(id).resolve("data");
    }

    Path remoteStore() {
        return root.resolve("remote-store");
    }

    /** Returns the cluster's nodes, running or not. The list is empty if the directory has no local cluster. */
    List<LocalNode> nodes() {
        return state().map(LocalState::nodes).orElse(List.of());
    }

    /** Returns empty if the directory has no local cluster. */
    Optional<LocalState> state() {
        Path file = root.resolve("local.json");
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        try {
            LocalState written = JSON.readValue(Files.readAllBytes(file), LocalState.class);
            return Optional.of(written.withoutForeignProcesses(node -> node.worksIn(nodeDirectory(node.id()))));
        } catch (IOException e) {
            throw CommandFailure.ioError(
                    "cannot read " + file + ": " + reasonOf(e),
                    "check that this directory was created by varve local up");
        }
    }

    void save(LocalState state) {
        try {
            WholeFile.write(
                    root.resolve("local.json"),
                    JSON.writerWithDefaultPrettyPrinter().writeValueAsString(state));
        } catch (IOException e) {
            throw CommandFailure.ioError(
                    "cannot write to " + root + ": " + reasonOf(e), "choose another directory with --dir");
        }
    }

    synchronized void create(int id) {
        if (discarded) {
            throw CommandFailure.ioError("the cluster in " + root + " was deleted", "");
        }
        try {
            Files.createDirectories(nodeDirectory(id));
            Files.createDirectories(remoteStore());
        } catch (IOException e) {
            throw CommandFailure.ioError(
                    "cannot create the directory " + nodeDirectory(id) + ": " + reasonOf(e),
                    "choose another directory with --dir");
        }
    }

    boolean isFormatted(int id) {
        return Files.exists(data(id).resolve("meta.properties"));
    }

    /** Locks the directory until the channel is closed. Fails immediately if another command holds the lock. */
    FileChannel lock() {
        try {
            FileChannel channel =
                    FileChannel.open(root.resolve(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            FileLock lock = channel.tryLock();
            if (lock == null) {
                channel.close();
                throw new CommandFailure(
                        ExitStatus.CONFLICT,
                        "DIRECTORY_IN_USE",
                        "another varve local command is running in " + root,
                        "wait for it to finish");
            }
            return channel;
        } catch (IOException e) {
            throw CommandFailure.ioError(
                    "cannot lock " + root + ": " + reasonOf(e), "choose another directory with --dir");
        }
    }

    /** Deletes only the local cluster's files, and then the directory if it is empty. */
    void wipe() {
        try {
            for (LocalNode node : nodes()) {
                deleteTree(nodeDirectory(node.id()));
            }
            deleteTree(root.resolve("login"));
            deleteTree(remoteStore());
            Files.deleteIfExists(root.resolve("local.json"));
            Files.deleteIfExists(root.resolve(".lock"));
            try (Stream<Path> left = Files.list(root)) {
                if (left.findAny().isEmpty()) {
                    Files.delete(root);
                }
            }
        } catch (IOException e) {
            throw CommandFailure.ioError("cannot delete " + root + ": " + reasonOf(e), "");
        }
    }

    /** Deletes the directory with everything in it. A thread that is still starting nodes cannot create it again. */
    synchronized void discard() {
        discarded = true;
        try {
            deleteTree(root);
        } catch (IOException e) {
            throw CommandFailure.ioError("cannot delete " + root + ": " + reasonOf(e), "delete the directory yourself");
        }
    }

    /** Returns the total size of the nodes' directories and the remote store. */
    long sizeBytes() {
        return sizeBytes(remoteStore().toFile())
                + nodes().stream()
                        .mapToLong(node -> sizeBytes(nodeDirectory(node.id()).toFile()))
                        .sum();
    }

    /** Counts a file that a running node has just deleted as empty, whereas {@link Files#walk} would fail. */
    private static long sizeBytes(File file) {
        File[] children = Files.isSymbolicLink(file.toPath()) ? null : file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(LocalDirectory::sizeBytes).sum();
    }

    /** Makes further passes if files appear or disappear during one. */
    private static void deleteTree(Path tree) throws IOException {
        for (int pass = 1; !Files.notExists(tree); pass++) {
            try {
                deleteOnce(tree);
            } catch (NoSuchFileException | DirectoryNotEmptyException e) {
                if (pass >= DELETE_PASSES) {
                    throw e;
                }
            }
        }
    }

    private static void deleteOnce(Path tree) throws IOException {
        try (Stream<Path> all = Files.walk(tree)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static String reasonOf(IOException e) {
        return e.getClass().getSimpleName().replaceAll("Exception$", "") + ": " + e.getMessage();
    }
}
