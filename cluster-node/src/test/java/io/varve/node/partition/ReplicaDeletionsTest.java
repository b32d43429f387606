// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.ReplicaId;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReplicaDeletionsTest {

    private static final ReplicaId REPLICA = new ReplicaId(new UUID(1, 2), 3);

    private final Deque<Runnable> disk = new ArrayDeque<>();
    private final List<String> done = new ArrayList<>();
    private final ReplicaDeletions deletions = new ReplicaDeletions(disk::add);

    private void drain() {
        for (Runnable task = disk.poll(); task != null; task = disk.poll()) {
            task.run();
        }
    }

    @Test
    void shouldRunTheDeletionsOfAReplicaInOrder() {
        CompletableFuture<Void> first = new CompletableFuture<>();
        deletions.begin(REPLICA, "t-3", first, () -> done.add("first"));
        deletions.begin(REPLICA, "t-3", CompletableFuture.completedFuture(null), () -> done.add("second"));
        drain();
        assertThat(done).as("its files are still in use").isEmpty();
        assertThat(deletions.mayRecreate(REPLICA)).isFalse();
        first.complete(null);
        drain();
        assertThat(done).containsExactly("first", "second");
        assertThat(deletions.mayRecreate(REPLICA)).isTrue();
    }

    @Test
    void shouldTryAgainWhenTheDiskWasFull() {
        boolean[] full = {true};
        deletions.begin(REPLICA, "t-3", CompletableFuture.completedFuture(null), () -> {
            if (full[0]) {
                throw new LogException(Kind.DISK_FULL, "no room for a word");
            }
            done.add("deleted");
        });
        drain();
        deletions.retryFailed();
        drain();
        assertThat(deletions.mayRecreate(REPLICA)).isFalse();
        full[0] = false;
        deletions.retryFailed();
        drain();
        assertThat(done).containsExactly("deleted");
        assertThat(deletions.isIdle()).isTrue();
    }

    @Test
    void shouldNotRetryAfterAPermanentDiskFailure() {
        deletions.begin(REPLICA, "t-3", CompletableFuture.completedFuture(null), () -> {
            done.add("tried");
            throw new LogException(Kind.IO, "broken");
        });
        drain();
        deletions.retryFailed();
        drain();
        assertThat(done).containsExactly("tried");
        assertThat(deletions.isIdle()).isTrue();
        assertThat(deletions.mayRecreate(REPLICA))
                .as("may be recreated over the old files")
                .isFalse();
    }
}
