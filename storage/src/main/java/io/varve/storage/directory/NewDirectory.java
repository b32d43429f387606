// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.DirectoryIdentity;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/** The operations on a storage directory that is not open: formatting it, and reading its identity and its number of logs. */
public final class NewDirectory {
    /** The names that the file system, the operator's certificates and source files, or an interrupted format may have left in a new directory. */
    private static final Set<String> TOLERATED =
            Set.of("lost+found", "tls", "mirror-sources", "raft", "catalogue", "epochs", "logs");

    private NewDirectory() {}

    public static void format(FileStore files, Path path, DirectoryIdentity identity) throws LogException {
        try {
            files.createDirectories(path);
            for (String name : files.list(path)) {
                if (!TOLERATED.contains(name) && !name.endsWith(".tmp")) {
                    throw new LogException(
                            Kind.FOREIGN, path + " is not empty: it contains " + name + "; nothing was changed");
                }
            }
            files.createDirectories(path.resolve("logs"));
            Catalogue.create(files, path.resolve("catalogue"));
            EpochFile.create(files, path.resolve("epochs"));
            MetaFile.write(files, path, identity); // last, because it marks the directory as formatted
            Path parent = path.getParent();
            if (parent != null) {
                files.forceDirectory(parent);
            }
        } catch (IOException e) {
            throw LogException.of(path + ": formatting", e);
        }
    }

    /** See {@link io.varve.storage.DataDirectory#identify}. */
    public static DirectoryIdentity identify(FileStore files, Path path) throws LogException {
        return MetaFile.read(files, path);
    }

    /** Returns the number of logs in the catalogue, or 0 if it cannot be read, which opening the directory reports. */
    public static int countLogs(FileStore files, Path path) {
        try (Catalogue catalogue = Catalogue.inspect(files, path.resolve("catalogue"))) {
            return catalogue.ids().size();
        } catch (IOException e) {
            return 0;
        }
    }
}
