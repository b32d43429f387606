// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import java.nio.ByteBuffer;
import java.util.Set;

/** What a {@link GroupCore} asks of the world. What comes of it is told the core later, never within the call. */
public interface GroupPort {
    /** Read the log from its start to this offset: {@link GroupCore#loaded}, or {@link GroupCore#lost}. */
    void load(int epoch, long endOffset);

    /** Nobody knows what became of the last batch: {@link GroupCore#lead} once more, if this node still leads. */
    void loadAgain(int epoch);

    /** Append this batch: {@link GroupCore#appended}, {@link GroupCore#refused}, or {@link GroupCore#lost}. */
    void append(int epoch, ByteBuffer batch);

    /** Members of these groups may have something new to hear. */
    void changed(Set<String> groups);

    /** Something threw that never should. The core goes on as far as it can. */
    void failed(String doing, Throwable cause);
}
