// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.StorageCheck;
import io.varve.storage.StorageCheck.Finding;
import io.varve.storage.StorageCheck.Severity;
import io.varve.storage.file.FileStore;
import io.varve.storage.segment.Checkpoint;
import io.varve.storage.segment.repair.LogCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks every file of a storage directory, without changing any. <i>Confined to one thread.</i> */
public final class DirectoryCheck {
    private final FileStore files;
    private final Path path;
    private final StorageCheck check;

    private DirectoryCheck(FileStore files, Path path, StorageCheck check) {
        this.files = files;
        this.path = path;
        this.check = check;
    }

    /** See {@link StorageCheck#of}. */
    public static void check(FileStore files, Path path, StorageCheck check) throws LogException {
        try {
            if (!files.isDirectory(path)) {
                throw new LogException(Kind.NOT_FORMATTED, path + " is not a directory");
            }
            boolean whole = files.exists(path.resolve(MetaFile.NAME)) || files.isDirectory(path.resolve("logs"));
            if (whole) {
                new DirectoryCheck(files, path, check).run();
            } else {
                new LogCheck(files, path, null, null, check).run();
            }
        } catch (IOException e) {
            throw LogException.of(path + ": reading", e);
        }
    }

    private void run() throws IOException {
        try {
            MetaFile.read(files, path);
            check.read(0, 0);
        } catch (LogException e) {
            String remedy = "the node cannot start; restore the file, or treat the disk as lost and replace it";
            report(MetaFile.NAME, Severity.DAMAGED, String.valueOf(e.getMessage()), remedy);
        }
        Catalogue catalogue = Catalogue.inspect(files, path.resolve("catalogue"));
        Set<LogId> ids = new TreeSet<>(catalogue.ids());
        checkLogFolders(ids);
        // A log's directory is created after its entry is durable, so one without an entry proves that a hole is
        // damage.
        boolean interrupted =
                catalogue.hasOnlyHoles() && ids.size() == catalogue.ids().size();
        reportSharedFile(
                "catalogue",
                catalogue.damaged() && !interrupted,
                "the next start rebuilds it from the log directories");
        if (interrupted) {
            report(
                    "catalogue",
                    Severity.NOTE,
                    "the creation of logs was interrupted",
                    "the next start rewrites the file");
        }
        EpochFile epochs = EpochFile.inspect(files, path.resolve("epochs"));
        reportSharedFile("epochs", epochs.damaged(), "the next start rebuilds the leader epochs from the batches");
        reportSharedFile(
                "arrivals",
                new ArrivalsFile(files, path).isDamaged(),
                "the ages of records start again, unless their leader has them");
        @Nullable
        Map<LogId, Checkpoint> checkpoints = new Checkpoints(files, path).read().orElse(null);
        boolean missing = checkpoints == null && !catalogue.ids().isEmpty();
        reportSharedFile("checkpoints", missing, "the next start checks the last segment of every log in full");
        for (LogId id : ids) {
            Checkpoint checkpoint = checkpoints == null ? null : checkpoints.getOrDefault(id, Checkpoint.NONE);
            var chain = epochs.damaged() || epochs.chain(id).entries().isEmpty() ? null : epochs.chain(id);
            new LogCheck(files, path.resolve("logs").resolve(id.toString()), chain, checkpoint, check).run();
        }
    }

    private void reportSharedFile(String name, boolean damaged, String remedy) {
        check.read(0, 0);
        if (damaged) {
            report(name, Severity.REBUILT, "the file is damaged or missing", remedy);
        }
    }

    private void checkLogFolders(Set<LogId> ids) throws IOException {
        for (String name : files.list(path.resolve("logs"))) {
            try {
                if (ids.add(LogId.parse(name))) {
                    report(
                            "logs/" + name,
                            Severity.NOTE,
                            "the catalogue has no entry for this log",
                            "the next start adds it to the catalogue");
                }
            } catch (IllegalArgumentException notALog) {
                report(
                        "logs/" + name,
                        Severity.NOTE,
                        "this is not an active log",
                        "it was moved aside or is being deleted");
            }
        }
    }

    private void report(String name, Severity severity, String problem, String remedy) {
        check.found(new Finding(path.resolve(name), severity, -1, -1, problem, remedy));
    }
}
