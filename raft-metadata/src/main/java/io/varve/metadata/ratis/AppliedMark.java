// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Up to where this voter has applied its log, noted now and then. What it applied it had flushed, so a log that is
 * damaged below was damaged later, and not torn by a power loss. Nothing else in the directory says that: the commit
 * index in the log is the leader's.
 */
final class AppliedMark {
    private static final Logger LOG = LoggerFactory.getLogger(AppliedMark.class);
    static final String NAME = "applied";
    private static final String INDEX = "index";
    private static final long NONE = -1;

    private final Path group;
    private long noted;

    /** @param group the directory of the Raft group, so that the mark goes with the log */
    AppliedMark(Path group) throws IOException {
        this.group = group;
        this.noted = read(group);
    }

    /** The last entry that is known to have been applied; -1 for none, also when the note itself is damaged. */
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

    /** Durable when it returns. */
    void note(long index) throws IOException {
        if (index > noted) {
            RaftFiles.write(group, NAME, Map.of(INDEX, Long.toString(index)));
            noted = index;
        }
    }
}
