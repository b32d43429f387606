// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.InputStream;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class DirectMemoryTest {
    private final long before = DirectMemory.failures().count();

    private long counted() {
        return DirectMemory.failures().count() - before;
    }

    @Test
    void aFailureOfTheJdkIsCountedOnceHoweverOftenItIsWrapped() {
        // The tests' JVM has less direct memory than this.
        assertThatThrownBy(() -> new BufferPool(() -> new PooledByteBufAllocator(true), 0).directBuffer(1 << 30))
                .isInstanceOf(OutOfMemoryError.class)
                .satisfies(failure -> {
                    assertThat(counted()).isEqualTo(1);
                    assertThat(DirectMemory.countIfFailure(
                                    Status.INTERNAL.withCause(failure).asRuntimeException()))
                            .isTrue();
                });

        assertThat(counted()).isEqualTo(1);
    }

    @Test
    void neitherTheHeapNorTheErrorOfAnotherNodeIsCounted() {
        DirectMemory.countIfFailure(new OutOfMemoryError("Java heap space"));
        DirectMemory.countIfFailure(Status.INTERNAL
                .withDescription("Cannot reserve 1 bytes of direct buffer memory")
                .asException());
        DirectMemory.countIfFailure(null);

        assertThat(counted()).isZero();
    }

    @Test
    void theSizeOfAPayloadIsKnownEvenIfItCouldNotBeAllocated() {
        var reader = new PayloadReader(new PooledByteBufAllocator(true), 1 << 30);

        assertThatThrownBy(() -> reader.read(InputStream.nullInputStream(), 1 << 30))
                .hasMessageContaining("not enough memory");
        assertThat(DirectMemory.largestPayloadBytes()).isEqualTo(1 << 30);
    }

    @Test
    void aConnectionThatGrpcClosesForLackOfMemoryIsCounted() {
        ConnectionLog.takeOver();

        Logger.getLogger("io.grpc.netty.NettyServerHandler")
                .log(
                        Level.WARNING,
                        "Stream Error",
                        new RuntimeException(new OutOfMemoryError("failed to allocate 4 byte(s) of direct memory")));

        assertThat(counted()).isEqualTo(1);
    }
}
