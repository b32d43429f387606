// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.Source.ConfigKind;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.record.Sizes;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** X25: no response can exhaust the heap, escape as an exception or leave memory claimed. */
@Tag("slow")
class SourceLimitsTest extends SourceFixture {
    private static final int SEEDS = Integer.getInteger("mirror.fuzz.seeds", 200);
    private static final List<ApiKeys> FUZZED = List.of(
            ApiKeys.API_VERSIONS, ApiKeys.METADATA, ApiKeys.FETCH, ApiKeys.DESCRIBE_CONFIGS, ApiKeys.LIST_GROUPS);

    @Test
    void shouldRefuseAFetchResponseAboveThePoolAndThenFetchAgain() {
        broker.on(ApiKeys.FETCH, (FetchRequestData request) -> records(request, new byte[10]));
        broker.rewrites.put(
                ApiKeys.FETCH,
                frame -> ByteBuffer.wrap(frame).putInt(0, Integer.MAX_VALUE).array());
        assertThat(message(await(source.fetch(fetch(0, ORDERS))), Reason.OVERSIZED))
                .contains("2.0 GiB, but the limit is " + Sizes.of(POOL_BYTES));
        broker.rewrites.clear();
        nowMillis += 1_000;
        await(source.fetch(fetch(0, ORDERS))).value().release();
    }

    @Test
    void shouldLeaveResponsesInTheSocketWithoutTimingOutWhileThePoolIsFull() {
        broker.on(ApiKeys.FETCH, (FetchRequestData request) -> records(request, new byte[POOL_BYTES * 2 / 3]));
        Fetched held = await(source.fetch(fetch(0, ORDERS))).value();
        long heldBytes = sources.usedBytes();
        source = open(); // The pool is the node's, so another link waits too.
        var waiting = source.fetch(fetch(1, ORDERS));
        pollUntil(() -> broker.received(ApiKeys.FETCH).size() == 2 && sources.waitingResponses() == 1);

        nowMillis += 3 * Session.RESPONSE_TIMEOUT_MILLIS;
        assertThat(await(source.metadata(null)).isOk()).isTrue();
        assertThat(waiting).isNotDone();
        assertThat(sources.usedBytes()).isEqualTo(heldBytes);

        held.release();
        await(waiting).value().release();
    }

    @Test
    void shouldGrantClaimsInOrder() {
        var pool = new ResponsePool(10);
        List<String> granted = new ArrayList<>();
        var first = pool.claim(6, () -> granted.add("first"));
        var large = pool.claim(9, () -> granted.add("large"));
        var abandoned = pool.claim(9, () -> granted.add("abandoned"));
        var small = pool.claim(1, () -> granted.add("small"));
        assertThat(small.isGranted()).isFalse();
        abandoned.release();
        first.release();
        assertThat(granted).containsExactly("large", "small");
        large.release();
        assertThat(pool.usedBytes()).isEqualTo(1);
    }

    @Test
    void shouldFreeTheMemoryOfAResponseThatStalls() {
        broker.on(ApiKeys.FETCH, (FetchRequestData request) -> records(request, new byte[100_000]));
        broker.rewrites.put(ApiKeys.FETCH, frame -> Arrays.copyOf(frame, 100));
        var stalled = source.fetch(fetch(0, ORDERS));
        pollUntil(() -> sources.usedBytes() > 0);
        nowMillis += 2 * Session.RESPONSE_TIMEOUT_MILLIS;
        assertThat(message(await(stalled), Reason.DISCONNECTED)).contains("timed out");
        assertThat(sources.usedBytes()).isZero();
    }

