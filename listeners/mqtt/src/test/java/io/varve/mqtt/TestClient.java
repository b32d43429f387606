// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.varve.mqtt.connection.ConnectionCore;
import io.varve.mqtt.connection.Wire;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** The client's end of a connection without a socket, in virtual time. */
final class TestClient implements Wire {
    private record Timer(long nanos, FutureTask<Void> task) {}

    final ConnectionCore core;
    boolean reading = true;
    boolean ended;
    int writes;
    int timersSet;
    private final TestDevices node;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::nanos));
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private boolean blocked;
    private long nanos;

    TestClient(TestDevices node) {
        this.node = node;
        core = new ConnectionCore(this, node.policy, node.devices);
        core.start();
    }

    TestClient send(String packets) {
        return send(Packets.bytes(packets));
    }

    TestClient send(byte[] bytes) {
        core.received(node.data.buffer(bytes));
        core.endOfRead();
        return runLogin();
    }

    /** A CONNECT waits for the previous connection with its client id. */
    private TestClient runLogin() {
        if (run().writes == 0) {
            node.runConnected();
        }
        return run();
    }

    TestClient run() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        return this;
    }

    /** Passwords are checked on another thread. */
    TestClient awaitOutput() {
        if (output.size() == 0) {
            await().pollInSameThread()
                    .pollInterval(Duration.ofMillis(2))
                    .until(() -> runLogin().output.size() > 0);
        }
        return this;
    }

    TestClient advance(long millis) {
        long end = nanos + TimeUnit.MILLISECONDS.toNanos(millis);
        for (run(); !timers.isEmpty() && timers.element().nanos() <= end; run()) {
            nanos = timers.element().nanos();
            timers.remove().task().run();
        }
        nanos = end;
        return this;
    }

    TestClient stopReading() {
        blocked = true;
        return this;
    }

    TestClient resumeReading() {
        blocked = false;
        core.written();
        return run();
    }

    byte[] take() {
        byte[] bytes = run().output.toByteArray();
        output.reset();
        return bytes;
    }

    TestClient expect(String packets) {
        assertThat(HexFormat.of().formatHex(take())).isEqualTo(HexFormat.of().formatHex(Packets.bytes(packets)));
        return this;
    }

    /** Returns the refusing packet as text, which includes its reason string. */
    String expectRefusal(int reason) {
        byte[] packet = awaitOutput().take();
        String text = new String(packet, UTF_8);
        assertThat(Packets.reason(packet)).as("%s", text).isEqualTo(reason);
        assertThat(ended).isTrue();
        return text;
    }

    void expectSilentEnd() {
        assertThat(expect("").ended).isTrue();
    }

    @Override
    public InetSocketAddress remoteAddress() {
        return new InetSocketAddress(node.address, 1);
    }

    @Override
    public List<X509Certificate> certificates() {
        return List.of();
    }

    @Override
    public ByteBufAllocator allocator() {
        return node.data.plane.resources().allocator();
    }

    @Override
    public boolean write(ByteBuf bytes) {
        writes++;
        output.writeBytes(ByteBufUtil.getBytes(bytes));
        bytes.release();
        return !blocked;
    }

    @Override
    public void setReading(boolean value) {
        reading = value;
    }

    @Override
    public int bufferedBytes() {
        return 0;
    }

    @Override
    public void endOutput() {
        ended = true;
    }

    @Override
    public void close() {
        ended = true;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        timersSet++;
        FutureTask<Void> timer = new FutureTask<>(() -> tasks.add(task), null);
        timers.add(new Timer(nanos + delayNanos, timer));
        return timer;
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public long wallMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }
}
