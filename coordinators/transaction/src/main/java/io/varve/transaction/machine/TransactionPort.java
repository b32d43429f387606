// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import io.varve.proto.v1.EndCause;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import java.util.List;
import java.util.Map;

/** What a {@link TransactionMachine} does outside its log. Methods are called on the coordinator's loop, and never call the machine back within the call. */
public interface TransactionPort {
    /** The markers of one decision, from the first attempt until all are committed. */
    interface Markers {
        /** Returns the partitions that still lack their marker, each with the cause of its latest failure or an empty string. */
        Map<PartitionId, String> pending();

        /** Stops all attempts. */
        void cancel();
    }

    /** Writes a marker to each partition, however long that takes (T13), and then runs {@code onWritten}. */
    Markers writeMarkers(
            TransactionMarker marker, CoordinatorPosition position, List<PartitionId> partitions, Runnable onWritten);

    /** Requests of this id that waited for its markers may proceed. */
    void unblocked(String id);

    /** The outcome of a transaction is committed. */
    void decided(String id, boolean commit, EndCause cause);

    /** The number of open transactions has changed by this much. */
    void openCountChanged(int change);
}
