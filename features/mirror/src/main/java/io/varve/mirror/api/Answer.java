// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A value from the source, or the reason why there is none. <i>Immutable.</i> */
public final class Answer<T> {
    private final @Nullable T value;
    private final @Nullable SourceFailure failure;

    private Answer(@Nullable T value, @Nullable SourceFailure failure) {
        this.value = value;
        this.failure = failure;
    }

    public static <T> Answer<T> of(T value) {
        return new Answer<>(value, null);
    }

    public static <T> Answer<T> failed(SourceFailure failure) {
        return new Answer<>(null, failure);
    }

    public static <T> Answer<T> failed(SourceFailure.Reason reason, String message) {
        return failed(new SourceFailure(reason, message));
    }

    public boolean isOk() {
        return failure == null;
    }

    public boolean failedAs(SourceFailure.Reason reason) {
        return failure != null && failure.reason() == reason;
    }

    /** @throws IllegalStateException if the call failed */
    public T value() {
        if (value == null) {
            throw new IllegalStateException("the call failed: " + failure);
        }
        return value;
    }

    public T orElse(T otherwise) {
        return isOk() ? value() : otherwise;
    }

    /** @throws IllegalStateException if the call succeeded */
    public SourceFailure failure() {
        if (failure == null) {
            throw new IllegalStateException("the call succeeded");
        }
        return failure;
    }

    public <U> Answer<U> map(Function<T, U> mapper) {
        return flatMap(present -> of(mapper.apply(present)));
    }

    public <U> Answer<U> flatMap(Function<T, Answer<U>> mapper) {
        return isOk() ? mapper.apply(value()) : failed(failure());
    }

    @Override
    public String toString() {
        return String.valueOf(isOk() ? value : failure);
    }
}
