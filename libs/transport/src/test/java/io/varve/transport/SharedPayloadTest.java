// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.netty.buffer.ByteBuf;
import io.varve.proto.v1.ConsumeServiceGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs gRPC's own framer, so that an upgrade of gRPC that brings the copy back fails here. */
class SharedPayloadTest {
    private static final byte[] HEADER = {1, 2, 3};

    private final CountingAllocator buffers = new CountingAllocator(true);

    @ParameterizedTest(name = "{0} buffers of {1} bytes, {2}")
    @CsvSource({
        "1, 16384, identity, true",
        "3, 70000, identity, true",
        "2, 530000, identity, true",
        "9, 4000, identity, false",
        "3, 70000, gzip, false"
    })
    void shouldSendOnlyLargeUncompressedPayloadsByReference(int count, int size, String codec, boolean isShared)
            throws Exception {
        byte[] payload = new byte[count * size];
        new Random(size).nextBytes(payload);
        CompletableFuture<Long> retainedBytes = new CompletableFuture<>();
        var method = ConsumeServiceGrpc.getSubscribeMethod().toBuilder(new Raw(), new Raw())
                .build();
        var service = Loopback.service(method, (call, headers) -> {
            call.setCompression(codec);
            call.sendHeaders(new Metadata());
            List<ByteBuf> parts = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                parts.add(buffers.buffer(size).writeBytes(payload, i * size, size));
            }
            for (int i = 0; i < 3; i++) {
                call.sendMessage(new MessageStream(HEADER, HEADER.length, parts).shared());
            }
            parts.forEach(ByteBuf::release);
            retainedBytes.complete(buffers.openBytes()); // This is the event loop, so nothing has been written yet.
            return new ServerCall.Listener<>() {};
        });
        try (Loopback loopback = new Loopback(true, service)) {
            var answers = loopback.start(loopback.channel.newCall(method, BulkMethods.callOptions()));
            for (int i = 0; i < 3; i++) {
                InputStream message = answers.next();
                assertThat(message.readNBytes(HEADER.length)).isEqualTo(HEADER);
                assertThat(message.readAllBytes()).isEqualTo(payload);
            }
            assertThat(retainedBytes.join()).isEqualTo(isShared ? payload.length : 0);
        }
        assertThat(buffers.openBytes()).isZero();
    }

    private static final class Raw implements MethodDescriptor.Marshaller<InputStream> {
        @Override
        public InputStream stream(InputStream message) {
            return message;
        }

        @Override
        public InputStream parse(InputStream message) {
            try {
                return new ByteArrayInputStream(message.readAllBytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
