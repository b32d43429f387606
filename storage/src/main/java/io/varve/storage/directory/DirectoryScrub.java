// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.DirectoryIdentity;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Verifies the files that all logs share, and rewrites the damaged ones. <i>Confined to one call.</i> */
final class DirectoryScrub {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryScrub.class);

    private final FileStore files;
    private final Path path;
    private final DirectoryIdentity identity;
    private final List<String> damaged = new ArrayList<>();

    /** Verifies a file under its owner's lock, and rewrites it if it is damaged. */
    interface FileCheck {
        boolean isIntact() throws IOException;
    }

    DirectoryScrub(FileStore files, Path path, DirectoryIdentity identity) {
        this.files = files;
        this.path = path;
        this.identity = identity;
    }

    /** Returns the names of the files that were damaged and have been rewritten. */
    List<String> run(Catalogue catalogue, EpochFile epochs, FileCheck checkpoints) throws IOException {
        report("catalogue", catalogue.scrub());
        report("epochs", epochs.scrub());
        report(MetaFile.NAME, MetaFile.scrub(files, path, identity));
        report("checkpoints", checkpoints.isIntact());
        return damaged;
    }

    private void report(String name, boolean intact) {
        if (!intact) {
            LOG.warn("{} was damaged and has been rewritten", path.resolve(name));
            damaged.add(name);
        }
    }
}
