// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The directory that contains the journal's files. It names, lists and discards them. <i>Immutable.</i> */
final class JournalFolder {
    private static final String SUFFIX = ".journal";
    private static final String KEPT = "journal.damaged";

    private final FileStore files;
    private final Path directory;

    JournalFolder(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    Path path() {
        return directory;
    }

    long freeBytes() throws IOException {
        return files.freeBytes(directory);
    }

    List<Path> paths() throws IOException {
        List<Path> paths = new ArrayList<>();
        if (files.exists(directory)) {
            for (String name : files.list(directory)) {
                if (name.endsWith(SUFFIX)) {
                    paths.add(directory.resolve(name));
                }
            }
        }
        return paths;
    }

    /** Durably creates an empty journal file. The first one, number 0, also creates the directory. */
    JournalFile create(int number) throws IOException {
        files.createDirectories(directory);
        if (number == 0) {
            forceParent();
        }
        return JournalFile.create(files, directory.resolve("%02d".formatted(number) + SUFFIX));
    }

    /** Removes all files from the journal, atomically and durably. With {@code keep}, they are retained as {@code journal.damaged}. */
    void discard(boolean keep) throws IOException {
        Path aside = directory.resolveSibling(keep ? KEPT : "journal.old");
        if (files.exists(directory)) {
            delete(aside);
            files.rename(directory, aside);
            forceParent();
        }
        delete(directory.resolveSibling("journal.old"));
    }

    void deleteKept() throws IOException {
        delete(directory.resolveSibling(KEPT));
    }

    private void delete(Path folder) throws IOException {
        if (files.exists(folder)) {
            for (String name : files.list(folder)) {
                files.delete(folder.resolve(name));
            }
            files.delete(folder);
            forceParent();
        }
    }

    private void forceParent() throws IOException {
        Path parent = directory.getParent();
        if (parent != null) {
            files.forceDirectory(parent);
        }
    }
}