    @Test
    void shouldSayThatAnotherServerIsNotAKafkaListener() {
        broker.rewrites.put(ApiKeys.API_VERSIONS, frame -> "HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(ISO_8859_1));
        assertThat(message(await(source.metadata(null)), Reason.MALFORMED))
                .contains("check that the port is a Kafka listener");
    }

    @Test
    void shouldAllocateLittleForAHugeArrayLengthOrMillionsOfTinyElements() {
        broker.on(ApiKeys.LIST_GROUPS, request -> new ListGroupsResponseData());
        broker.rewrites.put(ApiKeys.LIST_GROUPS, frame -> groups(frame, Integer.MAX_VALUE - 9, 0));
        message(await(source.groups()), Reason.MALFORMED);

        nowMillis += 1_000;
        broker.rewrites.put(ApiKeys.LIST_GROUPS, frame -> groups(frame, 900_000, 900_000));
        long before = allocatedBytes();
        assertThat(message(await(source.groups()), Reason.OVERSIZED)).contains("more than the allowed 1000000 fields");
        assertThat(allocatedBytes() - before).isLessThan(48 << 20);
    }

    /** Returns a ListGroups response of version 5 that claims one number of groups and has another, each of five bytes. */
    private static byte[] groups(byte[] frame, int claimed, int present) {
        ByteBuffer out = ByteBuffer.allocate(32 + 5 * present).put(frame, 0, 15);
        ByteUtils.writeUnsignedVarint(claimed + 1, out);
        IntStream.range(0, present).forEach(index -> out.putInt(0x01010101).put((byte) 0));
        return out.putInt(0, out.capacity() - 4).array();
    }

    @Test
    void shouldKeepEqualConfigsOnceAndBoundDistinctOnes() {
        List<String> topics =
                IntStream.range(0, 1_200).mapToObj(index -> "t" + index).toList();
        String value = "x".repeat(30_000);
        broker.on(ApiKeys.DESCRIBE_CONFIGS, (DescribeConfigsRequestData request) -> configs(request, value, false));
        var equal = await(source.configs(ConfigKind.TOPIC, topics));
        assertThat(equal.get("t1199").value()).isSameAs(equal.get("t0").value());
        broker.on(ApiKeys.DESCRIBE_CONFIGS, (DescribeConfigsRequestData request) -> configs(request, value, true));
        assertThat(message(await(source.configs(ConfigKind.TOPIC, topics)).get("t1199"), Reason.OVERSIZED))
                .contains("answers to one call");
    }

    private static DescribeConfigsResponseData configs(
            DescribeConfigsRequestData request, String value, boolean distinct) {
        return new DescribeConfigsResponseData()
                .setResults(request.resources().stream()
                        .map(resource -> new DescribeConfigsResult()
                                .setResourceName(resource.resourceName())
                                .setConfigs(List.of(new DescribeConfigsResourceResult()
                                        .setName(distinct ? resource.resourceName() : "a")
                                        .setValue(value))))
                        .toList());
    }

    @Test
    void shouldAnswerEveryCallAndRecoverWhateverBytesArrive() {
        broker.on(ApiKeys.FETCH, (FetchRequestData request) -> records(request, new byte[40]));
        broker.on(ApiKeys.DESCRIBE_CONFIGS, (DescribeConfigsRequestData request) -> configs(request, "b", true));
        broker.on(
                ApiKeys.LIST_GROUPS,
                request -> new ListGroupsResponseData()
                        .setGroups(Collections.nCopies(3, new ListGroupsResponseData.ListedGroup())));
        broker.hangsUp = true;
        Set<Reason> seen = EnumSet.noneOf(Reason.class);
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            source = open();
            broker.rewrites.put(FUZZED.get(seed % FUZZED.size()), frame -> damage(frame, random));
            long before = allocatedBytes();
            for (Answer<?> answer : callAll()) {
                if (!answer.isOk()) {
                    seen.add(answer.failure().reason());
                    assertThat(answer.failure().message())
                            .as("seed %d", seed)
                            .hasSizeLessThan(700)
                            .doesNotContainPattern("\\p{Cc}");
                }
            }
            assertThat(allocatedBytes() - before).as("seed %d", seed).isLessThan(64 << 20);
            assertThat(sources.usedBytes()).as("seed %d", seed).isZero();
            source.close();
            broker.rewrites.clear();
        }
        assertThat(seen).contains(Reason.MALFORMED, Reason.OVERSIZED, Reason.DISCONNECTED);
        source = open();
        assertThat(callAll()).allMatch(Answer::isOk);
    }

    private List<Answer<?>> callAll() {
        List<CompletableFuture<? extends Answer<?>>> calls = List.of(
                source.metadata(null),
                source.groups(),
                source.configs(ConfigKind.TOPIC, List.of("orders")).thenApply(all -> all.get("orders")),
                source.fetch(fetch(0, ORDERS))
                        .thenApply(answer -> answer.map(fetched -> {
                            fetched.release();
                            return fetched;
                        })));
        pollUntil(() -> {
            nowMillis += 20; // Back-offs and damaged throttle times must pass.
            return calls.stream().allMatch(CompletableFuture::isDone);
        });
        return calls.stream().<Answer<?>>map(CompletableFuture::join).toList();
    }

    /**
     * In Metadata, the bytes from the correlation id to the cluster id are only ever replaced as a whole, which fails the check of the cluster id. So
     * no damage can advertise an address other than the mock's.
     */
    private static byte[] damage(byte[] frame, Random random) {
        int first = Math.max(
                8, new String(frame, ISO_8859_1).indexOf(MockBroker.CLUSTER_ID) + MockBroker.CLUSTER_ID.length());
        int at = first + random.nextInt(frame.length - first);
        switch (random.nextInt(6)) {
            case 0 -> random.nextBytes(frame);
            case 1 -> ByteBuffer.wrap(frame).putInt(0, random.nextInt() >>> random.nextInt(32));
            case 2 -> IntStream.range(8, frame.length).forEach(index -> frame[index] = (byte) random.nextInt());
            case 3 -> frame[at] = (byte) random.nextInt();
            case 4 -> System.arraycopy(new byte[] {-1, -1, -1, -1, 7}, 0, frame, at, Math.min(5, frame.length - at));
            default -> {
                return Arrays.copyOf(frame, random.nextInt(frame.length));
            }
        }
        return frame;
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
