// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor.Marshaller;
import io.netty.buffer.ByteBufUtil;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GrantedRange;
import io.varve.proto.v1.RefusedRange;
import io.varve.proto.v1.WorkResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Compares the hand-written marshaller of {@code WorkResponse} with the generated class. */
class WorkBatchesMarshallerTest {
    private static final int LIMIT = 20_000;
    private static final int SEEDS = 500;

    private final CountingAllocator buffers = new CountingAllocator(true);
    private final Marshaller<WorkBatches> marshaller =
            BulkMethods.work(buffers, LIMIT).getResponseMarshaller();

    @AfterEach
    void shouldLeaveNoBufferOpen() {
        assertThat(buffers.openBytes()).isZero();
    }

    @Test
    void shouldReadWhatGeneratedCodeWritesInAnyOrder() {
        for (long seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            WorkResponse response = response(random);
            byte[] bytes = random.nextBoolean() ? response.toByteArray() : RandomMessages.shuffled(response, random);

            assertThat(parse(ChunkedStream.any(bytes, random)))
                    .as("seed %d", seed)
                    .isEqualTo(response);
        }
    }

    @Test
    void shouldWriteByteForByteWhatGeneratedCodeWrites() throws IOException {
        for (long seed = 0; seed < SEEDS; seed++) {
            WorkResponse response = response(new Random(seed));
            var message = new WorkBatches(
                    response.toBuilder().clearBatches().build(),
                    buffers.directBuffer().writeBytes(response.getBatches().asReadOnlyByteBuffer()));

            try (InputStream stream = marshaller.stream(message)) {
                assertThat(stream.readAllBytes()).as("seed %d", seed).isEqualTo(response.toByteArray());
            }
            message.release();
        }
    }

    @Test
    void shouldMergeTwoMessagesAsGeneratedCodeDoes() throws IOException {
        for (long seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            byte[] bytes = Bytes.concat(
                    response(random).toByteArray(), response(random).toByteArray());

            assertThat(parse(new ByteArrayInputStream(bytes)))
                    .as("seed %d", seed)
                    .isEqualTo(WorkResponse.parseFrom(bytes));
        }
    }

    @Test
    void shouldRefuseATruncatedMessageAndBatchesAboveTheLimit() {
        byte[] whole = withBatches(LIMIT);

        assertThatThrownBy(() -> parse(new ByteArrayInputStream(Arrays.copyOf(whole, whole.length - 1))))
                .hasMessageContaining("WorkResponse");
        assertThatThrownBy(() -> parse(new ByteArrayInputStream(withBatches(LIMIT + 1))))
                .satisfies(e -> assertThat(ErrorReasons.fromThrowable(e).map(Error::getReason))
                        .contains(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE));
    }

    private static byte[] withBatches(int bytes) {
        return WorkResponse.newBuilder()
                .setBatches(ByteString.copyFrom(new byte[bytes]))
                .build()
                .toByteArray();
    }

    private WorkResponse parse(InputStream stream) {
        WorkBatches message = marshaller.parse(stream);
        ByteString batches = ByteString.copyFrom(ByteBufUtil.getBytes(message.batches()));
        message.release();
        return message.header().toBuilder().setBatches(batches).build();
    }

    private static WorkResponse response(Random random) {
        WorkResponse.Builder response = WorkResponse.newBuilder();
        Error error =
                ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_RECORD_STATE, "x".repeat(random.nextInt(200)));
        switch (random.nextInt(4)) {
            case 0 -> response.getConfirmationBuilder(); // An empty message must still be written.
            case 1 ->
                response.getConfirmationBuilder()
                        .setNumber(random.nextLong())
                        .addRefused(RefusedRange.newBuilder()
                                .setIndex(random.nextInt(9))
                                .setError(error));
            case 2 ->
                response.getDetachedBuilder().setTopicId(bytes(random, 16)).setError(error);
            default -> {
                response.setBatches(bytes(random, random.nextInt(LIMIT)));
                var grant = response.getGrantBuilder().setTopicId(bytes(random, 16));
                grant.getReceiptBuilder().setStateEpoch(random.nextLong()).setAcquisition(random.nextInt(300));
                for (int i = random.nextInt(40); i > 0; i--) {
                    grant.addRanges(GrantedRange.newBuilder()
                            .setFirstOffset(random.nextLong())
                            .setDeliveryCount(i));
                }
            }
        }
        return response.build();
    }

    private static ByteString bytes(Random random, int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}
