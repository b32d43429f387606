// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WholeFileTest {
    @TempDir
    Path directory;

    @Test
    void shouldKeepThePermissionsAndTheLinksOfAFile() throws IOException {
        Path file = Files.writeString(directory.resolve("node.yaml"), "a longer text");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

        WholeFile.write(Files.createSymbolicLink(directory.resolve("link"), file), "new");

        assertThat(file).hasContent("new");
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void shouldKeepTheContentWhenTheWriteFails() throws IOException {
        Path file = Files.writeString(directory.resolve("node.yaml"), "old");
        Files.createDirectories(directory.resolve("node.yaml.tmp/in the way"));

        assertThatThrownBy(() -> WholeFile.write(file, "new")).isInstanceOf(IOException.class);

        assertThat(file).hasContent("old");
    }
}
