// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.AdminCalls;
import io.varve.cli.Progress;
import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.ConsumerRecord;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.internal.messages.RedriveTopic;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Copies a consumer group's dead letters to its {@link RedriveTopic}. Each transaction also stores how far the dead-letter topic was read, so no
 * letter is copied twice. Confined to one thread.
 */
public final class DeadLetterCopies implements RecordPrinter {
    private static final int LETTERS_PER_TRANSACTION = 1_000;
    private static final int ORIGINALS_REMEMBERED = 100_000;

    /**
     * @param repeated letters for a record that an earlier one stands for, as a listener's crash leaves them
     * @param incomplete letters that lack their record
     */
    public record Counts(long redriven, long repeated, long incomplete) {}

    private final DeadLetterListing listing;
    private final String group;
    private final @Nullable Producer<byte[], byte[]> producer;
    private final Progress progress;
    private final Set<String> originals = new HashSet<>();
    private final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    private @Nullable Transaction<byte[], byte[]> transaction;
    private int uncommitted;
    private long redriven;
    private long repeated;
    private long incomplete;

    private DeadLetterCopies(
            DeadLetterListing listing, String group, @Nullable Producer<byte[], byte[]> producer, Progress progress) {
        this.listing = listing;
        this.group = group;
        this.producer = producer;
        this.progress = progress;
    }

    /** @param producer null to only count the letters */
    public static Counts run(
            AdminCalls calls,
            DeadLetterListing.Request request,
            @Nullable Producer<byte[], byte[]> producer,
            Progress progress)
            throws IOException {
        var copies = new DeadLetterCopies(
                new DeadLetterListing(calls.console(), request), request.queue(), producer, progress);
        copies.listing.read(calls.connection(), calls.client(), copies);
        return new Counts(copies.redriven, copies.repeated, copies.incomplete);
    }

    @Override
    public boolean wants(ConsumerRecord<byte[], byte[]> record) {
        return listing.isOwn(record);
    }

    @Override
    public void print(ReadRecord from) {
        ConsumerRecord<byte[], byte[]> letter = from.record();
        ConsumerRecord<byte[], byte[]> original = RedriveTopic.original(letter, group);
        if (originals.size() == ORIGINALS_REMEMBERED) {
            originals.clear();
        }
        if (letter.header(RedriveTopic.HEADER_PREFIX + "omitted").isPresent()) {
            incomplete++;
        } else if (!originals.add(original.topicPartition() + " " + original.offset() + " " + original.timestampMs())) {
            repeated++;
        } else {
            progress.stepTo(++redriven);
            if (producer != null) {
                var unused = open().send(new ProducerRecord<>(
                        RedriveTopic.of(group), null, null, letter.key(), letter.value(), letter.headers()));
            }
        }
        offsets.put(letter.topicPartition(), OffsetAndMetadata.after(letter));
        if (++uncommitted == LETTERS_PER_TRANSACTION) {
            end();
        }
    }

    private Transaction<byte[], byte[]> open() {
        if (transaction == null) {
            transaction = Objects.requireNonNull(producer).begin();
        }
        return transaction;
    }

    @Override
    public void end() {
        if (producer != null && uncommitted > 0) {
            open().commitOffsets(offsets, new ConsumerGroupMetadata(group + ".redrive", "", 0, ""));
            open().commit();
            transaction = null;
        }
        uncommitted = 0;
    }
}
