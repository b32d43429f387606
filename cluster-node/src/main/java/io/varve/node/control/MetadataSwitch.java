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
    private @Nullable Relay current; // guarded by this

    /**
     * Switches to the source once it has caught up with the current image.
     *
     * @param onSwitched runs once at the switch, on the source's thread; it must not block
     */
    public void follow(MetadataSource source, Runnable onSwitched) {
        Relay relay = new Relay(source, onSwitched);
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
        if (current != null) {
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
        private final Runnable onSwitched;

        Relay(MetadataSource source, Runnable onSwitched) {
            this.source = source;
            this.onSwitched = onSwitched;
        }

        @Override
        public void onApplied(long index, long term, MetadataDelta delta, MetadataImage next) {
            synchronized (MetadataSwitch.this) {
                if (current == this) {
                    image = next;
                    listeners.forEach(listener -> listener.onApplied(index, term, delta, next));
                    return;
                }
            }
            onImageReset(next);
        }

        @Override
        public void onImageReset(MetadataImage next) {
            boolean switches;
            synchronized (MetadataSwitch.this) {
                switches = current != this;
                if (switches && (newest != this || next.index() < image.index())) {
                    return;
                }
                current = this;
                image = next;
                listeners.forEach(listener -> listener.onImageReset(next));
            }
            if (switches) {
                onSwitched.run();
            }
        }
    }
}
