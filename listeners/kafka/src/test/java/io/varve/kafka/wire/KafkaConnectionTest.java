// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One client's connection, whose requests are answered when a test says so. */
class KafkaConnectionTest extends ConnectionFixture {

    private final List<Call> begun = new CopyOnWriteArrayList<>();

    @BeforeEach
    void connect(@TempDir Path path) throws IOException {

        apis.serve(ApiKeys.PRODUCE, 0, 13, (call, request) -> begun.add(call))
                .serve(ApiKeys.HEARTBEAT, 0, 4, (call, request) -> begun.add(call));
        connect(path, false);
    }

    @Test
    void shouldAnswerInTheOrderOfTheRequestsWhicheverIsDoneFirst() throws IOException {
        for (int id = 1; id <= 3; id++) {
            send(id, produce());
        }
        await().until(() -> begun.size() == 3);
        for (int i = 2; i >= 0; i--) {
            begun.get(i).answer(new ProduceResponseData());
        }
        assertThat(List.of(answeredId(), answeredId(), answeredId())).containsExactly(1, 2, 3);
    }

    @Test
    void shouldNotHoldAResponseBackForALaterRequest() throws IOException {
        send(1, produce());
        send(2, produce());
        await().until(() -> begun.size() == 2);

        begun.get(0).answer(new ProduceResponseData());

        assertThat(answeredId()).isEqualTo(1);
    }

    @Test
    void shouldBeginNothingElseBeforeWhatWasAskedFirstIsAnswered() throws IOException {
        send(1, heartbeat());
        send(2, heartbeat());
        await().until(() -> begun.size() == 1);
        begun.get(0).answer(new HeartbeatResponseData());
        assertThat(answeredId()).isEqualTo(1);
        await().until(() -> begun.size() == 2);
    }

    @Test
    void shouldReadNoFurtherThanSixtyFourRequestsWithoutAnAnswer() throws IOException {
        byte[] request = frame(1, produce());
        client.setSendBufferSize(4096);
        Thread writer = new Thread(() -> {
            try {
                for (int i = 0; i < 1_000_000; i++) {
                    client.getOutputStream().write(request);
                }
            } catch (IOException e) {
                // The test is over.
            }
        });
        writer.setDaemon(true);
        writer.start();
        await().until(() -> begun.size() >= 64);
        // What one read of the socket brought is begun, and then nothing.
        await().during(Duration.ofMillis(300)).until(() -> begun.size() < 64 + (1 << 16) / request.length);
    }

    @Test
    void shouldTellWhatItServesToWhoAsksInANewerVersion() throws IOException {
        ByteBuffer header = ByteBuffer.allocate(11);
        header.putShort(ApiKeys.API_VERSIONS.id)
                .putShort((short) 99)
                .putInt(7)
                .putShort((short) 0)
                .put((byte) 0);
        ByteBuffer frame = ByteBuffer.allocate(4 + header.capacity())
                .putInt(header.capacity())
                .put(header.array());
        client.getOutputStream().write(frame.array());

        ByteBuffer answer = answer();
        assertThat(answer.getInt()).isEqualTo(7);
        ApiVersionsResponse served = ApiVersionsResponse.parse(new ByteBufferAccessor(answer), (short) 0);
        assertThat(served.data().errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
        assertThat(served.apiVersion(ApiKeys.PRODUCE.id).maxVersion()).isEqualTo((short) 13);
    }

    @Test
    void shouldCloseWhoAsksForWhatIsNotServed() throws IOException {
        client.getOutputStream().write(new byte[] {0, 0, 0, 8, 0, 77, 0, 0, 0, 0, 0, 1});
        assertThat(client.getInputStream().read()).isNegative();
    }

    @Test
    void shouldCloseAConnectionWhoseFrameIsMostlyNotItsRequest() throws IOException {
        byte[] padded = Arrays.copyOf(frame(1, produce()), 5_000);
        client.getOutputStream()
                .write(ByteBuffer.wrap(padded)
                        .putInt(padded.length - Integer.BYTES)
                        .array());

        assertThat(client.getInputStream().read()).isNegative();
        assertThat(begun).isEmpty();
    }

    @Test
    void shouldGoOnAfterAnAnswerOfVersions() throws IOException {
        send(5, new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 3));
        assertThat(answeredId()).isEqualTo(5);
        send(6, produce());
        await().until(() -> begun.size() == 1);
    }

    private static AbstractRequest produce() {
        return ProduceRequest.builder(
                        new ProduceRequestData().setAcks((short) 1).setTimeoutMs(1000))
                .build((short) 9);
    }

    private static AbstractRequest heartbeat() {
        return new HeartbeatRequest.Builder(
                        new HeartbeatRequestData().setGroupId("g").setMemberId("m"))
                .build((short) 4);
    }

    private void send(int correlationId, AbstractRequest request) throws IOException {
        client.getOutputStream().write(frame(correlationId, request));
    }

    private static byte[] frame(int correlationId, AbstractRequest request) {
        ByteBuffer bytes = request.serializeWithHeader(
                new RequestHeader(request.apiKey(), request.version(), "test", correlationId));
        return ByteBuffer.allocate(4 + bytes.remaining())
                .putInt(bytes.remaining())
                .put(bytes)
                .array();
    }

    private int answeredId() throws IOException {
        return answer().getInt();
    }

    private ByteBuffer answer() throws IOException {
        return ByteBuffer.wrap(receive());
    }
}
