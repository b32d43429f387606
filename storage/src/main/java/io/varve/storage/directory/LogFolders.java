// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.Donation;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.segment.repair.SetAsideLog;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the directories under {@code logs}. A live log is named {@code ID}, and a log that is being deleted {@code ID.deleted}. A log
 * that was moved aside is named {@code ID.MILLIS.stray} if the metadata does not list it, and {@code ID.MILLIS.damaged} if an empty log has
 * replaced it.
 *
 * <p><i>Thread-safe.</i>
 */
final class LogFolders {
    private static final Logger LOG = LoggerFactory.getLogger(LogFolders.class);
    private static final String DELETED = ".deleted";
    private static final String STRAY = ".stray";
    private static final String DAMAGED = ".damaged";

    private final FileStore files;
    private final Path logs;
    private final InstantSource clock;

    LogFolders(FileStore files, Path logs, InstantSource clock) {
        this.files = files;
        this.logs = logs;
        this.clock = clock;
    }

    /**
     * Finishes the deletions that a crash interrupted, and returns the logs that have a directory but no catalogue entry. Such an entry was
     * lost, because it is written before the directory is created.
     */
    List<LogId> reconcile(Catalogue catalogue) throws IOException {
        if (!files.isDirectory(logs)) {
            throw new LogException(Kind.FOREIGN, logs + " is not a directory");
        }
        Set<LogId> known = Set.copyOf(catalogue.ids());
        List<LogId> adopted = new ArrayList<>();
        for (String name : files.list(logs)) {
            if (name.endsWith(DELETED)) {
                deleteFolder(logs.resolve(name));
                continue;
            }
            Optional<LogId> id = parse(name);
            if (id.isEmpty()) {
                continue;
            }
            if (!files.isDirectory(logs.resolve(name))) {
                throw new LogException(Kind.FOREIGN, logs.resolve(name) + " is not a directory");
            }
            if (catalogue.wasRemoved(id.get())) {
                delete(id.get());
            } else if (!known.contains(id.get())) {
                LOG.warn("log {}: missing from the catalogue; adding it again", id.get());
                adopted.add(id.get());
            }
        }
        return adopted;
    }

    private static Optional<LogId> parse(String name) {
        try {
            return Optional.of(LogId.parse(name));
        } catch (IllegalArgumentException notALog) {
            return Optional.empty();
        }
    }

    void delete(LogId id) throws IOException {
        deleteFolder(logs.resolve(id + DELETED)); // left by an interrupted deletion
        if (files.exists(logs.resolve(id + DELETED))) { // It cannot be deleted.
            files.rename(logs.resolve(id + DELETED), logs.resolve(unusedName(id, DELETED)));
        }
        renameLog(id, id + DELETED);
        deleteFolder(logs.resolve(id + DELETED));
    }

    void setAside(LogId id) throws IOException {
        renameLog(id, unusedName(id, STRAY));
    }

    void setAsideDamaged(LogId id) throws IOException {
        renameLog(id, unusedName(id, DAMAGED));
    }

    /** The current time may be in use, because the clock can move backwards. */
    private String unusedName(LogId id, String suffix) throws IOException {
        long millis = clock.millis();
        while (files.exists(logs.resolve(id + "." + millis + suffix))) {
            millis++;
        }
        return id + "." + millis + suffix;
    }

    private void renameLog(LogId id, String name) throws IOException {
        if (files.exists(logs.resolve(id.toString()))) {
            files.rename(logs.resolve(id.toString()), logs.resolve(name));
            files.forceDirectory(logs);
        }
    }

    boolean deleteOldestStray(long beforeMillis) throws LogException {
        try {
            for (MovedLog each : setAside(STRAY)) {
                if (each.millis < beforeMillis) {
                    deleteFolder(logs.resolve(each.name));
                    if (!files.exists(logs.resolve(each.name))) {
                        LOG.info("deleted {}, a log that the cluster metadata does not know", logs.resolve(each.name));
                        return true;
                    }
                }
            }
            return false;
        } catch (IOException e) {
            throw LogException.of(logs + ": deleting logs that were moved aside", e);
        }
    }

    /** Returns the directories of the replaced copies of each log, newest first. */
    Map<LogId, List<Path>> replaced() throws LogException {
        Map<LogId, List<Path>> all = new TreeMap<>();
        try {
            for (MovedLog each : setAside(DAMAGED)) {
                parse(each.name.substring(0, each.name.indexOf('.')))
                        .ifPresent(id -> all.computeIfAbsent(id, key -> new ArrayList<>())
                                .add(0, logs.resolve(each.name)));
            }
        } catch (IOException e) {
            throw LogException.of(logs + ": listing replaced logs", e);
        }
        return all;
    }

    Optional<Donation> donateReplaced(LogId id, long offset, long endOffset, int leaderEpoch, int maxBytes)
            throws LogException {
        List<SetAsideLog> copies = new ArrayList<>(SetAsideLog.keptIn(files, logs.resolve(id.toString())));
        for (Path folder : replaced().getOrDefault(id, List.of())) {
            copies.add(SetAsideLog.segmentsIn(files, folder));
            copies.addAll(SetAsideLog.keptIn(files, folder));
        }
        LogException failure = null;
        for (SetAsideLog copy : copies) {
            try {
                Optional<Donation> found = copy.donate(offset, endOffset, leaderEpoch, maxBytes);
                if (found.isPresent()) {
                    return found;
                }
            } catch (IOException e) { // Another copy may still have the batch.
                failure = LogException.of(copy.directory() + ": reading offset " + offset, e);
            }
        }
        if (failure != null) {
            throw failure;
        }
        return Optional.empty();
    }

    /** Renames each copy first: without its file {@code compaction}, a half-deleted one would pass for uncompacted (H11). */
    void deleteReplaced(LogId id) throws LogException {
        for (Path folder : replaced().getOrDefault(id, List.of())) {
            Path doomed = folder.resolveSibling(folder.getFileName() + DELETED);
            try {
                files.rename(folder, doomed);
                files.forceDirectory(logs);
                deleteFolder(doomed);
            } catch (IOException e) {
                throw LogException.of(folder + ": deleting", e);
            }
        }
    }

    private record MovedLog(String name, long millis) {}

    /** Returns the logs that were moved aside with this suffix, oldest first. */
    private List<MovedLog> setAside(String suffix) throws IOException {
        List<MovedLog> aside = new ArrayList<>();
        for (String name : files.list(logs)) {
            int dot = name.indexOf('.');
            if (dot >= 0 && name.endsWith(suffix)) {
                aside.add(new MovedLog(name, millis(name, dot, suffix)));
            }
        }
        aside.sort(Comparator.comparingLong(MovedLog::millis).thenComparing(MovedLog::name));
        return aside;
    }

    private static long millis(String name, int dot, String suffix) {
        String digits = name.substring(dot + 1, Math.max(dot + 1, name.length() - suffix.length()));
        return digits.matches("[0-9]{1,18}") ? Long.parseLong(digits) : Long.MAX_VALUE;
    }

    private void deleteFolder(Path folder) throws IOException {
        if (!files.exists(folder)) {
            return;
        }
        try {
            for (String name : files.list(folder)) {
                files.delete(folder.resolve(name));
            }
            files.delete(folder);
        } catch (FileSystemException e) { // No log uses it any more, so it must not stop the others.
            TolerantFile.requireFaultOfFile(e);
            LOG.warn("could not delete {}: {}; delete it by hand to free its space", folder, e.toString());
        }
    }
}
