// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically stores this voter's applied index. Applied entries were flushed, so damage up to that index is corruption and not a torn write. No
 * other file shows this, because the commit index in the log is the leader's.
 */
final class AppliedMark {
    private static final Logger LOG = LoggerFactory.getLogger(AppliedMark.class);
    static final String NAME = "applied";
    private static final String INDEX = "index";
    private static final long NONE = -1;

    private final Path group;
    private long noted;

    /** @param group the directory of the Raft group, so that the mark is moved or deleted with the log */
    AppliedMark(Path group) throws IOException {
        this.group = group;
        this.noted = read(group);
    }

    /** Returns the stored index, or -1 if the file is missing or damaged. */
    static long read(Path group) throws IOException {
        try {
            return RaftFiles.read(group, NAME)
                    .map(values -> Long.parseLong(values.getOrDefault(INDEX, "")))
                    .orElse(NONE);
        } catch (RaftStartException | NumberFormatException e) {
            LOG.warn("{} cannot be read and is ignored: {}", group.resolve(NAME), e.getMessage());
            return NONE;
        }
    }

    /** Durably stores the index if it has advanced. */
    void note(long index) throws IOException {
        if (index > noted) {
            RaftFiles.write(group, NAME, Map.of(INDEX, Long.toString(index)));
            noted = index;
        }
    }
}
