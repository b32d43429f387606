// SPDX-License-Identifier: Apache-2.0
package io.varve.it.process;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Finds failed allocations in the nodes' logs. It searches each line only once, because the soak asks every ten seconds,
 * and searching 90 minutes of logs that often costs as much CPU time as all its clients use. Confined to one thread.
 */
final class FailedAllocations {
    private static final Pattern FAILURE =
            Pattern.compile("\\bOutOf(Direct)?MemoryError|Cannot reserve \\d+ bytes|has run out of direct memory");

    private final Map<Path, Long> searchedBytes = new HashMap<>();
    private final Map<Path, List<String>> found = new HashMap<>();

    /** Returns all complete lines of a growing log, of any level, that report a failed allocation. */
    List<String> in(Path log) throws IOException {
        String added;
        try (InputStream bytes = Files.newInputStream(log)) {
            bytes.skipNBytes(searchedBytes.getOrDefault(log, 0L));
            added = new String(bytes.readAllBytes(), StandardCharsets.ISO_8859_1); // One character is one byte.
        }
        String complete = added.substring(0, added.lastIndexOf('\n') + 1);
        searchedBytes.merge(log, (long) complete.length(), Long::sum);
        List<String> lines = found.computeIfAbsent(log, path -> new ArrayList<>());
        complete.lines().filter(FAILURE.asPredicate()).forEach(lines::add);
        return List.copyOf(lines);
    }
}
