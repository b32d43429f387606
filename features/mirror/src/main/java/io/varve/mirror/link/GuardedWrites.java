// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import io.varve.metadata.image.MirrorLink;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Keeps a task from changing the cluster state after a promotion (X28). <i>Confined to the loop.</i> */
final class GuardedWrites {
    private final Task task;
    private final List<CompletableFuture<?>> inFlight = new ArrayList<>();

    GuardedWrites(Task task) {
        this.task = task;
    }

    /** Replaces the items of a kind that count as copied. */
    CompletableFuture<Void> remember(Run run, MirrorLink link, String kind, Set<Long> items) {
        return Run.inParts(
                task.link().copied().changesTo(link.name(), kind, items), 1, one -> store(run, link, one.get(0)));
    }

    /** Fails if the link has changed. The controller decides that, because a deposed task's metadata may be old. */
    CompletableFuture<Void> confirm(Run run, MirrorLink link) {
        return store(run, link, CopiedRecord.ofTime(link.name(), 0));
    }

    CompletableFuture<Void> store(Run run, MirrorLink link, CopiedRecord change) {
        return run.local(task.port().submit(new MirrorCommand.StoreCopied(change, link.version())))
                .thenAccept(result -> result.rejection().ifPresent(error -> {
                    throw TaskFailure.blocked(error.message());
                }));
    }

    /** Starts a write that follows {@link #confirm}, unless the link has changed since. */
    <T> CompletableFuture<T> write(Run run, MirrorLink link, Supplier<CompletableFuture<T>> call) {
        if (task.link().version() != link.version()) {
            throw TaskFailure.blocked("link " + link.name() + " was changed meanwhile");
        }
        CompletableFuture<T> write = Run.done().thenCompose(start -> call.get());
        inFlight.removeIf(CompletableFuture::isDone);
        inFlight.add(write.handle((result, failure) -> true));
        return run.local(write);
    }

    /** Waits a bounded time for the writes in flight, which outlive their cancelled runs. */
    CompletableFuture<Void> drain(Run run) {
        var all = CompletableFuture.allOf(inFlight.toArray(CompletableFuture[]::new));
        return all.isDone()
                ? Run.done()
                : run.await(all).acceptEither(run.sleep(task.settings().quietMillis()), done -> {});
    }
}
