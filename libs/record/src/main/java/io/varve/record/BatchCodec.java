// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** How the records of a batch are compressed. The ids are part of the format. <i>Immutable.</i> */
public enum BatchCodec {
    NONE(0),
    GZIP(1),
    SNAPPY(2),
    LZ4(3),
    ZSTD(4);

    private static final BatchCodec[] BY_ID = values();
    /** Enough for one compressed byte and the room that the codecs want for it. */
    private static final int TRIAL_BYTES = 1024;

    private final int id;

    BatchCodec(int id) {
        this.id = id;
    }

    /** The value of the attribute bits. */
    public int id() {
        return id;
    }

    /** The codec of the attribute bits, or null when there is none. */
    public static @Nullable BatchCodec byId(int id) {
        return id >= 0 && id < BY_ID.length ? BY_ID[id] : null;
    }

    /** The codec of a lower-case name as users write it: {@code none}, {@code gzip}, {@code snappy}, {@code lz4}, {@code zstd}. */
    public static Optional<BatchCodec> byName(String name) {
        for (BatchCodec codec : BY_ID) {
            if (codec.lowerCaseName().equals(name)) {
                return Optional.of(codec);
            }
        }
        return Optional.empty();
    }

    /** Why this process can neither read nor write such batches; empty if it can. The first call loads native code, which takes a moment. */
    public Optional<CodecMissingException> whyMissing() {
        try {
            Compression.compress(this, new byte[1], 0, 1, new ByteSink(TRIAL_BYTES, TRIAL_BYTES));
            return Optional.empty();
        } catch (CodecMissingException e) {
            return Optional.of(e);
        }
    }

    /** The name as users write it. */
    public String lowerCaseName() {
        return name().toLowerCase(Locale.ROOT);
    }
}
