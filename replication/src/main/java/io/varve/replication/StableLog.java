// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.AbortedRange;
import io.varve.storage.LogException;
import java.util.List;

/** The part of a log in which every transaction is decided, at one moment (T19). <i>Thread-safe.</i> */
public record StableLog(long lastStableOffset, Aborted aborted) {
    /** Finds aborted transactions. It may block on file I/O, so no loop may call it. */
    @FunctionalInterface
    public interface Aborted {
        /** Returns the ranges that begin below {@code toOffset} and whose marker is at or above {@code fromOffset}, ascending by first offset. */
        List<AbortedRange> between(long fromOffset, long toOffset) throws LogException;
    }
}
