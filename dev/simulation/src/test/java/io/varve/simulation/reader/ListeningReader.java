// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import io.varve.client.internal.position.Commit;
import io.varve.client.internal.position.PartitionPosition;
import java.util.List;

/** A listener, whose calls end while it polls: in any order, unless the run must repeat no record. */
final class ListeningReader extends SimReader {
    private static final int IN_FLIGHT_MAX = 20;

    ListeningReader(ReaderRun run) {
        super(run);
    }

    @Override
    boolean work() {
        for (int i = run.random.nextInt(6); i > 0 && !calls.isEmpty(); i--) {
            finish(calls.remove(run.isGentle ? 0 : run.random.nextInt(calls.size())));
        }
        commitSometimes();
        return calls.size() < IN_FLIGHT_MAX;
    }

    private void finish(Call call) {
        run.ledger.processed(call.id());
        call.progress().finish(call.index());
    }

    /** The calls that have started end after the partition is removed, and the others are dropped. */
    @Override
    void revoke(List<PartitionPosition> partitions, Runnable remove, Runnable release) {
        String member = membership.core.memberId();
        List<Call> running = calls.stream()
                .filter(call -> partitions.contains(call.partition()))
                .limit(run.random.nextInt(4))
                .toList();
        calls.removeIf(call -> partitions.contains(call.partition()));
        remove.run();
        run.after(run.random.between(0, 300) * ReaderRun.MILLI, () -> {
            if (!membership.isDead) {
                running.forEach(this::finish);
                membership.commit(member, Commit.ofProgress(partitions), unused -> release.run());
            }
        });
    }
}
