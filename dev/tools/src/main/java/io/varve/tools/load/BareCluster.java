// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.varve.tools.Latencies;
import io.varve.tools.Program;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.zip.CRC32C;
import net.jpountz.lz4.LZ4Factory;

/**
 * What this machine does with no protocol, no records and next to no code: blocks go over loopback to a leader and two
 * followers, each of which computes their checksum and writes them. No log that does the same can cost much less.
 *
 * <pre>
 * flushed|written DIRECTORY KIB   six leaders, blocks of 1 MiB
 * lz4 DIRECTORY KIB FILE          the same, flushed; the file's bytes are compressed, and decompressed once
 * single DIRECTORY KIB            one leader, flushed; one KiB at a time, and the answer stands for its delivery
 * paced DIRECTORY KIB PER-SECOND  one leader, flushed; a block is what has become due
 * consume DIRECTORY KIB           a file in the page cache, by sendfile, with checksum and one copy
 * </pre>
 */
final class BareCluster {
    private static final int BLOCK = 1 << 20;
    private static final int LZ4_BLOCK = 64 << 10;
    private static final int LEADERS = 6;
    private static final int CACHED_BLOCKS = 256;

    private record Wire(SocketChannel near, SocketChannel far) {}

    public static void main(String[] args) {
        Program.run(() -> run(args));
    }

