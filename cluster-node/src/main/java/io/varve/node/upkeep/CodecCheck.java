// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.node.health.NodeHealth;
import io.varve.record.BatchCodec;
import io.varve.record.CodecMissingException;
import java.util.List;
import java.util.Optional;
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
    private static final String REASON = "UNSUPPORTED_COMPRESSION_TYPE";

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
            health.warn(COMPONENT, REASON, message);
        }
    }
}
