// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(50)
class MailboxTest {
    @Test
    void shouldTellItsOwnerWhenTheExecutorEndsFirst() throws Exception {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        EventExecutor executor = new DefaultEventExecutor();
        Mailbox mailbox = new Mailbox(executor, new Mailbox.Owner() {
            @Override
            public long endOfTurn() {
                return System.nanoTime() + TimeUnit.HOURS.toNanos(1);
            }

            @Override
            public void breakDown(Throwable cause) {
                failure.complete(cause);
            }
        });
        mailbox.start();
        mailbox.post(() -> {});
        executor.shutdownGracefully(0, 0, TimeUnit.SECONDS).await();
        mailbox.ended.get();
        assertThat(failure.get()).hasMessage("the client is closed");
    }
}
