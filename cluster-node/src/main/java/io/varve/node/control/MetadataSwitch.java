// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.varve.metadata.MetadataListener;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Switches between metadata sources when a node becomes or stops being a voter. The new source takes over once it has caught up with the previous
 * one, so that the index never decreases. <i>Thread-safe.</i>
 */
public final class MetadataSwitch implements MetadataSource {

    private final List<MetadataListener> listeners = new ArrayList<>(); // guarded by this
    private volatile MetadataImage image = MetadataImage.EMPTY; // volatile: written under the lock, read by any thread
    private volatile @Nullable Relay newest; // volatile: the same
    private @Nullable Relay taken; // guarded by this

    /**
     * Switches to the source once it has caught up with the current image.
     *
     * @param onTaken runs once at the switch, on the source's thread; it must not block
     */
    public void follow(MetadataSource source, Runnable onTaken) {
        Relay relay = new Relay(source, onTaken);
        newest = relay;
        source.listen(relay);
        source.wanted(image.index());
    }

    @Override
    public MetadataImage image() {
        return image;
    }

    @Override
    public synchronized void listen(MetadataListener listener) {
        listeners.add(listener);
        if (taken != null) {
            listener.onImageReset(image);
        }
    }

    @Override
    public void wanted(long index) {
        Relay relay = newest;
        if (relay != null) {
            relay.source.wanted(index);
        }
    }

    /** Passes one source's updates to the listeners while that source is the current one. */
    private final class Relay implements MetadataListener {

        private final MetadataSource source;
        private final Runnable onTaken;

        Relay(MetadataSource source, Runnable onTaken) {
            this.source = source;
            this.onTaken = onTaken;
        }

        @Override
        public void onApplied(long index, long term, MetadataDelta delta, MetadataImage next) {
            synchronized (MetadataSwitch.this) {
                if (taken == this) {
                    image = next;
                    listeners.forEach(listener -> listener.onApplied(index, term, delta, next));
                    return;
                }
            }
            onImageReset(next);
        }

        @Override
        public void onImageReset(MetadataImage next) {
            boolean takes;
            synchronized (MetadataSwitch.this) {
                takes = taken != this;
                if (takes && (newest != this || next.index() < image.index())) {
                    return;
                }
                taken = this;
                image = next;
                listeners.forEach(listener -> listener.onImageReset(next));
            }
            if (takes) {
                onTaken.run();
            }
        }
    }
}
