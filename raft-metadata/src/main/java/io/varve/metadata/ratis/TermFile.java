// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Guards {@code raft-meta}, in which Ratis stores the term and the vote without a checksum. <i>Confined to one thread.</i>
 *
 * <p>Damage that raises the term or changes the vote to an unknown name only makes the voter refuse votes. A lower term would let it vote twice,
 * so an empty file {@code term-N} repeats the term. Its name becomes durable with the directory, and so costs an election no further flush.
 */
final class TermFile {
    static final String NAME = "raft-meta";
    private static final Logger LOG = LoggerFactory.getLogger(TermFile.class);
    private static final String MARK = "term-";
    private static final String TERM = "term=";
    private static final Pattern VALUES = Pattern.compile("term=\\d{1,18} votedFor=(\\d+_\\p{XDigit}{8})?");

    /** More elections than a voter can have taken part in without storing a term: they take 300 ms each, so this is over three days of them. */
    private static final long UNSTORED_TERMS_MAX = 1_000_000;

    private final Path current;
    private @Nullable Long marked;

    /** @param current the directory of the log */
    TermFile(Path current) {
        this.current = current;
    }

    /**
     * Returns the stored term, or empty if there is no file.
     *
     * @throws RaftStartException if the file is malformed
     */
    OptionalLong term() throws IOException {
        Path file = current.resolve(NAME);
        if (!Files.exists(file)) {
            return OptionalLong.empty();
        }
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        List<String> lines =
                text.lines().filter(line -> !line.startsWith("#")).sorted().toList();
        if (!text.endsWith("\n") || !VALUES.matcher(String.join(" ", lines)).matches()) {
            throw RaftFiles.damaged(file, "it does not consist of a term and a vote");
        }
        return OptionalLong.of(Long.parseLong(lines.get(0).substring(TERM.length())));
    }

    /** Returns the highest term in which this voter is known to have voted or acknowledged an entry, or 0. */
    long marked() throws IOException {
        if (marked == null) {
            try (var files = Files.list(current)) {
                marked = files.map(file -> file.getFileName().toString())
                        .filter(name -> name.matches(MARK + "\\d{1,18}"))
                        .mapToLong(name -> Long.parseLong(name.substring(MARK.length())))
                        .max()
                        .orElse(0);
            }
        }
        return marked;
    }

    /** Repeats the stored term in the name of the mark. The caller flushes the directory. */
    void mark() throws IOException {
        long term;
        try {
            term = term().orElse(0);
        } catch (RaftStartException damaged) {
            return; // Ratis has the term in memory, and rewrites the file in the next one.
        }
        if (term > marked()) {
            Path old = current.resolve(MARK + marked());
            if (Files.exists(old)) {
                Files.move(old, current.resolve(MARK + term));
            } else {
                Files.createFile(current.resolve(MARK + term));
            }
            marked = term;
        }
    }

    /** If the stored term is lower, raises it with a vote for the voter itself, so that it cannot vote again in a term in which it may have voted. */
    void raiseTo(long term, String voterName) throws IOException {
        long stored = term().orElse(0);
        if (stored < term) {
            LOG.info("raising the term in {} from {} to {}", current.resolve(NAME), stored, term);
            write(term, voterName);
        }
    }

    /**
     * Replaces a file that a full disk has emptied. The lost term can exceed the mark and the log's, because a candidate's vote for itself changes
     * neither. Skipping terms is always safe, so the voter continues in one that it cannot have reached.
     */
    void replaceEmptied(long logTerm, String voterName) throws IOException {
        long term = Math.max(marked(), logTerm) + UNSTORED_TERMS_MAX;
        LOG.warn("{} is empty after a failed write; this voter continues in term {}", current.resolve(NAME), term);
        write(term, voterName);
    }

    private void write(long term, String voterName) throws IOException {
        RaftFiles.replace(current, NAME, TERM + term + "\nvotedFor=" + voterName + "\n");
    }
}
