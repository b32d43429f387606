// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.loop.LoopThread;
import io.varve.metadata.MetadataListener;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.metadata.stream.FeedSettings;
import io.varve.metadata.stream.FollowerSettings;
import io.varve.node.config.HostPort;
import io.varve.node.peer.InTheClear;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerListener;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.EventLoops;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two voters and a node that follows them, over real connections. */
@SuppressWarnings("NullAway.Init")
class MetadataStreamTest {

    private final EventLoops loops = EventLoops.open("test", 1);
    private final FakeMetadata first = new FakeMetadata();
    private final FakeMetadata second = new FakeMetadata();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private FeedLoop firstFeed;
    private FeedLoop secondFeed;
    private PeerListener firstListener;
    private PeerListener secondListener;
    private PeerChannels channels;

    @BeforeEach
    void open() throws Exception {
        firstFeed = FeedLoop.start(LoopThread.factory(), first, FeedSettings.DEFAULT, TaskWatch.NONE);
        secondFeed = FeedLoop.start(LoopThread.factory(), second, FeedSettings.DEFAULT, TaskWatch.NONE);
        firstListener = serving(firstFeed);
        secondListener = serving(secondFeed);
        channels = new PeerChannels(
                new ChannelFactory(loops, ChannelSettings.forMessagesUpTo(1 << 20, "test")),
                Map.of(1, at(firstListener), 2, at(secondListener)));
    }

    @AfterEach
    void close() throws Exception {
        channels.close();
        firstFeed.close();
        secondFeed.close();
        firstListener.close();
        secondListener.close();
        loops.close();
    }

    @Test
    void shouldDeliverAnImageThenDeltasAndFailOverToAnotherVoter() throws InterruptedException {
        both(1);
        both(2);
        try (MetadataStream stream = MetadataStream.start(
                LoopThread.factory(),
                7,
                List.of(1, 2),
                new MetadataDialler(channels),
                FollowerSettings.DEFAULT,
                TaskWatch.NONE,
                events::add)) {
            stream.listen(new MetadataListener() {
                @Override
                public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
                    events.add("delta " + index);
                }

                @Override
                public void onImageReset(MetadataImage image) {
                    events.add("image " + image.index());
                }
            });
            await().until(() -> stream.image().index() == 2);
            both(3);
            await().until(() -> stream.image().index() == 3 && events.contains("delta 3"));
            assertThat(SnapshotCodec.crc(stream.image())).isEqualTo(SnapshotCodec.crc(first.image()));
            assertThat(events.get(events.size() - 1)).isEqualTo("delta 3");

            firstListener.close();
            second.controller(2, 4);

            await().until(() -> stream.image().index() == 4 && events.contains("delta 4"));
            assertThat(events.get(events.size() - 1)).isEqualTo("delta 4");
        }
    }

    private void both(long epoch) {
        first.controller(1, epoch);
        second.controller(1, epoch);
    }

    private PeerListener serving(FeedLoop feed) throws Exception {
        PeerListener listener = PeerListener.start(
                new InetSocketAddress("127.0.0.1", 0), loops, 1 << 20, InTheClear.TLS, ConnectionBudget.unlimited());
        listener.add(new MetadataFeedService(feed));
        return listener;
    }

    private static HostPort at(PeerListener listener) {
        return new HostPort("127.0.0.1", listener.port());
    }
}
