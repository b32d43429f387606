// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A local cluster whose directory was moved or copied: its nodes' configurations name the place where it was, which is gone,
 * or belongs to the original. Stateless.
 */
final class Relocation {
    private static final Pattern DATA =
            Pattern.compile("^storage\\.directories: \\[\"(.*)/node-1/data\"]$", Pattern.MULTILINE);

    private Relocation() {}

    /** Where the directory was before, if that is somewhere else. */
    static Optional<Path> formerPlace(LocalDirectory local, LocalState state) throws IOException {
        Optional<Path> former =
                state.directory() == null ? placeInConfiguration(local) : Optional.of(Path.of(state.directory()));
        return former.filter(place -> !isSame(place, local.root()));
    }

    /**
     * Earlier versions wrote down the place in the configurations only. There, somebody may also have named another disk,
     * which has the data, but is no local cluster.
     */
    private static Optional<Path> placeInConfiguration(LocalDirectory local) throws IOException {
        if (!local.isFormatted(1) || !Files.exists(local.config(1))) {
            return Optional.empty();
        }
        Matcher written = DATA.matcher(Files.readString(local.config(1)));
        return written.find()
                ? Optional.of(Path.of(NodeFile.unquoted(written.group(1))))
                        .filter(place -> Files.notExists(place.resolve("node-1/data"))
                                || Files.exists(place.resolve("local.json")))
                : Optional.empty();
    }

    private static boolean isSame(Path place, Path root) {
        try {
            return place.equals(root) || Files.isSameFile(place, root);
        } catch (IOException e) {
            return false; // it is gone
        }
    }

    /** Makes the nodes use what is in this directory; a node that runs would go on with the paths that it knows. */
    static void adopt(LocalDirectory local, LocalState state, Path former) throws IOException {
        if (state.dead().size() < state.nodes().size()) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "DIRECTORY_IN_USE",
                    local.root() + " was moved from " + former
                            + " while nodes were running, and they still use the old path",
                    "stop them first: varve local down --dir " + local.root());
        }
        Pattern place = Pattern.compile("(?<=^|[\\s\"'\\[,])" + Pattern.quote(NodeFile.escaped(former + "/")));
        for (LocalNode node : state.nodes()) {
            Path config = local.config(node.id());
            if (Files.exists(config)) {
                String text = Files.readString(config);
                Files.writeString(
                        config,
                        place.matcher(text).replaceAll(Matcher.quoteReplacement(NodeFile.escaped(local.root() + "/"))));
            }
        }
    }
}
