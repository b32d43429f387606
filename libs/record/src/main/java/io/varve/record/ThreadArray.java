// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.lang.ref.WeakReference;

/** Lets each thread reuse one array until the garbage collector takes it, so that an idle thread holds none. <i>Thread-safe.</i> */
final class ThreadArray implements ArraySource {
    @SuppressWarnings("ThreadLocalUsage") // Every instance is a constant.
    private final ThreadLocal<WeakReference<byte[]>> kept = new ThreadLocal<>();

    @Override
    public byte[] take(int minBytes) {
        WeakReference<byte[]> reference = kept.get();
        byte[] array = reference == null ? null : reference.get();
        return array != null && array.length >= minBytes ? array : new byte[minBytes];
    }

    @Override
    public void recycle(byte[] array) {
        WeakReference<byte[]> reference = kept.get();
        if (reference == null || !reference.refersTo(array)) {
            kept.set(new WeakReference<>(array));
        }
    }
}
