// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import com.google.protobuf.MessageLite;
import io.varve.broker.admin.AdminErrors;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.v1.Error;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One page of a list that is ordered by name, merged from one page of each shard. <i>Immutable.</i>
 *
 * @param nextToken the name after which the list continues; empty on the last page
 */
record MergedPage<T>(List<T> items, String nextToken, List<Error> errors) {
    private static final int ITEMS_MAX = 1000;
    private static final int BYTES_MAX = 1 << 20;

    static int size(int requested) {
        if (requested < 0 || requested > ITEMS_MAX) {
            throw AdminErrors.invalid("page_size must be from 0 to " + ITEMS_MAX + ", but is " + requested);
        }
        return requested == 0 ? ITEMS_MAX : requested;
    }

    /**
     * Returns how many items to ask of each shard. Names are hashed, so twice the average nearly always fills the page. One item beyond the page
     * shows whether another page follows.
     */
    static int share(int size, int shards) {
        return Math.min(size + 1, 2 * size / Math.max(1, shards) + 8);
    }

    static <T extends MessageLite> MergedPage<T> of(
            List<ShardCalls.Answer> answers,
            int size,
            Function<ShardAdminResponse, List<T>> itemsOf,
            Function<T, String> nameOf) {
        List<Error> errors = answers.stream()
                .flatMap(answer -> Stream.ofNullable(answer.error()))
                .toList();
        // The page must end where the first shard has stopped, or the next page would skip names of that shard.
        String last = answers.stream()
                .map(answer -> answer.response().getContinueAfter())
                .filter(name -> !name.isEmpty())
                .min(Comparator.naturalOrder())
                .orElse("");
        List<T> items = answers.stream()
                .flatMap(answer -> itemsOf.apply(answer.response()).stream())
                .filter(item -> last.isEmpty() || nameOf.apply(item).compareTo(last) <= 0)
                .sorted(Comparator.comparing(nameOf))
                .toList();
        int count = 0;
        for (int bytes = 0; count < Math.min(size, items.size()) && bytes < BYTES_MAX; count++) {
            bytes += items.get(count).getSerializedSize();
        }
        return new MergedPage<>(
                items.subList(0, count), count < items.size() ? nameOf.apply(items.get(count - 1)) : last, errors);
    }
}
