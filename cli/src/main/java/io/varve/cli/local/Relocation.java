// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Updates the paths in the nodes' configuration files after a local cluster's directory has been moved or copied. Stateless. */
final class Relocation {
    private static final Pattern DATA =
            Pattern.compile("^storage\\.directories: \\[\"(.*)/node-1/data\"]$", Pattern.MULTILINE);

    private Relocation() {}

    /** Returns the directory's previous path, or empty if it has not changed. */
    static Optional<Path> formerPath(LocalDirectory local, LocalState state) throws IOException {
        Optional<Path> former =
                state.directory() == null ? pathInConfiguration(local) : Optional.of(Path.of(state.directory()));
        return former.filter(path -> !isSame(path, local.root()));
    }

    /**
     * Reads the previous path from node.yaml, the only file in which earlier versions recorded it. A path that has data but no local.json is ignored,
     * because the user has deliberately put the data there.
     */
    private static Optional<Path> pathInConfiguration(LocalDirectory local) throws IOException {
        if (!local.isFormatted(1) || !Files.exists(local.config(1))) {
            return Optional.empty();
        }
        Matcher written = DATA.matcher(Files.readString(local.config(1)));
        return written.find()
                ? Optional.of(Path.of(NodeFile.unquoted(written.group(1))))
                        .filter(path -> Files.notExists(path.resolve("node-1/data"))
                                || Files.exists(path.resolve("local.json")))
                : Optional.empty();
    }

    private static boolean isSame(Path path, Path root) {
        try {
            return path.equals(root) || Files.isSameFile(path, root);
        } catch (IOException e) {
            return false; // The previous directory no longer exists.
        }
    }

    /** Rewrites the configured paths to this directory. Fails if a node is running, because it would keep using the old paths. */
    static void adopt(LocalDirectory local, LocalState state, Path former) throws IOException {
        if (state.dead().size() < state.nodes().size()) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "DIRECTORY_IN_USE",
                    local.root() + " was moved from " + former
                            + " while nodes were running, and they still use the old path",
                    "stop them first: varve local down --dir " + local.root());
        }
        Pattern path = Pattern.compile("(?<=^|[\\s\"'\\[,])" + Pattern.quote(NodeFile.escaped(former + "/")));
        for (LocalNode node : state.nodes()) {
            Path config = local.config(node.id());
            if (Files.exists(config)) {
                String text = Files.readString(config);
                WholeFile.write(
                        config,
                        path.matcher(text).replaceAll(Matcher.quoteReplacement(NodeFile.escaped(local.root() + "/"))));
            }
        }
    }
}
