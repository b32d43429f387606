// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.position;

import io.varve.client.TopicPartition;
import java.util.List;

/** What a {@link ReaderCore} needs from outside. No method blocks, or answers a question before it returns. */
public interface ReaderPort {
    /** Answers each question with the group's committed offset, or with null if it has none. */
    void fetchCommitted(List<Question> questions);

    /** Answers each question with the position of its {@link Question#start}. */
    void lookUp(List<Question> questions);

    /** Commits the starts of these partitions, which are not read until {@link Commit#stored}. A question is answered only if that fails. */
    void store(Commit starts, List<Question> questions);

    /** Drops what was fetched of a partition, whose position has jumped. */
    void jumped(TopicPartition partition);

    /** Tells the application that the reader continues although records are gone. */
    void reportLoss(TopicPartition partition, String message);
}
