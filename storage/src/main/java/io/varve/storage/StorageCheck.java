// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.varve.storage.directory.DirectoryCheck;
import io.varve.storage.file.FileStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads a whole storage directory, or one log in it, and reports its problems. It changes nothing and takes no lock, so on a running node a
 * write in progress may look torn.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class StorageCheck {
    private final List<Finding> findings = new ArrayList<>();
    private long fileCount;
    private long bytes;
    private long batches;

    /** The severity of a finding. */
    public enum Severity {
        /** An expected state that is worth knowing, such as a torn write after a crash or a log that was moved aside. */
        NOTE,
        /** Damage that the node repairs by itself, without another replica. */
        REBUILT,
        /** Damage that only another replica or an operator can repair. */
        DAMAGED
    }

    /**
     * One problem.
     *
     * @param position the byte position in the file, or -1 if the problem concerns the whole file
     * @param offset the offset of the first affected record, or -1 if it is unknown
     */
    public record Finding(Path file, Severity severity, long position, long offset, String problem, String remedy) {}

    /** Checks a storage directory (see {@link DataDirectory}), or the directory of one log under its {@code logs}. */
    public static StorageCheck of(FileStore files, Path path) throws LogException {
        StorageCheck check = new StorageCheck();
        DirectoryCheck.check(files, path, check);
        return check;
    }

    public void found(Finding finding) {
        findings.add(finding);
    }

    /** Counts a file that was read. */
    public void read(long fileBytes, long fileBatches) {
        fileCount++;
        bytes += fileBytes;
        batches += fileBatches;
    }

    public List<Finding> findings() {
        return findings;
    }

    /** Returns the number of findings that are more severe than a note. */
    public long problems() {
        return findings.stream()
                .filter(finding -> finding.severity() != Severity.NOTE)
                .count();
    }

    public long fileCount() {
        return fileCount;
    }

    public long bytes() {
        return bytes;
    }

    public long batches() {
        return batches;
    }
}