    private static void run(String[] args) throws Exception {
        Path directory = Path.of(args[1]);
        int kib = Integer.parseInt(args[2]);
        switch (args[0]) {
            case "flushed", "written" -> produce(directory, kib / 1024 / LEADERS, args[0].equals("flushed"));
            case "lz4" -> compressed(directory, kib / 1024 / LEADERS, Files.readAllBytes(Path.of(args[3])));
            case "single" -> single(leader(directory, true), kib);
            case "paced" -> paced(leader(directory, true), kib, 1_000_000_000 / Long.parseLong(args[3]));
            case "consume" -> consume(directory, kib / 1024);
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    private static void produce(Path directory, int blocksEach, boolean flush) throws Exception {
        long began = System.nanoTime();
        List<Thread> producers = new ArrayList<>();
        for (int i = 0; i < LEADERS; i++) {
            SocketChannel leader = leader(directory, flush);
            ByteBuffer block = block(BLOCK);
            producers.add(Program.spawn(() -> {
                for (int sent = 0; sent < blocksEach; sent++) {
                    exchange(leader, block, BLOCK);
                }
            }));
        }
        for (Thread producer : producers) {
            producer.join();
        }
        printSpeed(blocksEach * LEADERS, began);
    }

    private static void compressed(Path directory, int blocksEach, byte[] text) throws Exception {
        LZ4Factory lz4 = LZ4Factory.fastestInstance();
        byte[] ring = new byte[text.length + LZ4_BLOCK];
        for (int i = 0; i < ring.length; i++) {
            ring[i] = text[i % text.length];
        }
        long began = System.nanoTime();
        List<Thread> producers = new ArrayList<>();
        for (int i = 0; i < LEADERS; i++) {
            SocketChannel leader = leader(directory, true);
            producers.add(Program.spawn(() -> {
                ByteBuffer block = ByteBuffer.allocateDirect(BLOCK);
                byte[] packed = new byte[2 * LZ4_BLOCK];
                byte[] unpacked = new byte[LZ4_BLOCK];
                for (long left = (long) blocksEach * BLOCK; left > 0; ) {
                    for (block.clear(); left > 0 && block.remaining() >= packed.length; left -= LZ4_BLOCK) {
                        int bytes =
                                lz4.fastCompressor().compress(ring, (int) (left % text.length), LZ4_BLOCK, packed, 0);
                        lz4.safeDecompressor().decompress(packed, 0, bytes, unpacked, 0); // A leader validates records.
                        block.put(packed, 0, bytes);
                    }
                    exchange(leader, block, block.position());
                }
            }));
        }
        for (Thread producer : producers) {
            producer.join();
        }
        printSpeed(blocksEach * LEADERS, began);
    }

    private static void single(SocketChannel leader, int records) throws IOException {
        ByteBuffer block = block(BLOCK);
        long[] waited = new long[records];
        for (int i = 0; i < records; i++) {
            long began = System.nanoTime();
            exchange(leader, block, 1024);
            waited[i] = System.nanoTime() - began;
        }
        printLatency(waited);
    }

    private static void paced(SocketChannel leader, int records, long intervalNanos) throws IOException {
        ByteBuffer block = block(BLOCK);
        long[] waited = new long[records];
        long began = System.nanoTime();
        for (int next = 0; next < records; ) {
            LockSupport.parkNanos(began + next * intervalNanos - System.nanoTime());
            long due = (System.nanoTime() - began) / intervalNanos + 1;
            int end = (int) Math.min(due, Math.min(records, next + BLOCK / 1024));
            if (end > next) {
                exchange(leader, block, (end - next) * 1024);
            }
            for (long now = System.nanoTime(); next < end; next++) {
                waited[next] = now - began - next * intervalNanos;
            }
        }
        printLatency(waited);
    }

    private static void printLatency(long[] waited) {
        Latencies warm = new Latencies();
        Arrays.stream(waited).skip(waited.length / 4).forEach(warm::add);
        System.out.println(Program.json(warm.percentiles()));
    }

    private static void consume(Path directory, int blocks) throws IOException {
        FileChannel file = file(directory);
        ByteBuffer block = block(BLOCK);
        for (int i = 0; i < CACHED_BLOCKS; i++) {
            write(file, block.clear());
        }
        Wire wire = wire();
        long began = System.nanoTime();
        Program.spawn(() -> {
            for (long at = 0; ; ) {
                at += file.transferTo(at % ((long) CACHED_BLOCKS * BLOCK), BLOCK, wire.far());
            }
        });
        byte[] copy = new byte[BLOCK];
        for (int i = 0; i < blocks; i++) {
            read(wire.near(), block.clear());
            new CRC32C().update(block.flip());
            block.get(0, copy);
        }
        printSpeed(blocks, began);
    }

    private static void printSpeed(int blocks, long beganNanos) {
        System.out.printf(Locale.ROOT, "{\"MiB/s\": %.2f}%n", blocks * 1e9 / (System.nanoTime() - beganNanos));
    }

    /** A block begins with its length; the answer is one byte. */
    private static void exchange(SocketChannel leader, ByteBuffer block, int bytes) throws IOException {
        new CRC32C().update(block.clear().limit(bytes).putInt(0, bytes));
        write(leader, block.flip());
        read(leader, block.clear().limit(1));
    }

    private static SocketChannel leader(Path directory, boolean flush) throws IOException {
        return replica(directory, flush, replica(directory, flush), replica(directory, flush));
    }

    private static SocketChannel replica(Path directory, boolean flush, SocketChannel... followers) throws IOException {
        Wire wire = wire();
        FileChannel file = file(directory);
        ByteBuffer block = ByteBuffer.allocateDirect(BLOCK);
        Program.spawn(() -> {
            while (true) {
                read(wire.far(), block.clear().limit(Integer.BYTES));
                read(wire.far(), block.limit(block.getInt(0)));
                new CRC32C().update(block.flip());
                for (SocketChannel follower : followers) {
                    write(follower, block.flip());
                }
                write(file, block.flip());
                if (flush) {
                    file.force(false);
                }
                for (SocketChannel follower : followers) {
                    read(follower, block.clear().limit(1));
                }
                write(wire.far(), block.clear().limit(1));
            }
        });
        return wire.near();
    }

    private static ByteBuffer block(int size) {
        byte[] bytes = new byte[size];
        new Random(1).nextBytes(bytes);
        return ByteBuffer.allocateDirect(size).put(bytes);
    }

    private static FileChannel file(Path directory) throws IOException {
        return FileChannel.open(Files.createTempFile(directory, "bare", ""), READ, WRITE, DELETE_ON_CLOSE);
    }

    private static Wire wire() throws IOException {
        try (ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            return new Wire(
                    SocketChannel.open(server.getLocalAddress()).setOption(StandardSocketOptions.TCP_NODELAY, true),
                    server.accept().setOption(StandardSocketOptions.TCP_NODELAY, true));
        }
    }

    private static void read(SocketChannel from, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            if (from.read(bytes) < 0) {
                throw new EOFException();
            }
        }
    }

    private static void write(WritableByteChannel to, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            to.write(bytes);
        }
    }
}
