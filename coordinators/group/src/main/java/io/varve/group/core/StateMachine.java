// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The state that the records of one partition of the internal topic make. Operations on it give a {@link Step} and change nothing: only records do, so that
 * another node comes to the same state. It keeps snapshots, by the offset of the next record.
 */
public interface StateMachine {
    /** A record from the log, in the order of offsets; before {@link #begin}. */
    void load(long offset, @Nullable ByteBuffer key, @Nullable ByteBuffer value);

    /** All records that there are were loaded: sessions begin anew. */
    void begin(TopicsView topics);

    /** A record of a step, which is not committed yet. */
    void replay(long offset, Entry entry);

    void snapshot(long offset);

    /** As it was at that snapshot, which stays; later ones are gone. */
    void revertTo(long offset);

    /** Snapshots before that offset are not needed any more. */
    void forgetBefore(long offset);

    /** The topics of the cluster changed. */
    void topicsChanged(TopicsChange change);

    /** Takes away the positions in topics that are not there any more, or anew under the same name. */
    Step<Done> forgetPositions(TopicsView topics);

    /** It will not be asked again. */
    void end();
}
