// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RelocationTest {
    @TempDir
    private Path temporary = Path.of("");

    @Test
    void shouldUpdatePathsWhenTheDirectoryWasMoved() throws IOException {
        LocalDirectory before = createCluster("a b");
        Files.writeString(
                before.config(2), "raft.directory: " + before.root() + "/raft-2\n# not/" + before.root() + "/x\n");
        LocalState state = before.state().orElseThrow();
        LocalDirectory after = new LocalDirectory(Files.move(before.root(), temporary.resolve("c")));

        Optional<Path> former = Relocation.formerPath(after, state);
        Relocation.adopt(after, state, former.orElseThrow());

        assertThat(former).contains(before.root());
        assertThat(Files.readString(after.config(1)))
                .contains("storage.directories: [\"" + after.data(1) + "\"]")
                .doesNotContain(before.root().toString());
        assertThat(Files.readString(after.config(2)))
                .isEqualTo("raft.directory: " + after.root() + "/raft-2\n# not/" + before.root() + "/x\n");
        assertThat(Relocation.formerPath(after, state.in(after.root()))).isEmpty();
    }

    @Test
    void shouldSeeInADirectoryOfAnEarlierVersionThatItWasMovedOrCopied() throws IOException {
        LocalDirectory original = createCluster("a");
        LocalState unplaced = LocalState.of("id", 2, 9000);
        assertThat(Relocation.formerPath(original, unplaced)).isEmpty();
        LocalDirectory copy = createCluster("b");
        Files.copy(original.config(1), copy.config(1), StandardCopyOption.REPLACE_EXISTING);

        assertThat(Relocation.formerPath(copy, unplaced)).contains(original.root());
        // Without local.json, the path counts as a data directory that the user chose.
        Files.delete(original.root().resolve("local.json"));
        assertThat(Relocation.formerPath(copy, unplaced)).isEmpty();
        Files.move(original.root(), temporary.resolve("gone"));
        assertThat(Relocation.formerPath(copy, unplaced)).contains(original.root());
    }

    /** Creates a directory with two formatted nodes. */
    private LocalDirectory createCluster(String name) throws IOException {
        LocalDirectory local = new LocalDirectory(temporary.resolve(name));
        LocalState state = LocalState.of("id", 2, 9000);
        for (LocalNode node : state.nodes()) {
            Files.createDirectories(local.data(node.id()));
            Files.createFile(local.data(node.id()).resolve("meta.properties"));
            Files.writeString(
                    local.config(node.id()),
                    NodeFile.text(node, local.data(node.id()), state.voters(), true, Set.of()));
        }
        local.save(state.in(local.root()));
        return local;
    }
}
