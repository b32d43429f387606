// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import io.varve.client.internal.position.Commit;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.position.Question;
import io.varve.proto.v1.CommitOffsetsRequest;
import java.util.ArrayList;
import java.util.List;

/** A transform, whose records count as processed when their transaction commits. Any transaction may be aborted. */
final class TransformingReader extends SimReader {
    private List<Long> output = new ArrayList<>();

    TransformingReader(ReaderRun run) {
        super(run);
    }

    @Override
    boolean work() {
        for (int i = run.random.nextInt(12); i > 0 && !calls.isEmpty(); i--) {
            Call call = calls.remove(0);
            output.add(call.id());
            call.progress().finish(call.index());
        }
        if (core.hasUnstoredStart() || run.random.chance(0.1)) {
            commit(() -> {});
        }
        return calls.isEmpty() && !isBlocked;
    }

    @Override
    public void store(Commit starts, List<Question> questions) {} // The next transaction has them.

    @Override
    void revoke(List<PartitionPosition> partitions, Runnable remove, Runnable release) {
        commit(() -> {
            remove.run();
            release.run();
        });
    }

    @Override
    void lost() {
        abort();
    }

    private void abort() {
        output = new ArrayList<>();
        calls.clear();
        core.rewind();
    }

    private void commit(Runnable then) {
        Commit progress = core.commitProgress();
        if (!progress.positions().keySet().stream().allMatch(membership.core::has)) {
            abort(); // The client knows that it has lost its membership.
            then.run();
            return;
        }
        if (progress.isEmpty()) { // No offset fences this transaction.
            output.forEach(run.ledger::processed);
            output.clear();
            then.run();
            return;
        }
        boolean wasBlocked = isBlocked;
        isBlocked = true;
        CommitOffsetsRequest request =
                membership.request(progress).setProducerId(run.nextId()).build();
        List<Long> written = output;
        membership.send(() -> run.host.commit(
                request,
                isAccepted -> membership.send(() -> {
                    boolean commits = isAccepted && !membership.isDead && !run.abortsTransaction();
                    run.ledger.count(commits ? "transactions committed" : "transactions aborted");
                    if (commits) {
                        written.forEach(run.ledger::processed);
                    }
                    run.after(run.delay(), () -> writeMarker(request.getProducerId(), commits));
                    membership.reply(() -> {
                        isBlocked = wasBlocked;
                        if (commits) {
                            output = new ArrayList<>();
                            progress.stored();
                        } else {
                            abort();
                        }
                        then.run();
                    });
                })));
    }

    private void writeMarker(long producerId, boolean commits) {
        if (!run.host.endTransaction(producerId, commits)) {
            run.after(100 * ReaderRun.MILLI, () -> writeMarker(producerId, commits));
        }
    }
}
