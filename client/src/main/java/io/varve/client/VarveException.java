// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.SendFailures;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The base class of the failures that the client reports. The subclasses in {@link io.varve.client.errors} are named
 * after Kafka's exceptions where the condition is the same. A reason without a subclass, including one that this
 * version of the client does not know, is reported as a plain {@code VarveException}. <i>Immutable.</i>
 */
public class VarveException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient ErrorDetails details;

    /** Creates an exception with the message and the cause of the given details. */
    public VarveException(ErrorDetails details) {
        super(details.message(), details.cause());
        this.details = details;
    }

    /** Returns all details of the failure. */
    public ErrorDetails details() {
        return details;
    }

    /** Returns the category of the failure. */
    public ErrorCode code() {
        return details.code();
    }

    /** Returns the reason code, for example {@code UNKNOWN_TOPIC_OR_PARTITION}. */
    public String reason() {
        return details.reason();
    }

    /** Returns true if the same request may succeed later. Check {@link #outcome} before you repeat a write. */
    public boolean isRetriable() {
        return details.retriable();
    }

    /** Returns whether the operation may have been applied despite the failure. */
    public Outcome outcome() {
        return details.outcome();
    }

    /** Returns a suggestion for resolving the failure, if there is one. */
    public Optional<String> hint() {
        return details.hint().isEmpty() ? Optional.empty() : Optional.of(details.hint());
    }

    /** Returns machine-readable details, such as {@code topic}, {@code partition}, {@code limit} and {@code actual}. */
    public Map<String, String> metadata() {
        return details.metadata();
    }

    /** Returns the affected topic, if the failure names one. */
    public Optional<String> topic() {
        return Optional.ofNullable(details.metadata().get("topic"));
    }

    /** Returns the affected partition, if the failure names one. */
    public OptionalInt partition() {
        String text = details.metadata().get("partition");
        if (text == null || !text.matches("\\d{1,9}")) {
            return OptionalInt.empty();
        }
        return OptionalInt.of(Integer.parseInt(text));
    }

    @Override
    public String toString() {
        // Wrapping an exception calls this method. Nothing else shows that allOf or thenCompose has read a failed
        // future.
        SendFailures.taken(this);
        return super.toString();
    }
}
