// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.record.BatchCodec;
import io.varve.record.CodecMissingException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the native code of all codecs when the node starts. A node without a codec still stores and serves its batches, but cannot check,
 * compact or decode their records. It therefore starts, and reports the missing codec. <i>Thread-safe.</i>
 */
public record CodecCheck(NodeHealth health) implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(CodecCheck.class);
    private static final String COMPONENT = "codecs";

    /** The names have a random part, so an installed library does not match. */
    private static final Pattern UNPACKED_LIBRARY =
            Pattern.compile("/(snappy-[^/\\s]+-[0-9a-f-]{36}-libsnappyjava|liblz4-java-\\d+)\\.so$", Pattern.MULTILINE);

    @Override
    public void run() {
        List<CodecMissingException> missing = Stream.of(BatchCodec.values())
                .map(BatchCodec::whyMissing)
                .flatMap(Optional::stream)
                .toList();
        if (!missing.isEmpty()) {
            String names = missing.stream().map(e -> e.codec().lowerCaseName()).collect(Collectors.joining(" and "));
            String message = ("this node cannot decompress %s batches, so it can neither compact them nor read their"
                            + " individual records: %s")
                    .formatted(names, missing.get(0).getMessage());
            LOG.error("{}", message);
            health.warn(COMPONENT, HealthReason.UNSUPPORTED_COMPRESSION_TYPE, message);
        }
        deleteUnpackedLibraries();
    }

    /**
     * Deletes the files that snappy and lz4 have unpacked for this process, which keeps its mappings of them. Both rely on
     * {@code deleteOnExit}, but a node halts or is killed, so every start would leave another copy. This works only on Linux.
     */
    private static void deleteUnpackedLibraries() {
        try {
            String mappings = Files.readString(Path.of("/proc/self/maps"), StandardCharsets.ISO_8859_1);
            Matcher library = UNPACKED_LIBRARY.matcher(mappings);
            while (library.find()) {
                Files.deleteIfExists(Path.of(System.getProperty("java.io.tmpdir"), library.group(1) + ".so"));
            }
        } catch (IOException e) {
            LOG.debug("the unpacked compression libraries remain in the temporary directory: {}", e.toString());
        }
    }
}
