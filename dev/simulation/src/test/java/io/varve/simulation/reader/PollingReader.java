// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import io.varve.client.internal.position.Commit;
import io.varve.client.internal.position.PartitionPosition;
import java.util.List;

/** A loop over {@code poll} with automatic commits, which may close between any two records. */
final class PollingReader extends SimReader {
    PollingReader(ReaderRun run) {
        super(run);
    }

    @Override
    boolean work() {
        for (int i = run.random.nextInt(12); i > 0 && !calls.isEmpty(); i--) {
            Call call = calls.remove(0);
            run.ledger.processed(call.id());
            call.progress().finishFirst(call.index() + 1);
        }
        if (calls.isEmpty()) {
            core.finishAll();
            commitSometimes();
        }
        return calls.isEmpty();
    }

    @Override
    void revoke(List<PartitionPosition> partitions, Runnable remove, Runnable release) {
        membership.commit(membership.core.memberId(), Commit.ofProgress(partitions), unused -> release.run());
        remove.run();
    }
}
